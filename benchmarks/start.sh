#!/usr/bin/env bash
# Times starts as a user makes them: `cachectl serve` until ready, the first GiB through that node, `cachectl mount` and `cachectl status`.
#   benchmarks/start.sh [LAUNCHER]     an installed bin/cachectl; by default ./cachectl, after `./cachectl train`: about three minutes
# The node has a bucket and a directory. The GiB comes from the directory, so that no bucket competes for the processors. It is read over
# the S3 endpoint in ranges of 4 MiB by 4 connections. Node and mount also start without their ahead-of-time caches, in turns.
# Ends with one "goal:" line per goal, each the median of 3. Needs root, /dev/fuse, 3 GiB of disk and a JDK 25, as the build does.
launcher=${1:+$(readlink -f -- "$1")}
. "$(dirname "$0")/java.sh"

[ "$(id -u)" = 0 ] && [ -w /dev/fuse ] || fail 72 "mounting takes root and a writable /dev/fuse"
[ -n "$launcher" ] || ./cachectl train
run StartBenchmark "$folder" "${launcher:-$PWD/cachectl}"
