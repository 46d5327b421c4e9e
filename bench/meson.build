# The programs that bench/run, bench/cluster and bench/archive measure with, and two that stand alone. Built on demand
# only: ninja bench
bench_programs = []
foreach name : ['arrival', 'gen', 'writers']
  bench_programs += executable('bench-' + name, name + '.c', 'cids.c', 'rest.c',
    include_directories: root_inc,
    dependencies: threads,
    build_by_default: false)
endforeach
bench_programs += executable('bench-render', 'render.c',
  dependencies: [store_dep, uv],
  build_by_default: false)
bench_programs += executable('bench-join', 'join.c', dependencies: [consensus_dep, uv],
  build_by_default: false)
bench_programs += executable('bench-versions', 'versions.c', dependencies: [consensus_dep, uv],
  build_by_default: false)
bench_programs += executable('bench-snapshot', 'snapshot.c', dependencies: archive_disk_dep,
  build_by_default: false)
alias_target('bench', bench_programs)
