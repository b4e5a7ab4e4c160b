# shellcheck shell=bash
# Sourced by the benchmarks. `needs PROGRAM…` ends a script where a program is missing; `run CLASS [ARGUMENT…]` builds what changed (not with
# SKIP_BUILD) and runs a benchmark on a JDK 25, with the JVM's $flags and behind the words of $before. $folder is empty, and removed at the end.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
script=${0##*/} flags=() before=()
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# fail STATUS TEXT
fail() { echo "$script: $2" >&2; exit "$1"; }

needs() {
  local program
  for program; do command -v "$program" >/dev/null || fail 69 "$program is missing"; done
}

. .mvn/jdk.sh
find_jdk

run() {
  [ -n "${SKIP_BUILD:-}" ] || ./mvnw -q -B -pl benchmarks -am -Dquick compile dependency:build-classpath \
    -Dmdep.outputFile="$PWD/benchmarks/target/classpath" -Dmdep.includeScope=runtime
  "${before[@]}" "$jdk/bin/java" -Xmx512m -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -Dlogback.configurationFile=demo-logback.xml "${flags[@]}" -cp "benchmarks/target/classes:$(cat benchmarks/target/classpath)" \
    "io.blockring.benchmarks.$1" "${@:2}"
}
