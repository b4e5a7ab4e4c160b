#!/usr/bin/env bash
# Balance, movement and cost of the ring with 3 to 1,000 members of log-normal weight.
#   benchmarks/ring.sh [EVENTS]     mean of that many named events, 20 by default (some two minutes on a quiet core)
# Loads are relative to the exact share, movement to the least that a change asks for. Look-ups are in ns; all times are CPU time of one thread,
# the least of several runs. Ends with one "goal:" line per goal. Needs a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

flags=(-Xmx2g)
echo "CPU:$(grep -m 1 '^model name' /proc/cpuinfo | cut -d: -f2)"
echo "members slots | max/mean    sd %     min |  leave   join  w*1/2    5 % |   lookup dependent | build ms  incr ms"
for members in 3 10 100 1000; do
  run ring.RingBenchmark "$members" "${1:-20}"
  SKIP_BUILD=1
done
echo "the default of a new cluster:"
for members in 3 1000; do
  run ring.RingBenchmark "$members" "${1:-20}" 21
done
