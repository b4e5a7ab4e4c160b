#!/usr/bin/env bash
# Four nodes, replicas: 2, the bucket away, one node killed: 10,000 random opens of resident objects, each with its bytes checked.
#   benchmarks/outage.sh [OBJECTS]   1,000,000 by default
# Ends with one "goal:" line per goal. Needs a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

flags=(-Xmx1g)
nproc | sed 's/^/processors: /'
sed 's/^\([^ ]*\) .*/load before: \1/' /proc/loadavg
run restart.OutageBenchmark "$folder" "${1:-1000000}"
