#!/usr/bin/env bash
# Installs the release of target/release on clean Debian machines, by running the code blocks of docs/install.md.
#   sudo packaging/install-test.sh [one] [several] [trusted] [image]        default: all
# Each machine is a container with its own systemd, on a network that has no way out.
# Needs debootstrap, systemd-container, iproute2 and /dev/fuse; `image` needs buildah. CLEAN_ROOT=DIR is where the Debian root is kept.
set -euo pipefail
self=$(readlink -f "$0")
cd "${self%/*/*}"
readonly RELEASE=$PWD/target/release ROOT=${CLEAN_ROOT:-/var/cache/blockring-install-test} DEADLINE_SECONDS=600
readonly MACHINES=(s3.example single desk gpu-0{1..4} lan-0{1,2})
readonly INIT='cachectl init --bucket s3://acme-models --endpoint http://s3.example:9000 --path-style --disks /nvme'
declare -A container init
cgroups=()

say() { echo "== [$SECONDS s] $*"; }
fail() { say "FAILED: $*" >&2 && exit 1; }

await() {
  local end=$((SECONDS + DEADLINE_SECONDS))
  until "$@" &>/dev/null; do
    ((SECONDS < end)) || fail "'$*' is not true after $DEADLINE_SECONDS s"
    sleep 1
  done
}

# on MACHINE COMMANDS: runs them as a user who may use sudo.
on() {
  timeout $DEADLINE_SECONDS nsenter -a -t "${init[$1]}" setpriv --reuid=engineer --regid=engineer --init-groups --reset-env \
    bash -euo pipefail -c "cd; $2" </dev/null
}

# check MACHINE CLAIM COMMANDS
check() { if on "$1" "$3"; then say "ok: $1: $2"; else fail "$1: $2"; fi; }

# follow MACHINE BLOCK [PAGE]
follow() {
  local commands page=${3:-docs/install.md}
  commands=$(sed -n "/^\`\`\`sh $2\$/,/^\`\`\`\$/{/^\`/!p}" "$page")
  check "$1" "block '$2' of $page" "set -x; ${commands:?$page has no block $2}"
}

# Writes what the page expects of every machine: a user, ssh, names, a disk, the release and the bucket's key.
prepare_site() {
  local site=$work/site home=$work/site/home/engineer
  mkdir -p "$home/.ssh" "$site"/{nvme,etc/sudoers.d}
  cp -p "$ROOT"/etc/{passwd,group,shadow} "$site/etc/"
  useradd --prefix "$site" -M -U -u 1000 -p '*' -s /bin/bash engineer
  echo 'engineer ALL=(ALL) NOPASSWD: ALL' >"$site/etc/sudoers.d/engineer"
  : >"$site/etc/machine-id"
  echo '127.0.0.1 localhost' >"$site/etc/hosts"
  for i in "${!MACHINES[@]}"; do echo "192.0.2.$((i + 1)) ${MACHINES[i]}"; done >>"$site/etc/hosts"
  # The machines share the root's host key, which also serves as the user's key.
  cp -p "$ROOT/etc/ssh/ssh_host_ed25519_key" "$home/.ssh/id_ed25519"
  cp "$ROOT/etc/ssh/ssh_host_ed25519_key.pub" "$home/.ssh/authorized_keys"
  sed 's/^/* /' "$home/.ssh/authorized_keys" >"$home/.ssh/known_hosts"
  cp "$RELEASE"/* "$home/"
  (umask 077 && printf 'acme\nthe-secret-of-the-bucket\n' >"$home/bucket.key")
  head -c 40M /dev/urandom >"$home/unet.bin"
  chown -R 1000:1000 "$home"
  mknod -m 666 "$work/fuse" c 10 229
  ip link set lo up
  ip link add switch up type bridge
}

boot() {
  local name=$1 folder=$work/$1 own=()
  mkdir -p "$folder"/{changes,work,root,nvme}
  mount -t overlay overlay -o "lowerdir=$work/site:$ROOT,upperdir=$folder/changes,workdir=$folder/work" "$folder/root"
  echo "$name" >"$folder/root/etc/hostname"
  ip netns add "$name"
  ip link add "$name" up master switch type veth peer name eth0 netns "$name"
  ip -n "$name" address add "$(awk -v name="$name" '$2 == name { print $1 }' "$work/site/etc/hosts")/24" dev eth0
  ip -n "$name" link set eth0 up
  ip -n "$name" link set lo up
  # Each systemd needs a cgroup of its own, also on a host that has no systemd to hand one out.
  for tree in /sys/fs/cgroup{,/systemd,/unified}; do
    [ ! -f "$tree/cgroup.procs" ] || own+=("$tree/${work##*/}-$name")
  done
  mkdir "${own[@]}"
  cgroups+=("${own[@]}")
  (
    for cgroup in "${own[@]}"; do echo 0 >"$cgroup/cgroup.procs"; done
    exec systemd-nspawn --quiet --boot --register=no --keep-unit --console=read-only --link-journal=no --resolv-conf=off \
      -D "$folder/root" -M "$name" --network-namespace-path="/run/netns/$name" --bind="$work/fuse:/dev/fuse" --bind="$folder/nvme:/nvme" \
      --rlimit="RLIMIT_NOFILE=1024:$(ulimit -Hn)"
  ) &>"$folder/console" &
  container[$name]=$!
  await has_booted "$name"
  [ -n "${init[$name]}" ] || fail "$name does not boot: $(cat "$folder/console")"
  check "$name" "runs systemd and has no Java" '! command -v java'
}

