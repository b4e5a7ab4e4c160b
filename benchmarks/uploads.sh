#!/usr/bin/env bash
# A node's memory while 100 parts are uploaded at once: small parts, parts 8 times as large, and small parts with writable: cached.
#   benchmarks/uploads.sh [MIB]   the size of a large part, 64 by default
# Ends with one "goal:" line per goal. Needs a JDK 25, as the build does.
. "$(dirname "$0")/java.sh"

run uploads.UploadsBenchmark "$folder" "${1:-64}"
