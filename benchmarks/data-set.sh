#!/usr/bin/env bash
# Warm data sets through a release: three nodes and a mount with its launcher and default settings, a bucket that answers after 40 ms.
#   RELEASE=/opt/blockring benchmarks/data-set.sh [quick] [ROW…] [s3] [mount]     all rows and both ports by default: about half an hour
#     folders   FILES files of 10 KiB, 100 in each folder: files/s beside `immutable` and the bucket alone, waits, requests
#     flat      the same in one folder
#     deep      one key under five folders, read once in two periods; it runs beside the rows above
#     small     a fifth of FILES, 4 in each folder: the requests of one epoch, which begins two periods after the warm-up and gets four at most
#     many      NAMES imported names, of which FILES are resident and read: requests and RSS, also after a restart; the import's time and disk
#     warmup    a warm-up's requests in flight on modelled clusters; this row measures the source tree, not the release
# FILES is 100000, NAMES 10000000, and PERIOD, the freshness in seconds, 30. `quick` makes them 10000, 1000000 and 10.
# Sixteen readers read in shuffled order for three periods, and check every byte. The first period is not counted, except in "small" and "many".
# At the S3 port, "folders" and "flat" are measured after one whole pass, in which the nodes make their local copies.
# A reader of the mount drops each file from the page cache, so that the mount is asked every time. The nodes' health probes are not counted.
# A read has "waited" for each GET and HEAD at the bucket, and for each wait for the origin that a node counted. If the nodes have no such
# counter, each LIST counts instead. Readers that share one wait count once, so the reads of 40 ms or more are printed too.
# Prints one "goal:" line per goal. Needs 12 GiB of disk and a JDK 25; the mount needs root and /dev/fuse.
launcher=${RELEASE:+$(readlink -f -- "$RELEASE/bin/cachectl")}
. "$(dirname "$0")/java.sh"

rows=() ports=()
for word; do
  case $word in
    quick) : "${FILES:=10000}" "${NAMES:=1000000}" "${PERIOD:=10}" ;;
    folders | flat | deep | small | many | warmup) rows+=("$word") ;;
    s3 | mount) ports+=("$word") ;;
    *) fail 64 "'$word' is none of quick, folders, flat, deep, small, many, warmup, s3 and mount" ;;
  esac
done
[ ${#rows[@]} -gt 0 ] || rows=(folders flat deep small many warmup)
[ ${#ports[@]} -gt 0 ] || ports=(s3 mount)

if [ "${rows[*]}" != warmup ]; then
  [ -x "$launcher" ] || fail 64 "RELEASE must be the folder of an unpacked release"
  if [[ ${ports[*]} = *mount* ]]; then
    [ "$(id -u)" = 0 ] && [ -w /dev/fuse ] || fail 72 "mounting takes root and a writable /dev/fuse"
  fi
  trap 'umount -l "$folder"/*/mount 2>/dev/null || true; rm -rf "$folder"' EXIT
  unset BLOCKRING_JAVA_OPTIONS
  echo "$(nproc) processors, load $(cut -d' ' -f1 /proc/loadavg), ${FILES:=100000} files, ${NAMES:=10000000} names, periods of ${PERIOD:=30} s"
  run dataset.DataSetBenchmark "$folder" "$launcher" "$FILES" "$NAMES" "$PERIOD" "${rows[@]}" "${ports[@]}"
fi
[[ ${rows[*]} != *warmup* ]] || benchmarks/warmup.sh modelled
