# shellcheck shell=sh
# Sourced by every script of the source tree that needs Java. `find_jdk` sets $jdk to the folder of a JDK 25.
# Without one it downloads Temurin, or the .tar.gz at $JAVA25_URL, into the user's cache. When that fails, the script exits with status 69.
# The download must have the checksum below, or $JAVA25_SHA256.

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
  case $(uname -sm) in
    'Linux x86_64') platform=x64_linux sum=68982529869257d0ee6b824ec5aa270ff8b118bb438670da0b97ebdab178d7fb ;;
    'Linux aarch64') platform=aarch64_linux sum=bb5b2ded252f21c6090cf780b0a408ad0d83bbb557e702955643557f13231880 ;;
    'Darwin x86_64') platform=x64_mac sum=32cd4d2151c91aa00d0fc911edfd05245ed40fa6b1aa894d5f35c928cd67a59d ;;
    'Darwin arm64') platform=aarch64_mac sum=36dc14d797aaff6d89aab302cd053fdba6207dfdcf772052fa7b023a94b0e857 ;;
    *) [ -n "${JAVA25_URL-}" ] || give_up "it knows no download for $(uname -sm)" ;;
  esac
  url=${JAVA25_URL:-https://github.com/adoptium/temurin25-binaries/releases/download/jdk-25.0.5%2B8/OpenJDK25U-jdk_${platform}_hotspot_25.0.5_8.tar.gz}
  sum=${JAVA25_SHA256:-${sum-}}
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

  found=$({ sha256sum || shasum -a 256; } <"$part/jdk.tar.gz" 2>/dev/null) || give_up "sha256sum is not here to check the download"
  [ "${found%% *}" = "$sum" ] || give_up "the download from $host has the SHA-256 ${found%% *} instead of '$sum' (JAVA25_SHA256)"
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
