#!/usr/bin/env bash
# What membership costs each member, and what it notices. Real members with mutual TLS share three JVMs in a network namespace.
# Each has its own Hazelcast, control port and cluster state, and no blocks. They join a few at a time and idle for 20 s, which is measured.
# Then one member stops cleanly, and then the JVM with Hazelcast's master hangs: that is a third of the members.
#   benchmarks/members.sh [MEMBERS…]     15 and 33 by default; about five minutes on one core
# Bytes are those of the namespace's loopback, with the headers of TCP and IP. Prints one "goal:" line per goal. Takes root and a JDK 25.
. "$(dirname "$0")/java.sh"

needs unshare ip
before=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
[ $# -gt 0 ] || set -- 15 33
echo "$(nproc) processors, load $(cut -d' ' -f1 /proc/loadavg)"
run members.MembersBenchmark "$folder" "$@"
