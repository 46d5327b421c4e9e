# The fake stands in for ipfs_lib: its functions are found first.
kubo_fake = static_library('kubo_fake', '../../fakes/kubo_fake.c', dependencies: [tracker_dep, unit])
tracker_fixture = static_library('tracker_fixture', 'tracker_fixture.c', dependencies: [tracker_dep, sodium, uv, unit])
tracker_objects = [tracker_fixture.extract_all_objects(recursive: false),
  kubo_fake.extract_all_objects(recursive: false)]
tracker_wraps = ['-Wl,--wrap=clock_mono_ms', '-Wl,--wrap=sync']
foreach name : ['tracker', 'tracker_keep', 'tracker_lanes', 'tracker_nodes', 'tracker_recover', 'tracker_reconcile',
  'tracker_scrub', 'tracker_small_pins', 'tracker_states', 'tracker_unpin', 'tracker_verified', 'tracker_watch']
  test(name, executable('test_' + name, 'test_' + name + '.c', objects: tracker_objects,
    dependencies: [tracker_dep, sodium, uv, unit], link_args: tracker_wraps), suite: 'unit', env: test_env, protocol: 'tap')
endforeach
test('tracker_space', executable('test_tracker_space', 'test_tracker_space.c', objects: tracker_objects,
  dependencies: [tracker_dep, sodium, uv, unit], link_args: tracker_wraps + ['-Wl,--wrap=statvfs64']),
  suite: 'unit', env: test_env, protocol: 'tap')
foreach name, suites : { 'gc_record': one_thread, 'gc_year': one_thread_bulk, 'kubo_self': one_thread, 'room': one_thread }
  test('tracker_' + name, executable('test_' + name, 'test_' + name + '.c', dependencies: [tracker_dep, sodium, uv, unit]),
    suite: suites, env: test_env, protocol: 'tap')
endforeach
