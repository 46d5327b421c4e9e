foreach name : [
  'broadcast', 'chain', 'delta', 'heard', 'local', 'merge', 'recount',
]
  exe = executable('test_' + name, 'test_' + name + '.c', dependencies: [consensus_dep, unit])
  test(name, exe, suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
endforeach
# An engine, its writer's thread, and a network that the test plays.
engine_fixture = static_library('engine_fixture', 'engine_fixture.c', dependencies: [consensus_dep, sodium, unit])
foreach name : ['announce', 'crdt', 'dag', 'dag_walk']
  exe = executable('test_' + name, 'test_' + name + '.c', link_whole: engine_fixture,
    dependencies: [consensus_dep, sodium, unit])
  test('crdt/' + name, exe, suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
endforeach
exe = executable('test_dag_merge', 'test_dag_merge.c', link_whole: engine_fixture,
  dependencies: [consensus_dep, sodium, unit], link_args: '-Wl,--wrap=merge_step')
test('crdt/dag_merge', exe, suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
# Between an engine, and a host and gossip that the test plays.
exe = executable('test_crdt_host', 'test_crdt_host.c', '../../fakes/host_fake.c',
  link_whole: engine_fixture, dependencies: [consensus_dep, sodium, unit],
  link_args: ['-Wl,--wrap=pubsub_subscribe,--wrap=pubsub_leave,--wrap=pubsub_publish',
    '-Wl,--wrap=uv_now,--wrap=uv_timer_start'])
test('crdt/host', exe, suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
exe = executable('test_run_host', 'test_run_host.c', '../../fakes/host_fake.c', link_whole: engine_fixture,
  dependencies: [consensus_dep, sodium, unit])
test('crdt/run_host', exe, suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
