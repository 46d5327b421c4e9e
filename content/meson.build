subdir('overlay')

content_lib = static_library('content',
  'blocking_kubo.c', 'base.c', 'blocks.c', 'bulk.c', 'client.c', 'client_edit.c', 'client_history.c', 'client_walk.c',
  'content.c', 'convert.c', 'durable.c', 'earlier.c', 'early.c', 'edit.c', 'reader.c', 'folders.c', 'heads.c', 'merger.c',
  'guess.c', 'joining.c', 'leases.c', 'readahead.c', 'names.c',
  'publish.c', 'segments.c', 'sync.c', 'tree.c', 'unstored.c', 'upload.c', 'writers.c',
  dependencies: [overlay_dep, ipfs_dep, store_dep, types_dep, util_dep, uv], include_directories: root_inc)
content_dep = declare_dependency(link_with: content_lib, include_directories: root_inc,
  dependencies: [overlay_dep, ipfs_dep, store_dep, types_dep, util_dep, uv])
