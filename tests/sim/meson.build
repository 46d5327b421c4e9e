long_sim = ['sim', 'long']

test('alloc', executable('test_alloc_sim', 'sim_clock.c', 'test_alloc_sim.c', dependencies: [cluster_dep, sodium, cmocka, libm]),
  suite: 'sim', protocol: 'tap', env: test_env, timeout: 120)
archive_link = []
foreach name : ['access', 'close', 'fsync', 'mkdir', 'open64', 'pread64', 'readdir64', 'rename', 'stat64', 'statvfs64',
    'unlink', 'write']
  archive_link += '-Wl,--wrap=' + name
endforeach
test('archive', executable('test_archive_sim', 'asim_disk.c', 'sim_clock.c', 'test_archive_sim.c',
  dependencies: [archive_fixture, uv], link_args: archive_link),
  suite: long_sim, protocol: 'tap', env: test_env, timeout: 300)
test('daily', executable('test_daily_sim', 'daily_judge.c', 'sim_clock.c', 'test_daily_sim.c',
  dependencies: [archive_fixture, archive_dep, uv],
  link_args: '-Wl,--wrap=fsync,--wrap=rename,--wrap=unlink,--wrap=path_write_all,--wrap=archive_mount_find'),
  suite: long_sim, protocol: 'tap', env: test_env, timeout: 300)
test('crdt', executable('test_crdt_sim', 'sim_clock.c', 'sim_disk.c', 'sim_net.c', 'sim_ops.c',
  'sim_oracle.c', 'sim_replica.c', 'sim_stranger.c', 'test_crdt_sim.c',
  dependencies: [consensus_dep, sodium, cmocka],
  link_args: ['-Wl,--wrap=store_submit,--wrap=store_submit_job,--wrap=store_commit,--wrap=merge_step,--wrap=writer_start,--wrap=writer_stop']),
  suite: long_sim, protocol: 'tap', env: test_env, timeout: 120)
test('overlay', executable('test_overlay_sim', 'osim_cluster.c', 'osim_disk.c', 'osim_early.c', 'osim_model.c', 'osim_origins.c', 'osim_peers.c', 'osim_programs.c', 'osim_stamps.c',
  'sim_clock.c', '../../folders/versions/heads.c',
  'test_overlay_sim.c', dependencies: [overlay_dep, sodium, cmocka], link_args: '-Wl,--wrap=publish_state_move'),
  suite: long_sim, protocol: 'tap', env: test_env, timeout: 120)
test('merge', executable('test_merge_sim', 'msim_blocks.c', 'msim_judge.c', 'msim_parts.c', 'msim_pinset.c', 'msim_users.c',
  'msim_versions.c', 'msim_vectors.c', 'sim_clock.c', 'test_merge_sim.c', dependencies: [folders_dep, overlay_dep, sodium, cmocka],
  link_args: '-Wl,--wrap=version_vector_forget'),
  suite: 'sim', protocol: 'tap', env: test_env, timeout: 120)
if raft.found()
  test('raft', executable('test_raft_sim', 'rsim_disk.c', 'rsim_io.c', 'rsim_members.c', 'rsim_net.c', 'rsim_oracle.c',
    'rsim_server.c', 'sim_clock.c', 'test_raft_sim.c', dependencies: [consensus_dep, cmocka]),
    suite: 'sim', protocol: 'tap', env: test_env, timeout: 120)
  subdir('world')
endif
