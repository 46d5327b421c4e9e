content_fake = files('../../fakes/blocks_fake.c')

test('content', executable('test_content', 'test_content.c', content_fake,
  dependencies: [content_dep, threads, unit]), suite: 'unit', protocol: 'tap', env: test_env)

test('guess', executable('test_guess', 'test_guess.c', content_fake,
  dependencies: [content_dep, threads, unit]), suite: 'unit', protocol: 'tap', env: test_env)

test('changes', executable('test_changes', 'test_changes.c', content_fake,
  link_args: '-Wl,--wrap=uv_cond_timedwait', dependencies: [content_dep, threads, unit]),
  suite: 'unit', protocol: 'tap', env: test_env)

test('build_file', executable('test_build_file', 'test_build_file.c', dependencies: [overlay_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)

test('actors', executable('test_actors', 'test_actors.c',
  link_args: '-Wl,--wrap=fdatasync', dependencies: [content_dep, threads, unit]),
  suite: 'unit', protocol: 'tap', env: test_env)

overlay_doubles = files('../../sim/osim_cluster.c', '../../sim/osim_disk.c', '../../sim/osim_early.c',
  '../../sim/osim_model.c', '../../sim/osim_origins.c', '../../sim/osim_peers.c', '../../sim/sim_clock.c',
  '../../sim/osim_stamps.c', '../../../folders/versions/heads.c', 'overlay_peer.c')
foreach name : ['drafts', 'foreign_files', 'foreign_folders', 'merging', 'overlay_invariants', 'rebase', 'relabel', 'repeats',
  'schedule']
  test(name, executable('test_' + name, 'test_' + name + '.c', overlay_doubles, dependencies: [overlay_dep, sodium, unit]),
    suite: one_thread, protocol: 'tap', env: test_env)
endforeach
