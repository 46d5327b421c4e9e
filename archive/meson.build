# The files from the lowest to the highest. Each calls only files that are listed before it.
archive_disk_lib = static_library('archive_disk',
  # One run of a command
  'job.c',
  # The files of an archive
  'disk/io.c', 'disk/pack_format.c', 'disk/block_table.c', 'disk/pack_window.c', 'disk/packs.c', 'disk/pack_writer.c', 'disk/proof.c',
  'disk/mounts.c', 'disk/place.c', 'disk/folder.c', 'disk/dump.c', 'disk/snapshot.c', 'disk/snapshot_writer.c',
  'disk/present_pins.c', 'disk/older_pins.c',
  # The commands that need only those
  'disk/survey.c', 'disk/tickets.c', 'disk/thinning.c', 'disk/check.c', 'disk/prune.c', 'disk/save.c',
  dependencies: [types_dep, jansson, threads], include_directories: root_inc)
archive_disk_dep = declare_dependency(link_with: archive_disk_lib, dependencies: [types_dep, jansson, threads])

archive_view_lib = static_library('archive_view',
  'view/source.c', 'view/blocks.c', 'view/listing.c', 'view/content.c', 'view/dumps.c', 'view/names.c',
  'view/snapshots.c', 'view/view.c',
  dependencies: [archive_disk_dep, content_dep], include_directories: root_inc)
archive_view_dep = declare_dependency(link_with: archive_view_lib, dependencies: [archive_disk_dep, content_dep])

archive_lib = static_library('archive',
  # Questions to the peer
  'peer/ask.c',
  # Saving from the peer
  'peer/fetch.c', 'peer/source.c',
  # Restoring and healing
  'peer/restore_rules.c', 'peer/adding.c', 'peer/parcel.c', 'peer/supply.c', 'peer/holders.c',
  'peer/refill.c', 'peer/delivery.c', 'peer/restore_report.c', 'peer/restore.c',
  # What the peer remembers, the threads, and the interface
  'last_save.c', 'daily_plan.c', 'daily_status.c', 'runner.c', 'archive.c',
  dependencies: [archive_disk_dep, cluster_dep, content_dep, jansson, threads], include_directories: root_inc)
archive_dep = declare_dependency(link_with: archive_lib, include_directories: root_inc,
  dependencies: [archive_view_dep, archive_disk_dep, cluster_dep, content_dep])
