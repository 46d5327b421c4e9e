test('http', executable('test_http', 'test_http.c', dependencies: [http_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
test('http/add', executable('test_add', 'test_add.c', dependencies: [http_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
test('http/add_form', executable('test_add_form', 'test_add_form.c',
  dependencies: [http_dep, unit]), suite: one_thread, protocol: 'tap', env: test_env)
test('http/connection', executable('test_connection', 'test_connection.c',
  dependencies: [http_dep, unit]), suite: one_thread, protocol: 'tap', env: test_env)
test('http/harmless', executable('test_harmless', 'test_harmless.c',
  dependencies: [http_dep, unit]), suite: one_thread, protocol: 'tap', env: test_env)
test('http/listener', executable('test_listener', 'test_listener.c',
  dependencies: [http_dep, unit], link_args: '-Wl,--wrap=getaddrinfo,--wrap=freeaddrinfo'),
  suite: one_thread, protocol: 'tap', env: test_env)
test('http/pinsvc', executable('test_pinsvc', 'test_pinsvc.c', dependencies: [http_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
test('http/pinsvc_select', executable('test_pinsvc_select', 'test_pinsvc_select.c',
  dependencies: [http_dep, unit]), suite: one_thread, protocol: 'tap', env: test_env)
test('http/proxy', executable('test_proxy', 'test_proxy.c', dependencies: [http_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)
test('http/socket_user', executable('test_socket_user', 'test_socket_user.c',
  dependencies: [http_dep, unit], link_args: '-Wl,--wrap=getpeername'), suite: one_thread,
  protocol: 'tap', env: test_env)
test('http/turns', executable('test_turns', 'test_turns.c',
  dependencies: [http_dep, unit]), suite: one_thread, protocol: 'tap', env: test_env)
test('http/backup', executable('test_backup', 'test_backup.c',
  dependencies: [http_dep, unit]), suite: 'unit', protocol: 'tap', env: test_env)
node = find_program('node', required: false)
if node.found()
  foreach name : ['advice', 'choices', 'health', 'rewind_times', 'space', 'verdict']
    test('http/' + name, node, args: [files(name + '.mjs'), meson.project_source_root()], suite: one_thread)
  endforeach
  all_problems = executable('all_problems', 'all_problems.c', dependencies: types_dep)
  test('http/problems', node, suite: one_thread, depends: all_problems,
    args: [files('problems.mjs'), meson.project_source_root(), all_problems.full_path()])
endif
