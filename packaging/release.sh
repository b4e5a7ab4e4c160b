#!/usr/bin/env bash
# Builds a release in target/release: a tarball, a Debian package and an SBOM for each architecture, the Java library, and SHA256SUMS.
#   packaging/release.sh [--no-deb] [x86_64] [aarch64]        default: both architectures
# SKIP_BUILD=1 takes the jars and target/bom.json of the last run.
# JMODS=DIR names the jmods of a JDK 25 for the architecture that is not this machine's. Default: Temurin's are downloaded.
set -euo pipefail
umask 022
cd "$(dirname "$(readlink -f "$0")")/.."

readonly PROGRAMS=(cache-node cache-mount cachectl-cli) OUT=$PWD/target/release
# Libraries load parts of java.se by reflection. jcmd and the flight recorder are for operators.
# Without the two modules for smart cards, the first TLS connection searches all jars for their providers.
readonly MODULES=java.se,java.smartcardio,jdk.crypto.cryptoki,jdk.unsupported,jdk.management,jdk.net,jdk.naming.dns,jdk.security.auth,jdk.security.jgss,jdk.zipfs,jdk.jcmd,jdk.jfr
declare -rA DEBIAN_ARCH=([x86_64]=amd64 [aarch64]=arm64) TEMURIN_ARCH=([x86_64]=x64 [aarch64]=aarch64) ELF_MACHINE=([x86_64]=62 [aarch64]=183)

say() { echo "release: $*" >&2; }
fail() { say "$2" && exit "$1"; }
from_pom() { sed -n "0,/<$1>/s,.*<$1>\(.*\)</$1>.*,\1,p" pom.xml; }
is_native() { [ "$arch" = "$(uname -m)" ]; }

build_jars() {
  say "building the jars"
  # Maven leaves the libraries of earlier builds there.
  rm -rf "${PROGRAMS[@]/%//target/lib}"
  ./mvnw -B -ntp -q -Dquick -Dlibrary.phase=package -pl "$(IFS=, && echo "${PROGRAMS[*]}")" -am package \
    org.cyclonedx:cyclonedx-maven-plugin:2.9.1:makeAggregateBom -DoutputFormat=json -DprojectType=application \
    -DincludeProvidedScope=false -DincludeBomSerialNumber=false
}

fetch_jmods() {
  say "downloading Temurin's modules for $arch"
  JMODS=$work/jmods && mkdir "$JMODS"
  curl -fsSL --connect-timeout 15 --max-time 600 \
    "https://api.adoptium.net/v3/binary/latest/25/ga/linux/${TEMURIN_ARCH[$arch]}/jmods/hotspot/normal/eclipse" |
    tar -xz --strip-components=1 -C "$JMODS" ||
    fail 69 "the download failed: set JMODS to the jmods of a JDK 25 for $arch, or run packaging/release.sh $(uname -m)"
}

link_runtime() {
  local option=--generate-cds-archive
  is_native || option=--module-path=$JMODS
  "$jdk/bin/jlink" "$option" --add-modules $MODULES --no-header-files --no-man-pages --output "$home/runtime"
  (($(od -An -j18 -N1 -tu1 "$home/runtime/bin/java") == ELF_MACHINE[$arch])) || fail 65 "JMODS=$JMODS has no modules for $arch"
  # These archives are for heaps above 32 GiB and for compact object headers.
  rm -f "$home"/runtime/lib/server/classes_*.jsa
  find "$home/runtime" -name "*.debuginfo" -delete
}

