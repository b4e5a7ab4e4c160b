#!/usr/bin/env bash
# Imports a data set's names into a listing index, twice, and lists from it: keys/s, bytes a name, ls, heap, RSS of a real node.
#   benchmarks/listing-index.sh [OBJECTS [MILLIS_PER_PAGE]]     1,000,000 and 200 by default: about two minutes
# There is no bucket: a server of its own fakes S3's listing pages, over real HTTP, after the time that a bucket takes for one. A bare client
# that knows where to divide the names, and drops them, is what an import is held against. Ends with one "goal:" line per goal.
. "$(dirname "$0")/java.sh"

flags=(-Xmx256m)
run listing.ImportBenchmark "$folder" "${1:-1000000}" "${2:-200}"
