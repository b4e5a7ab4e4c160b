#!/usr/bin/env bash
# A release with the settings that `cachectl init` writes, before a bucket that speaks HTTPS, answers after 40 ms and sends or takes 90 MB/s a stream.
#   RELEASE=/opt/blockring benchmarks/as-installed.sh [--profile[=FOLDER]] [ROW…]     all rows by default: about half an hour
#     flight   blocks in flight over a trickling bucket, for one GET, a mount's reader and a warm-up; the JVMs are told of 128 cores and 2 TB
#     stop     bytes fetched for a reader of a mount, or of the Java client, that stops early; the client is the source tree's
#     cold     one cold stream through a mount on one machine, beside s3fs and, if it is installed, JuiceFS
#     save     1 GiB saved through a writable mount on one machine, until close returns and until the bucket has it, beside the same two
#     probe    the bare work of one transfer under TLS: a fill and a save by a program that does nothing else; tls includes it
#     tls      three servers with TLS: the first read from the warm cluster, through a mount and through the S3 port, after a restart
#     local    one machine: a mount reads from the node's SSD, beside JuiceFS reading from its own cache
#     small    three servers with TLS: 16 threads read shuffled warm files of 110 KB and 315 KB through a mount, beside the same
#     busy     how often a mount and the Java API blame healthy nodes while all processors are busy, for BUSY_SECONDS (300)
#     ssd      one GET of an object from the SSD of one machine, beside nginx
#     start    a start on sparse stores: 8 disks of 7.68 TB whose budgets of 80 % are full, and 30 million small blocks
# Each server has namespaces of its own, so the files of `init` are used unchanged. The page cache is dropped before each read.
# A figure is the median of three rounds, after 4 GiB have passed (cold and save: 1 GiB). CPU is that of the serving processes, until they are idle again.
# Bytes of files are counted twice: at the disk, and, in the last round that passes, as what pread, pwrite and sendfile return. A goal takes the larger.
# --profile adds a round that does not count, and prints each JVM's CPU by kind of work. FOLDER keeps the collapsed stacks.
# Prints one "goal:" line per goal; results/ keeps those of earlier versions.
# Needs root, /dev/fuse, s3fs, nginx, curl, perf, 20 GiB of disk and a JDK 25; local and small also need juicefs.
launcher=${RELEASE:+$(readlink -f -- "$RELEASE/bin/cachectl")}
profiles=
[[ ${1-} != --profile=?* ]] || { profiles=$(readlink -m -- "${1#*=}"); shift; }
. "$(dirname "$0")/java.sh"
[ "${1-}" != --profile ] || { profiles=$folder/profiles; shift; }

[ $# -gt 0 ] || set -- flight stop cold save tls local small busy ssd start
for row; do
  case $row in
    flight | stop | cold | save | busy | start) ;;
    probe | tls | ssd) needs perf ;;
    local | small) needs perf juicefs ;;
    *) fail 64 "'$row' is none of flight, stop, cold, save, probe, tls, local, small, busy, ssd and start" ;;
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
  exec "$@"' "$folder")
unset BLOCKRING_JAVA_OPTIONS "${!AWS_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
echo "$(nproc) processors, load $(cut -d' ' -f1 /proc/loadavg)"
flags=(-XX:MaxDirectMemorySize=4g --add-exports=jdk.attach/sun.tools.attach=ALL-UNNAMED)
run installed.AsInstalledBenchmark "$folder" "$launcher" "$profiles" "${BUSY_SECONDS:-300}" "$@"
