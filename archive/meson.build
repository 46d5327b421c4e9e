# The files from the lowest to the highest. Each calls only files that are listed before it.
archive_lib = static_library('archive',
  # One run of a command
  'job.c',
  # The files of an archive
  # The commands that need only those
  # Questions to the peer
  'peer/ask.c',
  # Saving from the peer
  # Restoring and healing
  # The thread, and the record of the last save
  dependencies: [cluster_dep, content_dep, jansson, threads], include_directories: root_inc)
archive_dep = declare_dependency(link_with: archive_lib, include_directories: root_inc,
  dependencies: [cluster_dep, content_dep])
