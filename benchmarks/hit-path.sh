#!/usr/bin/env bash
# What a hit costs the server, beside nginx on the same file: one load generator reads from both in turns of short windows.
#   benchmarks/hit-path.sh [quick|full [PART…]]     full by default, about twenty minutes; quick, about ten, shows the way, not the figures
# Parts: blocks cells s3 members signed young peers cold mix client fills many secured credentials; all by default. nginx runs as Debian sets it up ("usual": tcp_nopush on, the kernel's
# own send buffers) and tuned (tcp_nopush off, sndbuf=256k), both without a log of accesses, with an open file cache and without an end to
# kept connections, and with as many workers as the node has event loops. Where there are two processors or more, servers run on the first
# and the load generator on the second. Processor time of a node is without its JVM's compilers, whose share has a column of its own: it fades
# away as a node gets older. Needs nginx (Debian: nginx-light), taskset (util-linux), and a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

needs nginx taskset
case "${1:-full}" in
  quick) windows=3 millis=500 ;;
  full) windows=11 millis=900 ;;
  *) fail 64 "'$1' is neither quick nor full" ;;
esac
servers=''
if [ "$(nproc)" -ge 2 ]; then
  servers=0 before=(taskset -c 1)
fi
echo "machine: $(nproc) processors,$(grep -m 1 '^model name' /proc/cpuinfo | cut -d: -f2), Linux $(uname -r), $(nginx -v 2>&1)"
# The young node starts as the node of a release does: from its ahead-of-time cache.
[[ $# -gt 1 && " $* " != *" young "* ]] || [ -n "${SKIP_BUILD:-}" ] || ./cachectl train
flags=(-Xmx1g -XX:MaxDirectMemorySize=4g -Dblockring.launcher="$PWD/cachectl")
run hitpath.HitPathBenchmark "$folder" "$servers" "$windows" "$millis" "${@:2}"
