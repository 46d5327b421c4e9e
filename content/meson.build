subdir('overlay')

content_lib = static_library('content',
  'ask.c', 'blocks.c', 'bulk.c', 'changes.c', 'content.c', 'earlier.c', 'edit.c', 'files.c', 'folders.c', 'local.c', 'names.c', 'nodes.c', 'place.c', 'publish.c', 'sync.c', 'tree.c', 'unstored.c', 'version.c',
  dependencies: [ipfs_dep, store_dep, types_dep, util_dep, uv], include_directories: root_inc)
content_dep = declare_dependency(link_with: content_lib, include_directories: root_inc,
  dependencies: [ipfs_dep, store_dep, types_dep, util_dep, uv])
