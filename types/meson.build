# The vector code is optimised and has no sanitizer in any build, like the GnuTLS that it replaces. So all tests run the
# same variant as a release, at the same speed.
sha256_lanes = []
if host_machine.cpu_family() == 'x86_64'
  foreach lanes, instructions : { '8': '-mavx2', '16': '-mavx512f' }
    sha256_lanes += static_library('sha256_lanes_' + lanes, 'sha256_lanes.c', include_directories: root_inc,
      c_args: ['-DLANES=' + lanes, instructions, '-O2', '-fno-sanitize=all'])
  endforeach
endif

types_lib = static_library('types',
  'bloom.c', 'damage_report.c', 'byte_map.c', 'car.c', 'versions/choice_set.c', 'cid.c', 'cid_block.c', 'cid_set.c', 'cid_text.c', 'dag_links.c', 'global_pin_json.c', 'hash.c', 'identity.c', 'invitation.c',
  'json_scan.c', 'versions/version_vector.c', 'versions/version_vector_codec.c', 'metric.c', 'msgpack.c',
  'multiaddr.c', 'multiaddr_value.c', 'name.c', 'pb_wire.c', 'peer_texts.c', 'peerid.c', 'pin.c',
  'pin_field.c', 'pin_heading.c', 'pin_json.c', 'pin_json_canonical.c', 'pin_json_write.c', 'pin_option.c', 'pin_pb.c',
  'pin_reader.c', 'pin_reader_change.c', 'pin_reader_line.c', 'pin_reader_value.c', 'reach.c', 'rpc_holes.c', 'rpc_types.c', 'sha256_many.c', 'sha256_stream.c', 'versions/sqlite.c', 'versions/stamp.c', 'status.c', 'status_fault.c', 'versions/time_name.c', 'unixfs.c',
  'problem.c', 'problem_kinds.c', 'problem_text.c', 'problems/content.c', 'problems/files.c', 'problems/kubo.c',
  'problems/network.c', 'problems/peer.c',
  'unixfs_cursor.c', 'unixfs_index.c', 'unixfs_names.c', 'unixfs_write.c', 'versions/version_info.c',
  link_whole: sha256_lanes, dependencies: [util_dep, sodium, gnutls], c_args: short_call_args,
  include_directories: root_inc)
types_dep = declare_dependency(link_with: types_lib, include_directories: root_inc,
  dependencies: [util_dep, sodium, gnutls])
