# The functions that the files here define with WRAP (system/replace.h).
world_wraps = []
foreach symbol : ['getpid', 'kubo_sync', 'lockfile_take', 'log_write', 'process_return_memory', 'store_verify',
                  'uv_cancel', 'uv_queue_work', 'uv_signal_start', 'actors_init', 'actors_record']
  world_wraps += '-Wl,--wrap=' + symbol
endforeach

world = executable('world',
  'system/chance.c', 'system/clocks.c', 'system/descriptors.c', 'system/disk.c', 'system/network.c', 'system/replace.c',
  'system/scheduler.c', 'system/threads.c',
  'kubo/commands.c', 'kubo/node.c', 'kubo/transport.c',
  'files.c', 'judge.c', 'main.c', 'peer.c', 'places.c', 'random_run.c', 'scenarios.c', 'settle.c', 'steps.c', 'story.c',
  dependencies: peer_dep, link_args: world_wraps, export_dynamic: true)

test('world_scenarios', world, args: '--scenarios', suite: 'sim', protocol: 'tap', timeout: 300)
test('world_random', world, args: ['--test', 'random'], suite: 'sim', protocol: 'tap', timeout: 300)
