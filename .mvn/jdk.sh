# Sourced by every script of the source tree that needs Java. `find_jdk` sets $jdk to the folder of a JDK 25.
# Without one it downloads Temurin, or the .tar.gz at $JAVA25_URL, into the user's cache. When that fails, the script exits with status 69.

jdk_cache=${XDG_CACHE_HOME:-${HOME:-/nowhere}/.cache}/blockring/jdk-25

# Reads the release file: to start Java and ask would cost more than a whole cachectl command.
is_jdk() {
  [ -x "$1/bin/java" ] && [ -x "$1/bin/javac" ] && [ -r "$1/release" ] || return 1
  while IFS= read -r jdk_line; do
    case $jdk_line in 'JAVA_VERSION="25'[!0-9]*) return 0 ;; esac
  done <"$1/release"
  return 1
}

installed_jdk() {
  for jdk in "${JAVA_HOME-}" "${JAVA25_HOME-}" /usr/lib/jvm/* /opt/* /opt/*/* "${HOME-}"/.jdks/* \
    "${SDKMAN_DIR:-${HOME-}/.sdkman}"/candidates/java/* /Library/Java/JavaVirtualMachines/*/Contents/Home; do
    is_jdk "$jdk" && return 0
  done
  jdk=$(command -v java) && jdk=$(readlink -f "$jdk") && jdk=${jdk%/bin/java} && is_jdk "$jdk"
}

# Unpacks beside the final name and renames, so that nobody finds half a JDK.
fetch_jdk() (
  give_up() {
    printf '%s: Blockring needs a JDK 25, but %s: install one and set JAVA_HOME to it.\n' "${0##*/}" "$1" >&2
    exit 1
  }
  case $(uname -s) in Darwin) os=mac ;; *) os=linux ;; esac
  case $(uname -m) in x86_64) arch=x64 ;; arm64) arch=aarch64 ;; *) arch=$(uname -m) ;; esac
  url=${JAVA25_URL:-https://api.adoptium.net/v3/binary/latest/25/ga/$os/$arch/jdk/hotspot/normal/eclipse}
  host=${url#*://} && host=${host%%/*} && host=${host##*@}
  { mkdir -p "${jdk_cache%/*}" && part=$(mktemp -d "$jdk_cache.XXXXXX"); } 2>/dev/null || give_up "${jdk_cache%/*} cannot be written"
  trap 'rm -rf "$part"' EXIT
  trap 'exit 1' HUP INT TERM

  printf '%s: no JDK 25 is installed; downloading one from %s into %s\n' "${0##*/}" "$host" "$jdk_cache" >&2
  if command -v curl >/dev/null; then
    curl --fail --silent --location --connect-timeout 15 --speed-time 60 --output "$part/jdk.tar.gz" "$url"
  elif command -v wget >/dev/null; then
    wget -q -t 1 -T 60 -O "$part/jdk.tar.gz" "$url"
  else
    give_up "neither curl nor wget is here to download it"
  fi || give_up "the download from $host failed (no network?)"

  tar -xzof "$part/jdk.tar.gz" -C "$part" 2>/dev/null || give_up "the download from $host cannot be unpacked (damaged, or disk full?)"
  for unpacked in "$part"/* "$part"/*/Contents/Home; do
    is_jdk "$unpacked" && "$unpacked/bin/java" -version >/dev/null 2>&1 || continue
    # Another script may have been faster.
    is_jdk "$jdk_cache" || { rm -rf "$jdk_cache" && mv "$unpacked" "$jdk_cache"; }
    exit
  done
  give_up "the download from $host has none that runs on this machine"
)

find_jdk() {
  installed_jdk && return 0
  jdk=$jdk_cache
  is_jdk "$jdk" || fetch_jdk || exit 69
}
