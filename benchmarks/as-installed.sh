#!/usr/bin/env bash
# A release with the settings that `cachectl init` writes, before a bucket that answers after 40 ms and sends or takes 90 MB/s a stream.
#   RELEASE=/opt/blockring benchmarks/as-installed.sh [ROW…]     all rows by default: about ten minutes
#     flight   blocks in flight over a trickling bucket, for one GET, a mount's reader and a warm-up; the JVMs are told of 128 cores and 2 TB
#     stop     bytes fetched for a reader of a mount, or of the Java client, that stops early; the client is the source tree's
#     cold     one cold stream through a mount on one machine, beside s3fs and, if it is installed, JuiceFS
#     save     1 GiB saved through a writable mount on one machine, until close returns and until the bucket has it, beside the same two
#     tls      three servers with TLS: the first read from the warm cluster, through a mount and through the S3 port, after a restart
#     ssd      one GET of an object from the SSD of one machine, beside nginx
#     start    a start on sparse stores: 8 disks of 7.68 TB whose budgets of 80 % are full, and 30 million small blocks
# Each server has namespaces of its own, so the files of `init` are used unchanged. The page cache is dropped before each read.
# A row reads or saves four objects of 1 GiB, and gives the median of the last three. CPU is that of the serving processes, until they are idle again.
# Prints one "goal:" line per goal. Needs root, /dev/fuse, s3fs, nginx, curl, 20 GiB of disk and a JDK 25.
launcher=${RELEASE:+$(readlink -f -- "$RELEASE/bin/cachectl")}
. "$(dirname "$0")/java.sh"

[ $# -gt 0 ] || set -- flight stop cold save tls ssd start
for row; do
  [[ $row =~ ^(flight|stop|cold|save|tls|ssd|start)$ ]] || fail 64 "'$row' is none of flight, stop, cold, save, tls, ssd and start"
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
flags=(-XX:MaxDirectMemorySize=4g)
run installed.AsInstalledBenchmark "$folder" "$launcher" "$@"
