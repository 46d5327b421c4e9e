content_fake = static_library('blocks_fake', '../../fakes/blocks_fake.c', dependencies: [content_dep, unit])

test('content', executable('test_content', 'test_content.c', link_whole: content_fake,
  dependencies: [content_dep, threads, unit]), suite: 'unit', protocol: 'tap', env: test_env)

test('guess', executable('test_guess', 'test_guess.c', link_whole: content_fake,
  dependencies: [content_dep, threads, unit]), suite: 'unit', protocol: 'tap', env: test_env)

test('changes', executable('test_changes', 'test_changes.c', link_whole: content_fake,
  link_args: '-Wl,--wrap=uv_cond_timedwait', dependencies: [content_dep, threads, unit]),
  suite: 'unit', protocol: 'tap', env: test_env)

test('fallback', executable('test_fallback', 'test_fallback.c', dependencies: [content_dep, sodium, unit]),
  suite: 'unit', protocol: 'tap', env: test_env)

test('build_file', executable('test_build_file', 'test_build_file.c', dependencies: [overlay_dep, unit]),
  suite: one_thread, protocol: 'tap', env: test_env)

test('overlay_map', executable('test_map', 'test_map.c', link_args: '-Wl,--wrap=malloc',
  dependencies: [overlay_dep, sodium, unit]), suite: one_thread, protocol: 'tap', env: test_env)

test('actors', executable('test_actors', 'test_actors.c',
  link_args: '-Wl,--wrap=fdatasync', dependencies: [content_dep, threads, unit]),
  suite: 'unit', protocol: 'tap', env: test_env)

overlay_doubles = static_library('overlay_doubles', '../../sim/osim_cluster.c', '../../sim/osim_disk.c', '../../sim/osim_early.c',
  '../../sim/osim_model.c', '../../sim/osim_origins.c', '../../sim/osim_peers.c', '../../sim/sim_clock.c',
  '../../sim/osim_stamps.c', '../../../folders/versions/heads.c', 'overlay_peer.c', dependencies: [overlay_dep, sodium, unit])
foreach name : ['drafts', 'foreign_files', 'foreign_folders', 'lost_base', 'merging', 'overlay_invariants', 'rebase', 'relabel', 'repeats',
  'lost_blocks', 'merged_times', 'schedule']
  test(name, executable('test_' + name, 'test_' + name + '.c', link_whole: overlay_doubles, dependencies: [overlay_dep, sodium, unit]),
    suite: name.startswith('foreign_') ? one_thread_long : one_thread, protocol: 'tap', env: test_env)
endforeach
