#!/usr/bin/env bash
# 16 Java clients start one warm file of 256 MiB together, on five nodes whose block ports tc holds to 400 Mbit/s each.
#   benchmarks/crowd.sh     about two minutes
# Readers that walk in step behind one link are the fault to look for. Runs in a network namespace of its own, so it needs root.
. "$(dirname "$0")/java.sh"

needs unshare ip tc
before=(unshare --net sh -c 'ip link set lo up && tc qdisc add dev lo root handle 1: htb && exec "$@"' sh)
flags=(-XX:MaxDirectMemorySize=2g)
run elastic.CrowdBenchmark "$folder"
