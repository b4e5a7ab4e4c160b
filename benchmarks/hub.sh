#!/usr/bin/env bash
# The time until a job has a real model: from the Hub itself, through a node of a release, and from its mount.
#   RELEASE=/opt/blockring HUB_CLIENTS_VENV=/tmp/clients benchmarks/hub.sh [MODEL]      that environment has huggingface_hub and hf_xet
# A job starts with an empty cache of its own, asks for the model's weights, configuration and tokenizer, and reads every byte.
# The time leaves out Python's start. A warm row is the median of five jobs.
# The cold row is the median of nine, each through a node that has just started. They take turns with nine from the Hub,
# and nine through a probe that only relays. The probe is new too, and its ahead-of-time cache was trained on this very job.
# Needs root, /dev/fuse, and the ports 7070 to 7074.
launcher=${RELEASE:+$(readlink -f -- "$RELEASE/bin/cachectl")}
. "$(dirname "$0")/java.sh"

model=${1:-sentence-transformers/all-MiniLM-L6-v2} python=${HUB_CLIENTS_VENV-}/bin/python
[ -x "$launcher" ] || fail 64 "RELEASE must be the folder of an unpacked release"
[ -x "$python" ] || fail 64 "HUB_CLIENTS_VENV must be a Python environment with huggingface_hub"
[ "$(id -u)" = 0 ] && [ -w /dev/fuse ] || fail 72 "mounting takes root and a writable /dev/fuse"
needs curl

# load RUNS [VARIABLE=VALUE…] prints the median of the seconds.
load() {
  for _ in $(seq "$1"); do
    env HF_HOME="$(mktemp -d -p "$folder")" HF_HUB_DISABLE_PROGRESS_BARS=1 "${@:2}" "$python" -c '
import pathlib, sys, time
from huggingface_hub import snapshot_download
start = time.monotonic()
folder = snapshot_download(sys.argv[1], allow_patterns=["model.safetensors", "*.json", "*.txt"])
assert sum(len(file.read_bytes()) for file in pathlib.Path(folder).rglob("*") if file.suffix in (".safetensors", ".json", ".txt"))
print(f"{time.monotonic() - start:.2f}")' "$model"
  done | sort -n | sed -n "$((($1 + 1) / 2))p"
}

# goal NAME SECONDS LIMIT compares a time with that of the Hub itself.
goal() {
  awk -v name="$1" -v seconds="$2" -v limit="$3" -v direct="$direct" \
    'BEGIN { ratio = seconds / direct; printf "goal: %s = %.2f (<= %.2f) %s\n", name, ratio, limit, ratio <= limit ? "met" : "short" }'
}

stop_node() { [ -z "$node" ] || { kill "$node" && wait "$node"; } || true; }

start_node() {
  "$launcher" serve --node.stateDir="$(mktemp -d -p "$folder")" --volumes.hub.origin.url=hf:// --timeouts.shutdownDelay=0s >"$folder/log" 2>&1 &
  node=$!
  curl -fs --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null http://127.0.0.1:7073/readyz || fail 70 "$(cat "$folder/log")"
}

# start_probe FLAG; like a node, it has made one handshake before the job.
start_probe() {
  "$jdk/bin/java" "$1" -XX:+UseSerialGC -cp "$folder/probe.jar:$release/cache-node.jar" io.blockring.benchmarks.installed.BareRelay \
    "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$folder/relayed" >"$folder/log" 2>&1 &
  node=$!
  curl -s --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null http://127.0.0.1:7074/robots.txt || fail 70 "$(cat "$folder/log")"
}

release=${launcher%/*/*}
"$jdk/bin/javac" -proc:none -cp "$release/cache-node.jar" -d "$folder/probe" benchmarks/src/main/java/io/blockring/benchmarks/installed/BareRelay.java
"$jdk/bin/jar" cf "$folder/probe.jar" -C "$folder/probe" .
node='' endpoint=HF_ENDPOINT=http://127.0.0.1:7074
trap 'umount -l "$folder/mount" 2>/dev/null || true; stop_node; rm -rf "$folder"' EXIT
start_probe -XX:AOTCacheOutput="$folder/probe.aot"
load 3 $endpoint >/dev/null
for _ in {1..9}; do
  stop_node
  load 1 >>"$folder/direct"
  [ -s "$folder/probe.aot" ] || fail 70 "the probe wrote no cache: $(cat "$folder/log")"
  start_probe -XX:AOTCache="$folder/probe.aot"
  load 1 $endpoint >>"$folder/bare"
  stop_node
  start_node
  load 1 $endpoint >>"$folder/cold"
done
mkdir "$folder/mount"
"$launcher" mount /hub "$folder/mount" >/dev/null

direct=$(sort -n "$folder/direct" | sed -n 5p) cold=$(sort -n "$folder/cold" | sed -n 5p) warm=$(load 5 $endpoint)
first=$(load 1 HF_HUB_CACHE="$folder/mount" HF_HUB_OFFLINE=1) again=$(load 5 HF_HUB_CACHE="$folder/mount" HF_HUB_OFFLINE=1)
printf '%-38s %6s s\n' 'from the Hub' "$direct" "a new probe, which relayed $(($(stat -c %s "$folder/relayed") / 1000000)) MB" "$(sort -n "$folder/bare" | sed -n 5p)" \
  'endpoint of a new node, cold' "$cold" 'endpoint, warm' "$warm" 'mount, first job' "$first" 'mount, later jobs (page cache)' "$again"
goal 'a warm endpoint beside the Hub' "$warm" 1
goal "${model##*/} through a node that has never seen it, beside the Hub itself" "$cold" 1.5
