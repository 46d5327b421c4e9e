# The functions that the files here define with WRAP (system/replace.h).
world_wraps = []
foreach symbol : ['__read_chk', 'actors_init', 'getpid', 'heap_begin', 'holes_review', 'journal_append', 'kubo_disk_blocks', 'kubo_disk_compare',
                  'kubo_disk_discard', 'kubo_disk_find', 'kubo_disk_is_own', 'kubo_disk_read', 'kubo_disk_read_many', 'kubo_disk_read_or_discard', 'kubo_disk_size',
                  'kubo_local_listener', 'no_copies_keep', 'kubo_sync', 'kubo_sync_find', 'lockfile_take', 'log_write', 'newcomer_transition', 'pin_state_move',
                  'crypto_aead_chacha20poly1305_ietf_decrypt', 'crypto_aead_chacha20poly1305_ietf_encrypt',
                  'crypto_sign_detached', 'crypto_sign_verify_detached', 'crypto_stream_xsalsa20_xor_ic',
                  'process_return_memory', 'salvage_version', 'store_copy_update', 'store_verify', 'uv_interface_addresses',
                  'kubo_walk_use_entry', 'last_copy_problems', 'unpins_clear', 'uv_cancel', 'uv_queue_work', 'uv_signal_start', 'version_vector_forget']
  world_wraps += '-Wl,--wrap=' + symbol
endforeach

world = executable('world',
  'system/chance.c', 'system/ciphers.c', 'system/clocks.c', 'system/descriptors.c', 'system/disk.c', 'system/names.c', 'system/network.c', 'system/replace.c',
  'system/scheduler.c', 'system/threads.c',
  'kubo/commands.c', 'kubo/node.c', 'kubo/repository.c', 'kubo/transport.c', 'kubo/wires.c',
  'choice_scenarios.c', 'choice_steps.c', 'chosen.c', 'last_copies.c', 'random_choices.c',
  'attack_run.c', 'copies.c', 'copy_scenarios.c', 'details.c', 'files.c', 'judge.c', 'keeping.c', 'keeping_scenarios.c', 'main.c',
  'collection_scenarios.c', 'divided_scenarios.c', 'idle_scenarios.c', 'rewind_scenarios.c', 'accident_scenarios.c',
  'forgetting_scenarios.c', 'household_run.c', 'memory.c', 'moving_scenarios.c', 'peer.c', 'places.c', 'random_run.c',
  'report_scenarios.c', 'reports.c', 'rescue_scenarios.c', 'salvages.c', 'scenarios.c', 'settle.c', 'steps.c', 'story.c', 'unit_scenarios.c',
  'causes.c', 'dumps.c', 'earlier.c', 'files_state.c', 'loss_steps.c', 'losses.c', 'random_end.c', 'random_users.c', 'record_ages.c', 'tally.c',
  'declined_scenarios.c', 'frame_scenarios.c', 'hole_scenarios.c', 'last_version_scenarios.c', 'lost_base_scenarios.c', 'lost_merge_scenarios.c', 'time_scenarios.c',
  'linearizable.c', 'pin_clients.c', 'pin_history.c', 'raft_run.c', 'relay_scenarios.c', 'routes.c',
  dependencies: peer_dep, link_args: world_wraps, export_dynamic: true)

test('world_scenarios', world, args: '--scenarios', suite: long_sim, priority: 1, protocol: 'tap', timeout: 300)
test('world_random', world, args: ['--test', 'random'], suite: long_sim, protocol: 'tap', timeout: 300)
test('world_attack', world, args: ['--test', 'attack'], env: { 'PINFS_SIM_SEEDS': '2' }, suite: long_sim, protocol: 'tap', timeout: 300)
test('world_raft', world, args: ['--test', 'raft'], suite: 'sim', protocol: 'tap', timeout: 300)

# These run on the build without a sanitizer: more_seeds in CI, and extended only in ./test --release.
extended_seeds = ['more_seeds', 'extended']
foreach run : [['random', '201', '6', 'more_seeds'], ['raft', '101', '15', 'more_seeds'], ['attack', '101', '15', extended_seeds]]
  test('world_@0@_from_@1@'.format(run[0], run[1]), world, args: ['--test', run[0]],
    env: { 'PINFS_SIM_FIRST': run[1], 'PINFS_SIM_SEEDS': run[2] }, suite: run[3], protocol: 'tap', timeout: 600)
endforeach
test('world_all_rules', world, args: ['--cover', 'random'], env: { 'PINFS_SIM_FIRST': '101', 'PINFS_SIM_SEEDS': '30' },
  suite: extended_seeds, priority: 1, protocol: 'tap', timeout: 1200)
test('world_household', world, args: ['--test', 'household'], env: { 'PINFS_SIM_SEEDS': '1' }, suite: 'more_seeds', protocol: 'tap', timeout: 600)

test('world_linearizable', executable('test_linearizable', 'test_linearizable.c', 'linearizable.c', 'system/chance.c', 'system/replace.c',
  dependencies: [types_dep, unit]), suite: 'sim', protocol: 'tap', env: test_env)