has_booted() {
  init[$1]=$(pgrep -x -P "${container[$1]}" systemd)
  ! kill -0 "${container[$1]}" || on "$1" 'systemctl is-active ssh multi-user.target | uniq | cmp - <(echo active)'
}

power_off() {
  for name; do
    kill -KILL "${init[$name]:-${container[$name]}}" || true
    wait "${container[$name]}" || true
    umount -l "$work/$name/root"
    unset "container[$name]"
  done
}

clean_up() {
  local status=$?
  set +e
  ((status == 0)) || for name in "${!container[@]}"; do on "$name" "sudo journalctl --no-pager -n 30 -u 'blockring*'"; done
  power_off "${!container[@]}"
  for cgroup in "${cgroups[@]}"; do find "$cgroup" -depth -type d -delete; done
  rm -rf --one-file-system "$work"
}

# A node's S3 endpoint over a directory stands in for the bucket, and checks signatures.
start_bucket() {
  boot s3.example
  follow s3.example tarball
  on s3.example 'sudo install -D -m 644 unet.bin /srv/sd/unet.bin
    sudo install -m 640 -g blockring /dev/stdin /etc/blockring/keys.yaml <<<"keys: {acme: {accessKeyId: acme, secretAccessKey: $(tail -n 1 bucket.key)}}"
    sudo tee /etc/blockring/node.yaml >/dev/null <<<"{node: {host: s3.example}, ports: {host: 0.0.0.0, s3: 9000}, cluster: {port: 0},
      security: {insecure: true, keysFile: /etc/blockring/keys.yaml}, volumes: {acme-models: {origin: {url: \"file:///srv\"}}}}"'
  check s3.example "the tarball's unit starts" 'sudo systemctl start blockring; cachectl serve --version'
}

# check_hit MACHINE S3-URL [CURL-OPTION]
check_hit() {
  check "$1" "$2 refuses a stranger, and gives the key of s3.env the right bytes from the cache" "
    . blockring-config/s3.env
    get() { curl -sS ${3-} -D headers -o body $2/models/sd/unet.bin \"\$@\"; }
    get; grep -q '^HTTP/1.1 403' headers
    get --aws-sigv4 aws:amz:us-east-1:s3 -u \$AWS_ACCESS_KEY_ID:\$AWS_SECRET_ACCESS_KEY -H x-amz-content-sha256:UNSIGNED-PAYLOAD
    cmp body unet.bin; grep -iE '^x-cache: (ssd|memory|peer)' headers"
}

test_one() {
  boot single
  follow single deb
  check single "init refuses a wrong key and writes nothing" "
    (umask 077; sed 's/secret/guess/' bucket.key >wrong.key)
    $INIT --bucket-key wrong.key && exit 1; [ \$? = 69 ]; [ ! -e blockring-config ]"
  follow single one
  check_hit single http://127.0.0.1:7070
  check single "man pages, completions and the SBOM are there" '
    zgrep -q members /usr/share/man/man1/cachectl-init.1.gz; grep -q pkg:maven/io.netty /opt/blockring/sbom.cdx.json
    bash -c ". /usr/share/bash-completion/completions/cachectl; complete -p cachectl"; [ -z "$(dpkg --verify blockring)" ]'
  check single "cachectl ignores another Java" 'mkdir -p old/bin; ln -s /bin/false old/bin/java; JAVA_HOME=~/old PATH=~/old/bin:$PATH cachectl ls /models'
  check single "the node is confined, and uses its ahead-of-time cache" '
    node=/proc/$(systemctl show -P MainPID blockring)
    [ "$(stat -c %U $node)" = blockring ]; [ ! -r /etc/blockring/bucket.key ]
    grep -E "^Seccomp:\s2" $node/status; grep -E "^CapBnd:\s0+$" $node/status; grep -E "open files +[0-9]{5}" $node/limits
    grep -q " / ro[, ]" $node/mountinfo; sudo grep -q cache-node.aot $node/maps
    systemd-analyze security --threshold=20 blockring | tail -n 1'
  check single "an upgrade leaves the node running, and the node stops with status 0" '
    node=$(systemctl show -P MainPID blockring)
    sudo dpkg -i blockring_*_$(dpkg --print-architecture).deb; [ -d /proc/$node ]
    sudo systemctl stop blockring; [ $(systemctl show -P Result blockring) = success ]; sudo systemctl start blockring'
  check_hit single http://127.0.0.1:7070
  check single "a mount of /etc/fstab works, and lets other users in when asked" '
    [ ! -r /mnt/models/sd/unet.bin ]; sudo mkdir /mnt/sd
    echo "blockring:/models/sd /mnt/sd fuse.blockring _netdev,nofail,allow_other 0 0" | sudo tee -a /etc/fstab
    sudo systemctl daemon-reload; sudo systemctl start mnt-sd.mount; sudo mount -a
    cmp unet.bin /mnt/sd/unet.bin; sudo umount /mnt/sd'
  check single "an open file outlives a reload of the mount" '
    sudo sh -ec "exec </mnt/models/sd/unet.bin; systemctl reload blockring-mount@models
      until journalctl -u blockring-mount@models | grep -q took.over; do sleep 1; done
      dd iflag=nocache count=0; cmp unet.bin -"'
  check single "node and mount come back after SIGKILL" '
    for unit in blockring blockring-mount@models; do
      sudo kill -KILL $(systemctl show -P MainPID $unit)
      until [ $(systemctl show -P NRestarts $unit) -gt 0 ] && systemctl -q is-active $unit; do sleep 1; done
    done
    sudo cmp unet.bin /mnt/models/sd/unet.bin'
  on single "sudo journalctl --no-pager -o cat -u 'blockring*'"
  follow single purge
  check single "no file, mount or process is left" '
    [ -z "$(sudo find / -xdev -path /home -prune -o -regex ".*\(blockring\|cachectl\).*" -print)$(findmnt -t fuse.blockring)" ]
    ! grep -qsx java /proc/*/comm'
  power_off single
}

test_several() {
  for name in desk gpu-0{1..4}; do boot "$name"; done
  follow desk deb
  follow desk several
  await on desk 'cachectl status | grep "4 of 4 alive"'
  check gpu-04 "the mount has the right bytes" 'sudo cmp unet.bin /mnt/models/sd/unet.bin'
  check_hit desk https://gpu-03:7070 '--cacert blockring-config/ca.pem'
  check desk "metrics.token gets metrics" '
    curl -fsS --cacert blockring-config/ca.pem --oauth2-bearer $(cat blockring-config/metrics.token) https://gpu-02:7073/metrics | grep -c ^blockring_'
  on gpu-04 'ln -s blockring_*_$(dpkg --print-architecture).deb blockring.deb'
  follow gpu-04 upgrade docs/operate/upgrade.md
  await on gpu-04 'sudo journalctl -u blockring-mount@models | grep took.over'
  check gpu-04 "MOUNT_OPTIONS lets other users in" '
    echo MOUNT_OPTIONS=--allow-other | sudo tee /etc/blockring/mount-models.env
    sudo systemctl restart blockring-mount@models; cmp unet.bin /mnt/models/sd/unet.bin'
  await on desk 'cachectl status | grep "4 of 4 alive"'
  power_off desk gpu-0{1..4}
}

test_trusted() {
  for name in lan-0{1,2}; do boot "$name"; follow "$name" deb; done
  check lan-01 "the commands that init prints start a server on a trusted network, and add a second" "
    $INIT --bucket-key bucket.key --trusted-network --members lan-01 | tee printed
    eval \"\$(grep '^  ' printed)\"
    $INIT --bucket-key bucket.key --trusted-network --members lan-01,lan-02 >printed
    eval \"\$(grep '^  tar' printed)\""
  await on lan-01 'cachectl status | grep "2 of 2 alive"'
  check lan-01 "the mount has the right bytes" 'sudo cmp unet.bin /mnt/models/sd/unet.bin'
  check_hit lan-01 http://lan-02:7070
  power_off lan-0{1,2}
}

# The clean root stands in for the base image, so the test needs no registry.
test_image() {
  local buildah=(buildah --root "$work/images" --runroot /run/images --storage-driver vfs) base made
  export BUILDAH_ISOLATION=chroot
  base=$("${buildah[@]}" from scratch)
  "${buildah[@]}" copy -q "$base" "$ROOT" /
  "${buildah[@]}" config --env PATH=/usr/sbin:/usr/bin "$base"
  "${buildah[@]}" commit -q --rm "$base" "$(awk '/ AS node$/ { print $2 }' docker/Dockerfile)"
  sed -n '/ AS node$/,$p' docker/Dockerfile >"$work/Dockerfile"
  "${buildah[@]}" build -q --format docker --pull-never --build-context release="$RELEASE" -f "$work/Dockerfile" -t blockring docker
  made=$("${buildah[@]}" from --pull-never blockring)
  timeout $DEADLINE_SECONDS "${buildah[@]}" run "$made" bash -euo pipefail -c '
    [ $(id -u) = 10001 ]
    cachectl serve --limits.connections=100 --volumes.docs.origin.url=file:///opt/blockring/docs &
    trap "kill $! 2>/dev/null || true" EXIT
    until healthcheck 2>/dev/null && cachectl status; do kill -0 $!; sleep 1; done
    cachectl cat /docs/install.md | cmp - /opt/blockring/docs/install.md
    kill $!; wait $!' </dev/null
  say "ok: the image serves a file as its own user, and stops with status 0"
}

(($#)) || set -- one several trusted image
if [ -z "${IS_ISOLATED-}" ]; then
  ((EUID == 0)) || fail "this test needs root"
  [ -f "$RELEASE/SHA256SUMS" ] || fail "there is no release: run packaging/release.sh $(uname -m)"
  for part; do declare -F "test_$part" >/dev/null || fail "'$part' is none of: one several trusted image"; done
  hash debootstrap systemd-nspawn ip
  [[ $* != *image* ]] || hash buildah
  [ -f "$ROOT/etc/ssh/ssh_host_ed25519_key" ] ||
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,curl,openssh-server,openssh-client,sudo bookworm "$ROOT"
  IS_ISOLATED=1 exec unshare --net --mount "$self" "$@"
fi
umask 022
mount -t tmpfs tmpfs /run
work=$(mktemp -d /var/tmp/blockring-XXXXXX)
trap clean_up EXIT
(cd "$RELEASE" && du -h blockring*)
prepare_site
[ "$*" = image ] || start_bucket
for part; do "test_$part"; done
say "passed: $*"
