#!/usr/bin/env bash
# A release with the settings that `cachectl init` writes, before a bucket that speaks HTTPS, answers after 40 ms and sends or takes 90 MB/s a stream.
#   RELEASE=/opt/blockring benchmarks/as-installed.sh [--profile[=FOLDER]] [ROW…]     all rows by default: about an hour
#     flight   blocks in flight over a trickling bucket, for one GET, a mount's reader and a warm-up; the JVMs are told of 128 cores and 2 TB
#     window   the same for a mount's reader after 1 GiB, with unchanged JVMs: three servers with TLS beside one machine
#     stop     bytes fetched for a reader of a mount, or of the Java client, that stops early; the client is the source tree's
#     cold     one cold stream through a mount on one machine, beside s3fs, JuiceFS if it is installed, and the probe with a socket and FUSE
#     fill     three servers with TLS: one cold stream through a mount, and a warm-up of 1 GiB a round, each in turns with the probe
#     cold-small   cold files of 110 KB, 500 in a folder: 16 threads read 1,500 a round, shuffled and unlisted, through a mount on one machine,
#              beside JuiceFS; then three servers with TLS warm 6,000 a round, beside the probe with 2,000 on 16 connections
#     save     1 GiB saved through a writable mount on one machine beside JuiceFS and the probe, and its rename beside s3fs
#     save-tls the same save on three nodes with TLS beside the bare work, and a load on another host right after a rename
#     save-small  cp -r of 300 files of 10 KB beside JuiceFS, and rm -r beside s3fs
#     probe    the bare work of one transfer under TLS: a fill and a save by a program that does nothing else; tls includes it
#     tls      three servers with TLS: the first read from the warm cluster, through a mount and through the S3 port, after a restart
#     local    one machine: a mount reads from the node's SSD, beside JuiceFS reading from its own cache
#     small    three servers with TLS: 16 threads read shuffled warm files of 110 KB and 315 KB through a mount, without local copies, beside the same
#     bench    three servers with TLS: what `cachectl bench` prints for a writable folder
#     busy     how often a mount and the Java API blame healthy nodes while all processors are busy, for BUSY_SECONDS (300)
#     ssd      one GET of an object from the SSD of one machine, beside nginx and the probe
#     start    a start on sparse stores: 8 disks of 7.68 TB whose budgets of 80 % are full, and 30 million small blocks
#   These run only when they are named, and with a sixteenth of the data if TRIAL=1. docs/design/peers.md describes them.
#     aistore  three servers with TLS: large and small objects at the S3 port, cold and warm, beside three of AIStore; needs aisnode
#     dlio-large, dlio-readers, dlio-small, dlio-checkpoints   the workloads of dlio.sh
# Each server has namespaces of its own, so the files of `init` are used unchanged. The page cache is dropped before each read.
# A figure is the median of three rounds, after 4 GiB have passed (rename: one round; save-small: 5,100 files). CPU is that of the serving processes, until they are idle again.
# In cold-small, one round passes on each side. Before it, the rest of 39,500 files (4 GiB) passes through our mount on 128 threads, through
# the three servers in one warm-up, and through the probe on 26 connections. JuiceFS has no compiler to wait for, and gets only the one round.
# A warm-up's time includes the start of cachectl, whose own CPU is printed and does not count.
# Bytes of files are counted twice: at the disk, and, in the last round that passes, as what pread, pwrite and sendfile return. A goal takes the larger.
# --profile adds a round that does not count, and prints each JVM's CPU by kind of work. FOLDER keeps the collapsed stacks.
# Prints one "goal:" line per goal; results/ keeps those of earlier versions.
# Needs root, /dev/fuse, s3fs, nginx, curl, perf, 30 GiB of disk and a JDK 25; local, small and cold-small also need juicefs.
launcher=${RELEASE:+$(readlink -f -- "$RELEASE/bin/cachectl")}
profiles=
[[ ${1-} != --profile=?* ]] || { profiles=$(readlink -m -- "${1#*=}"); shift; }
. "$(dirname "$0")/java.sh"
[ "${1-}" != --profile ] || { profiles=$folder/profiles; shift; }

[ $# -gt 0 ] || set -- flight window stop cold fill cold-small save save-tls save-small tls local small bench busy ssd start
for row; do
  case $row in
    flight | window | stop | bench | busy | start) ;;
    cold | fill | save-tls | probe | tls | ssd) needs perf ;;
    cold-small) needs juicefs ;;
    aistore) needs aisnode ;;
    dlio-large | dlio-readers | dlio-small | dlio-checkpoints)
      needs juicefs
      [[ ${DLIO_VENV-} = /* && -x $DLIO_VENV/bin/dlio_benchmark ]] || fail 64 "DLIO_VENV must be the absolute path of a Python environment with DLIO" ;;
    local | small | save | save-small) needs perf juicefs ;;
    *) fail 64 "'$row' is none of flight, window, stop, cold, fill, cold-small, save, save-tls, save-small, probe, tls, local, small, bench, busy, ssd, start, aistore, dlio-large, dlio-readers, dlio-small and dlio-checkpoints" ;;
  esac
done
[ -x "$launcher" ] || fail 64 "RELEASE must be the folder of an unpacked release"
[ "$(id -u)" = 0 ] && [ -w /dev/fuse ] || fail 72 "mounting takes root and a writable /dev/fuse"
needs unshare nsenter ip curl s3fs nginx

# The overlays keep the installation's folders off this machine.
# shellcheck disable=SC2016
before=(unshare --net --mount sh -ec '
  for top in /etc /var/lib /run; do
    mkdir -p "$0/upper$top" "$0/work$top"
    mount -t overlay -o "lowerdir=$top,upperdir=$0/upper$top,workdir=$0/work$top" overlay "$top"
    mkdir -p "$top/blockring"
  done
  ip link set lo up
  ip link add fleet mtu 9000 type bridge
  ip addr add 10.0.0.1/24 dev fleet
  ip link set fleet up
  # With BBR, the kernel bills the pacing timers of the bucket to whichever program runs.
  ip route change 10.0.0.0/24 dev fleet congctl cubic
  exec "$@"' "$folder")
unset BLOCKRING_JAVA_OPTIONS "${!AWS_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
echo "$(nproc) processors, load $(cut -d' ' -f1 /proc/loadavg)"
flags=(-XX:MaxDirectMemorySize=4g --add-exports=jdk.attach/sun.tools.attach=ALL-UNNAMED)
run installed.AsInstalledBenchmark "$folder" "$launcher" "$profiles" "${BUSY_SECONDS:-300}" "$@"
