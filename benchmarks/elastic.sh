#!/usr/bin/env bash
# What changes of the cluster cost readers: node processes before a counted bucket, readers that verify every byte, cachectl as operators
# use it. For each scenario: reads, errors, bytes of the bucket, hit rate and latency of hits before, during and after.
#   benchmarks/elastic.sh [SCENARIO…]     restart drain join quick minors hang kill slow-disk slow-link replicas rack storm propagation; all by default,
#                                         some fifteen minutes; slow-disk takes root, loop devices, mkfs.ext4 and the block controller of cgroup v1
# Ends each scenario with one "goal:" line per goal. Five or six nodes and their readers share this machine's processors. Needs a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

other=benchmarks/target/hazelcast-5.6.0.jar # the minor before ours
if [[ " ${*:-minors} " = *" minors "* && ! -e $other ]]; then
  ./mvnw -q -B -N dependency:copy -Dartifact=com.hazelcast:hazelcast:5.6.0 -DoutputDirectory="$PWD/benchmarks/target"
fi
nproc | sed 's/^/processors: /'
flags=(-Dhazelcast.other="$PWD/$other")
run elastic.ElasticBenchmark "$folder" "$@"
