foreach name, suites : {
  'copies_line': one_thread, 'edits': 'unit', 'heads': one_thread, 'import_folders': 'unit', 'last_fate': 'unit', 'own_pins': one_thread,
  'pressure': one_thread, 'restore': one_thread, 'retention': one_thread, 'retention_ranks': one_thread,
  'vanished': 'unit', 'versions': 'unit', 'waits': one_thread,
}
  exe = executable('test_' + name, 'test_' + name + '.c', dependencies: [folders_dep, sodium, uv, jansson, unit])
  test('folders_' + name, exe, suite: suites, env: test_env, protocol: 'tap')
endforeach
test('folders_splits', executable('test_splits', 'test_splits.c',
  link_args: '-Wl,--wrap=clock_mono_ms', dependencies: [folders_dep, sodium, uv, jansson, unit]),
  suite: 'unit', env: test_env, protocol: 'tap')
test('folders_safe', executable('test_safe', 'test_safe.c',
  link_args: '-Wl,--wrap=clock_mono_ms,--wrap=cluster_post', dependencies: [folders_dep, sodium, uv, jansson, unit]),
  suite: 'unit', env: test_env, protocol: 'tap')
