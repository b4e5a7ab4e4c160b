#!/usr/bin/env bash
# The cost and the speed of gossip among simulated members: GossipTest at the size of a fleet.
#   benchmarks/gossip.sh [MEMBERS [CHANGES]]     1000 members and 30 changes by default (some minutes)
# The classes of the product run on a simulated clock and network, so the figures do not depend on this machine.
# Ends with one "goal:" line. Needs a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

goal='goal: at most 20 calls and 100 kB a second, and at most 10 s until all have a change'
status=0
# The JVM reads this variable after its command line, so the heap is larger than that of other tests.
# shellcheck disable=SC2065 # This is not the command test.
_JAVA_OPTIONS="-Xmx2g -Dblockring.members=${1:-1000} -Dblockring.changes=${2:-30}" .mvn/test GossipTest >"$folder/log" 2>&1 || status=$?
if ((status)); then
  cat "$folder/log"
  echo "$goal: short"
  exit "$status"
fi
grep '^gossip:' "$folder/log"
echo "$goal: met"