copy_programs() {
  mkdir -p "$home/lib"
  for program in "${PROGRAMS[@]}"; do
    cp "$program/target/$program.jar" "$home/"
    cp "$program"/target/lib/*.jar "$home/lib/"
  done
  local picocli=("$home"/lib/picocli-*.jar)
  for program in cache-mount cachectl-cli; do
    "$jdk/bin/java" -XX:TieredStopAtLevel=1 -cp "${picocli[0]}" packaging/UpgradeClasses.java "${picocli[0]}" "$home/$program.jar"
  done
  cp -r packaging/bin docs grafana LICENSE NOTICE README.md CHANGELOG.md "$home/"
  cp --parents python/README.md python/src/blockring/{*.py,py.typed} "$home/"
  cp packaging/setup "$home/bin/"
  # Maven knows the libraries, but not the runtime.
  local java runtime
  java=$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$home/runtime/release")
  runtime=$(printf '{"type": "platform", "name": "openjdk", "version": "%s", "licenses": [{"expression": "%s"}]},' \
    "$java" 'GPL-2.0-only WITH Classpath-exception-2.0')
  sed "/^  \"components\" *: \[/s/\[/[ $runtime/" target/bom.json | tee "$OUT/$name.cdx.json" >"$home/sbom.cdx.json"
  grep -q '"openjdk"' "$home/sbom.cdx.json" || fail 70 "target/bom.json has no list of components"
}

# A cache remembers where its jars were. If they are not there, each start looks for them once for each class.
train() {
  # shellcheck disable=SC2016
  local as_installed=(unshare --mount sh -ec 'mount --bind "$0" /opt; exec "$@"' "${home%/*}")
  # The temporary folder may lie below /opt too.
  if "${as_installed[@]}" test -d "$work" 2>/dev/null; then
    "${as_installed[@]}" /opt/blockring/bin/train
  else
    say "the training cannot run in /opt/blockring here, so the programs will start a little more slowly"
    "$home/bin/train"
  fi
}

# The files that belong below /usr or /usr/local.
write_system_files() {
  local usr=$work/system cli=("$jdk/bin/java" -XX:TieredStopAtLevel=1 -jar cachectl-cli/target/cachectl-cli.jar)
  mkdir -p "$usr"/{bin,lib/systemd/system,share/{man/man1,bash-completion/completions,zsh/site-functions}}
  ln -s /opt/blockring/bin/cachectl "$usr/bin/"
  cp packaging/systemd/*.service "$usr/lib/systemd/system/"
  "${cli[@]}" completion bash >"$usr/share/bash-completion/completions/cachectl"
  "${cli[@]}" completion zsh >"$usr/share/zsh/site-functions/_cachectl"
  printf '## cachectl serve\n```\n%s\n```\n' "$("$jdk/bin/java" -jar cache-node/target/cache-node.jar --help)" |
    awk -v folder="$usr/share/man/man1" -v version="$version" -v date="${timestamp%T*}" -f packaging/man.awk docs/reference/cachectl{,-mount}.md -
  gzip -9n "$usr"/share/man/man1/*
}

# The Java library, laid out as a Maven repository. See docs/java.md.
pack_library() {
  local group=$work/maven/io/blockring module
  install -D -m 644 pom.xml "$group/blockring/$version/blockring-$version.pom"
  for module in ring cache-client; do
    install -D -m 644 "$module/pom.xml" "$group/$module/$version/$module-$version.pom"
    install -m 644 "$module/target/$module-$version.jar" "$group/$module/$version/"
  done
  install -m 644 "cache-client/target/cache-client-$version"-{sources,javadoc}.jar "$group/cache-client/$version/"
  tar -C "$work/maven" --sort=name --mtime="$timestamp" --owner=0 --group=0 --numeric-owner -czf "$OUT/blockring-$version-maven.tar.gz" io/blockring
}

pack_deb() {
  local root=${home%/opt/*} debian_version=${version/-/\~} glibc
  mv "$home/system" "$root/usr"
  mv "$root"/usr/share/zsh/{site-functions,vendor-completions}
  install -D -m 644 NOTICE "$root/usr/share/doc/blockring/copyright"
  cp -r packaging/debian "$root/DEBIAN"
  chmod -R go=rX "$root/DEBIAN"
  glibc=$(grep -rahoE --include='*.so' 'GLIBC_2\.[0-9]+' "$home/runtime/lib" | sort -V | tail -n 1)
  sed -i "s/@VERSION@/$debian_version/; s/@ARCH@/${DEBIAN_ARCH[$arch]}/; s/@GLIBC@/${glibc#*_}/; s/@SIZE@/$(du -sk "$root" | cut -f1)/" "$root/DEBIAN/control"
  (cd "$root" && find opt usr -type f -exec md5sum {} + >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$OUT/blockring_${debian_version}_${DEBIAN_ARCH[$arch]}.deb" >/dev/null
}

wants_deb=true architectures=()
for argument; do
  case $argument in
    --no-deb) wants_deb=false ;;
    x86_64 | aarch64) architectures+=("$argument") ;;
    *) fail 64 "usage: packaging/release.sh [--no-deb] [x86_64] [aarch64]" ;;
  esac
done
((${#architectures[@]})) || architectures=(x86_64 aarch64)
[ "$(uname -s)" = Linux ] || fail 69 "a release is built on Linux"
! $wants_deb || command -v dpkg-deb >/dev/null || fail 69 "dpkg-deb is missing: install dpkg, or add --no-deb"
. .mvn/jdk.sh
find_jdk
version=$(from_pom version) timestamp=$(from_pom project.build.outputTimestamp)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for arch in "${architectures[@]}"; do is_native || [ -n "${JMODS-}" ] || fetch_jmods; done
[ -n "${SKIP_BUILD-}" ] || build_jars
rm -rf "$OUT" && mkdir -p "$OUT"
pack_library
write_system_files
for arch in "${architectures[@]}"; do
  name=blockring-$version-linux-$arch home=$work/$arch/opt/blockring
  say "$name: linking the runtime"
  link_runtime
  copy_programs
  cp -a "$work/system" "$home/"
  chmod -R u+w,go=rX "$home"
  # Only a machine of the package's architecture can train. Otherwise bin/setup does it on the server.
  ! is_native || train
  say "$name: packing"
  tar -C "${home%/*}" --sort=name --owner=0 --group=0 --numeric-owner -czf "$OUT/$name.tar.gz" blockring
  # The caches are valid only while the jars keep their times, which SOURCE_DATE_EPOCH would change.
  ! $wants_deb || (unset SOURCE_DATE_EPOCH && pack_deb)
done
cd "$OUT"
sha256sum blockring* >SHA256SUMS
du -h "$OUT"/*
