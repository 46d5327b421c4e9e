ipfs_lib = static_library('ipfs',
  'address.c', 'block_marks.c', 'block_owners.c', 'http.c', 'http_guard.c', 'http_transfer.c', 'kubo.c', 'kubo_add.c', 'kubo_block.c', 'kubo_call.c', 'kubo_damage.c',
  'kubo_disk.c', 'kubo_evidence.c', 'kubo_fault.c', 'kubo_fetch_many.c', 'kubo_pin.c', 'kubo_pin_root.c', 'kubo_repo.c', 'kubo_resolve.c', 'kubo_swarm.c', 'kubo_sync.c',
  'kubo_version.c', 'kubo_waits.c', 'walk/kubo_walk.c', 'walk/kubo_walk_files.c', 'walk/kubo_walk_result.c', 'walk/kubo_walk_state.c', 'kubo_chain.c', 'walk/kubo_partial_pin.c', 'walk/known_leaves.c',
  'walk/kubo_walk_memory.c', 'walk/kubo_walk_patience.c', 'walk/subtree_file.c', 'walk/subtrees.c',
  'stream.c', 'swarm_key.c', 'sync_failure.c', 'walk/walk.c', 'walk/window.c',
  dependencies: [types_dep, util_dep, curl, jansson, uv], include_directories: root_inc)
ipfs_dep = declare_dependency(link_with: ipfs_lib, include_directories: root_inc,
  dependencies: [types_dep, util_dep, curl, jansson, uv])
