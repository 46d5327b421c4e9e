# The files from the lowest to the highest. Each calls only files that are listed before it.
folders_lib = static_library('folders',
  # Pure rules, and reading versions from the pinset
  'versions/heads.c', 'versions/retention.c', 'versions/present.c', 'versions/removed_names.c', 'versions/last_fate.c',
  'versions/pressure.c', 'versions/vanished.c', 'versions/record_scan.c', 'versions/supersede.c', 'versions/versions.c',
  # Joining a cluster with own folders
  'joining/own_pins.c', 'joining/own_names.c', 'joining/newcomer_steps.c',
  # Finding the folders that need a merge, and applying the rules of retention
  'merging/census.c', 'merging/census_text.c', 'merging/splits.c', 'versions/eviction.c',
  'versions/overridden.c', 'versions/undone_imports.c', 'versions/remote_moves.c', 'versions/sweep.c',
  # The copies of versions
  'listed.c', 'waits.c',
  'copies/copies_line.c', 'copies/folder_choices.c', 'copies/folder_copies.c', 'copies/holder_space.c',
  'copies/last_copy.c', 'copies/unshared.c',
  # Imports
  'import/restore.c', 'import/stamped_set.c', 'import/rollbacks.c', 'import/import_folders.c',
  # Storing edits and merges
  'versions/new_version.c', 'blocking.c', 'safe.c', 'merging/salvage_search.c', 'merging/mergers.c',
  # Giving up earlier versions, and the callbacks of content/
  'versions/removal.c', 'copies/free_space.c', 'callbacks.c',
  # Start and stop, and the hooks
  'folders.c',
  dependencies: [cluster_dep, content_dep, jansson, threads], include_directories: root_inc)
folders_dep = declare_dependency(link_with: folders_lib, include_directories: root_inc,
  dependencies: [cluster_dep, content_dep])
