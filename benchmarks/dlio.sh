#!/usr/bin/env bash
# DLIO, the engine of MLPerf Storage, on three installed servers with TLS, beside JuiceFS, s3fs and the local disk. This is no official result.
#   RELEASE=/opt/blockring DLIO_VENV=/opt/dlio benchmarks/dlio.sh [large] [readers] [small] [checkpoints]      all by default
# TRIAL=1 takes a sixteenth of the data, and only shows that all runs.
# docs/design/peers.md says how to install DLIO, and how each side is set up. Needs what as-installed.sh needs, juicefs, and 16 GiB of memory.
[ $# -gt 0 ] || set -- large readers small checkpoints
exec "$(dirname "$0")/as-installed.sh" "${@/#/dlio-}"
