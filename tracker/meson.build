# The parts from the lowest to the highest. tracker.h describes them.
tracker_lib = static_library('tracker',
  'core/runtime.c', 'core/due.c', 'core/facts.c', 'core/gates.c',
  'core/pin_state.c', 'core/keep.c', 'core/ops.c', 'core/claims.c', 'core/kubo_monitor.c', 'core/kubo_self.c',
  'core/partial.c', 'core/verified.c', 'core/results.c',
  'reconcile/lost_pins.c', 'reconcile/restore_pins.c', 'reconcile/round.c', 'reconcile/reconcile.c',
  'reconcile/partial_pin.c',
  'space/room.c', 'space/gc_record.c', 'space/repo_space.c', 'space/repo_gc.c', 'space/admission.c', 'space/room_requests.c',
  'scrub/copy_check.c', 'scrub/recheck.c', 'scrub/scrub.c', 'scrub/leftovers.c', 'scrub/gc_repeat.c', 'scrub/disk_check.c',
  'queue/backlog.c', 'queue/sources.c', 'queue/attempt.c', 'queue/queue.c', 'queue/repair.c', 'queue/command_watch.c',
  'tracker.c',
  dependencies: [ipfs_dep, store_dep, sodium, libm], include_directories: root_inc)
tracker_dep = declare_dependency(link_with: tracker_lib, include_directories: root_inc,
  dependencies: [ipfs_dep, store_dep])
