scdoc = find_program('scdoc', required: get_option('man'))
if scdoc.found()
  foreach page : ['pinfs.1', 'pinfs.json.5', 'pinfs-tree.7', 'pinfs-files.7', 'pinfs-http.7']
    custom_target(page,
      input: page + '.scd',
      output: page,
      command: scdoc,
      feed: true,
      capture: true,
      install: true,
      install_dir: get_option('mandir') / 'man' + page.split('.')[-1])
  endforeach
endif
