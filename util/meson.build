util_lib = static_library('util',
  'base_enc.c', 'buf.c', 'bump.c', 'clock.c', 'err.c', 'fold.c', 'hash_table.c', 'json_write.c', 'log.c', 'mbox.c', 'memory_limit.c', 'pace.c', 'path.c', 'plain_text.c', 'program.c', 'spool.c',
  'quote.c', 'rate.c', 'rfc3339.c', 'spelling.c', 'tar.c', 'timer.c', 'utf8.c', 'varint.c',
  'conf.c', 'conf_check.c', 'conf_env.c', 'conf_store.c', 'disk_space.c', 'duration.c',
  dependencies: [jansson, unistring, uv, threads], c_args: short_call_args, include_directories: root_inc)
util_dep = declare_dependency(link_with: util_lib, include_directories: root_inc,
  dependencies: [jansson, unistring, uv, threads])
