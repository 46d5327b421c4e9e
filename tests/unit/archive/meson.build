archive_fixture = declare_dependency(dependencies: [archive_disk_dep, unit],
  link_with: static_library('archive_fixture', 'archive_fixture.c', dependencies: [archive_disk_dep, cmocka]))
archive_crafted = declare_dependency(dependencies: archive_disk_dep,
  link_with: static_library('archive_crafted', 'crafted.c', dependencies: archive_disk_dep))
foreach name, link_args : {
  'check': [], 'folder': [], 'limits': '-Wl,--wrap=path_list', 'mounts': [], 'older_pins': [], 'prune': [], 'sample': [], 'thinning': [],
  'save': '-Wl,--wrap=path_read_at',
}
  exe = executable('test_' + name, 'test_' + name + '.c', dependencies: [archive_fixture, archive_crafted],
    link_args: link_args)
  test('archive_' + name, exe, suite: one_thread, protocol: 'tap', env: test_env, timeout: 120)
endforeach
view_fixture = declare_dependency(dependencies: [archive_view_dep, archive_fixture],
  link_with: static_library('view_fixture', 'view_fixture.c', dependencies: [archive_view_dep, cmocka]))
foreach name : ['view', 'view_damage']
  exe = executable('test_' + name, 'test_' + name + '.c', dependencies: [view_fixture, archive_crafted])
  test('archive_' + name, exe, suite: one_thread, protocol: 'tap', env: test_env, timeout: 120)
endforeach
test('archive_restore_rules', executable('test_restore_rules', 'test_restore_rules.c', dependencies: [archive_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
test('archive_daily_plan', executable('test_daily_plan', 'test_daily_plan.c', dependencies: [archive_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
