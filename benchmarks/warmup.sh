#!/usr/bin/env bash
# Warm-ups: how much of the bucket's link they use, small objects beside "aws s3 sync", what hot readers notice, nodes lost on the way.
#   benchmarks/warmup.sh [OBJECTS] [SCENARIO…]   small modelled large hot losses; all by default with 20,000 small objects, some fifteen minutes.
#   benchmarks/warmup.sh 100000 small            the goal as it was set
#   benchmarks/warmup.sh modelled                the real runner on 16, 100 and 1,000 modelled nodes; a few seconds
# Ends each scenario with one "goal:" line per goal. The bucket computes its objects and limits its own link; nodes, bucket and readers share
# this machine's processors. Needs a JDK 25, as the build does, and for "small" the AWS CLI: on the PATH, or where AWS_CLI says.
. "$(dirname "$0")/java.sh"

objects=20000
[[ "${1:-}" =~ ^[0-9]+$ ]] && { objects=$1; shift; }
aws=${AWS_CLI:-$(command -v aws || echo "${XDG_CACHE_HOME:-$HOME/.cache}/blockring/python/bin/aws")}
nproc | sed 's/^/processors: /'
sed 's/^\([^ ]*\) .*/load before: \1/' /proc/loadavg
run warmup.WarmupBenchmark "$folder" "$aws" "$objects" "$@"
