#!/usr/bin/env bash
# Installs the release of target/release on clean Debian machines, by running the code blocks of docs/install.md.
#   sudo packaging/install-test.sh [one] [several] [trusted] [image]        default: all
# `several` also runs docs/jobs.md, if JOBS_PYTHON is a conda environment with torch, transformers, pillow and boto3,
# and MODEL is a folder with all-MiniLM-L6-v2. It runs the recipes of docs/operate/clients.md that match the pattern CLIENTS.
# Each machine is a container with its own systemd, on a network that has no way out.
# Needs debootstrap, systemd-container, iproute2, minio and /dev/fuse; `image` needs buildah. CLEAN_ROOT=DIR is where the Debian root is kept.
set -euo pipefail
self=$(readlink -f "$0")
cd "${self%/*/*}"
readonly RELEASE=$PWD/target/release ROOT=${CLEAN_ROOT:-/var/cache/blockring-install-test} DEADLINE_SECONDS=600
readonly MACHINES=(s3.example single desk gpu-0{1..4} lan-0{1,2})
readonly INIT='cachectl init --bucket s3://acme-models --endpoint http://s3.example:9000 --path-style --disks /nvme'
readonly STORE=http://s3.example:9000 SECRET=the-secret-of-the-bucket
readonly PUT="curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u acme:$SECRET -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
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

# on [USER@]MACHINE COMMANDS: the default user may use sudo, and the user alice may not.
on() {
  local user=engineer
  [[ $1 != *@* ]] || user=${1%@*}
  timeout $DEADLINE_SECONDS nsenter -a -t "${init[${1#*@}]}" setpriv --reuid="$user" --regid="$user" --init-groups --reset-env \
    bash -euo pipefail -c "cd; $2" </dev/null
}

# check MACHINE CLAIM COMMANDS
check() { if on "$1" "$3"; then say "ok: $1: $2"; else fail "$1: $2"; fi; }

# block LABEL PAGE
block() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`/!p}" "$2" | grep '' || fail "$2 has no block '$1'"; }

# follow MACHINE BLOCK [PAGE]
follow() {
  local commands page=${3:-docs/install.md}
  commands=$(block "sh $2" "$page")
  check "$1" "block '$2' of $page" "set -x; $commands"
}

# run_job MACHINE BLOCK...: runs Python blocks of docs/jobs.md as one program.
run_job() {
  local program
  program=$(for label in "${@:2}"; do block "python $label" docs/jobs.md || exit; done)
  check "$1" "Python blocks '${*:2}' of docs/jobs.md" "echo ${program@Q} >job.py; PYTHONPATH=/opt/blockring/python/src /opt/python/bin/python job.py"
}

# Writes what the page expects of every machine: a user, ssh, names, a disk, the release and the bucket's key.
prepare_site() {
  local site=$work/site home=$work/site/home/engineer
  mkdir -p "$home/.ssh" "$site"/{nvme,etc/sudoers.d}
  cp -p "$ROOT"/etc/{passwd,group,shadow} "$site/etc/"
  useradd --prefix "$site" -M -U -u 1000 -p '*' -s /bin/bash engineer
  useradd --prefix "$site" -M -U -u 1001 -p '*' -s /bin/bash alice
  install -d -o 1001 -g 1001 "$site/home/alice"
  echo 'engineer ALL=(ALL) NOPASSWD: ALL' >"$site/etc/sudoers.d/engineer"
  : >"$site/etc/machine-id"
  echo '127.0.0.1 localhost' >"$site/etc/hosts"
  for i in "${!MACHINES[@]}"; do echo "192.0.2.$((i + 1)) ${MACHINES[i]}"; done >>"$site/etc/hosts"
  # The machines share the root's host key, which also serves as the user's key.
  cp -p "$ROOT/etc/ssh/ssh_host_ed25519_key" "$home/.ssh/id_ed25519"
  cp "$ROOT/etc/ssh/ssh_host_ed25519_key.pub" "$home/.ssh/authorized_keys"
  sed 's/^/* /' "$home/.ssh/authorized_keys" >"$home/.ssh/known_hosts"
  cp "$RELEASE"/* "$home/"
  (umask 077 && printf 'acme\n%s\n' $SECRET >"$home/bucket.key")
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
      ${JOBS_PYTHON:+"--bind-ro=$JOBS_PYTHON:/opt/python"} \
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

start_bucket() {
  boot s3.example
  follow s3.example tarball
  check s3.example "the tarball's unit starts" '
    cachectl init --bucket file:///usr/share/doc; sudo sh blockring-config/servers/localhost/install.sh; cmp /{mnt/models,usr/share/doc}/bash/copyright
    sudo systemctl stop blockring-mount@models blockring'
  install "$(command -v minio)" "$work/s3.example/nvme/minio"
  on s3.example 'sudo systemd-run -E MINIO_ROOT_USER=acme -E MINIO_ROOT_PASSWORD=$(tail -n 1 bucket.key) -E HOME=/root /nvme/minio server /nvme/buckets'
  await on s3.example "$PUT -X PUT $STORE/acme-models"
  on s3.example "$PUT -X PUT $STORE/acme-{checkpoints,data}; $PUT -T unet.bin $STORE/acme-models/sd/; $PUT -T unet.bin $STORE/acme-data/"
}

# check_hit MACHINE S3-URL
check_hit() {
  check "$1" "$2 refuses a stranger, and gives the key of s3.env the right bytes from the cache" "
    . /etc/blockring/jobs/s3.env
    get() { curl -sS -D headers -o body $2/models/sd/unet.bin \"\$@\"; }
    get; grep -q '^HTTP/1.1 403' headers
    get --aws-sigv4 aws:amz:us-east-1:s3 -u \$AWS_ACCESS_KEY_ID:\$AWS_SECRET_ACCESS_KEY -H x-amz-content-sha256:UNSIGNED-PAYLOAD
    cmp body /mnt/models/sd/unet.bin; grep -iE '^x-cache: (ssd|memory|peer)' headers"
}

# check_user MACHINE
check_user() {
  check "alice@$1" "reads, warms up and saves, but is no operator" "
    cachectl status; cachectl warmup s3://acme-models/sd --wait; cachectl stat /mnt/models/sd
    cp /mnt/models/sd/unet.bin /mnt/checkpoints/$1; cachectl cat /checkpoints/$1 | cmp - /mnt/models/sd/unet.bin
    touch /mnt/models/x && exit 1; cachectl purge --yes /models/sd/unet.bin && exit 1; [ \$? = 77 ]; [ ! -r /etc/blockring/cachectl.env ]"
  check "$1" "the bucket has what was saved, and root needs no options" "
    $PUT $STORE/acme-checkpoints/$1 | cmp - unet.bin; sudo cachectl purge --yes /checkpoints/$1
    mkdir own; sudo cachectl mount /models own; sudo cmp unet.bin own/sd/unet.bin; sudo cachectl umount own"
}

check_profile() {
  follow alice@gpu-02 profile docs/jobs.md
  on alice@gpu-02 'printf "[default]\nregion = own\n" >>~/.aws/config'
  follow alice@gpu-02 profile docs/jobs.md
  check alice@gpu-02 "has the profile once, and keeps her own" '
    [ $(grep -c "profile blockring" ~/.aws/config) = 1 ]; [ $(grep -c endpoint_url ~/.aws/config) = 1 ]; grep -q "region = own" ~/.aws/config'
}

check_jobs() {
  [ -n "${JOBS_PYTHON-}" ] && [ -n "${MODEL-}" ] || { say "skipped: docs/jobs.md, because JOBS_PYTHON or MODEL is not set" && return; }
  cp -rL "$MODEL" "$work/s3.example/nvme/minilm"
  on s3.example "mkdir -p train/{0..9}
    /opt/python/bin/python -c 'import PIL.Image as I; [I.effect_noise((160, 160), 64).convert(\"RGB\").save(f\"train/{i % 10}/{i}.jpg\") for i in range(1000)]'
    { find train -type f -printf 'upload-file=%p\nurl=$STORE/acme-models/%p\n'
      find /nvme/minilm -type f -printf 'upload-file=%p\nurl=$STORE/acme-models/minilm/%P\n'; } | $PUT -K -"
  follow alice@gpu-01 warm docs/jobs.md
  run_job alice@gpu-01 warm model save
  run_job alice@gpu-02 epochs
  run_job alice@gpu-02 profile
  check alice@gpu-02 "the profile's presigned URL works without a key" '
    url=$(/opt/python/bin/python -c "if 1:
      import boto3
      cache = boto3.Session(profile_name=\"blockring\").client(\"s3\")
      print(cache.generate_presigned_url(\"get_object\", dict(Bucket=\"models\", Key=\"minilm/config.json\")))")
    curl -fsS --cacert /etc/blockring/ca.pem "$url" | cmp - /mnt/models/minilm/config.json'
  check alice@gpu-03 "another server has the checkpoint, and it is the model" '
    cachectl stat /mnt/checkpoints/run-7/step-9000.pt | grep "100"; /opt/python/bin/python -c "if 1:
      import torch, transformers
      saved, model = torch.load(\"/mnt/checkpoints/run-7/step-9000.pt\"), transformers.AutoModel.from_pretrained(\"/mnt/models/minilm\")
      assert all(saved[name].equal(weights) for name, weights in model.state_dict().items())"'
}

# The clients are programs of this machine. They get a server's network, and only those of its files that alice can read.
check_clients() {
  [ -n "${CLIENTS-}" ] || { say "skipped: docs/operate/clients.md, because CLIENTS is not set" && return; }
  mkdir -p "$work/readable/blockring"
  on alice@gpu-03 'cd /etc/blockring; tar -c ca.pem jobs' | tar -xC "$work/readable/blockring"
  ip netns exec gpu-03 sh -ec 'mount -t overlay overlay -o "lowerdir=$0:/etc" /etc; exec "$@"' "$work/readable" \
    cache-node/src/test/clients/recipes "$CLIENTS" --installed http://192.0.2.1:9000 acme $SECRET || fail "a client's recipe"
}

# The page's three steps each call four servers. One run breaks off in the middle of each step.
check_rotation() {
  local commands
  commands=$(block "sh key" docs/operate/security.md)
  on desk "cp blockring-config/saver.token old.token; echo ${commands@Q} >rotate"
  for calls in 2 6 10; do
    check desk "a key's rotation stops after $calls calls of ssh" "
      ssh() { echo >>~/calls; [ \$(wc -l <~/calls) -le $calls ] && command ssh \"\$@\"; }
      : >calls; cd blockring-config; ! . ../rotate"
    for name in gpu-0{1,4}; do check "alice@$name" "can still ask her node" 'cachectl nodes >/dev/null'; done
  done
  check desk "after one more run, each node takes only the new key" '
    cd blockring-config; . ../rotate
    status() { curl -sS -o /dev/null -w "%{http_code}" --cacert ca.pem --oauth2-bearer $(cat $2) https://$1:7073/api/v1/status; }
    for name in gpu-0{1..4}; do [ "$(status $name saver.token) $(status $name ../old.token)" = "200 401" ]; done'
  on gpu-04 'sudo truncate -s 0 /etc/blockring/bucket.key'
  check desk "the bucket's key reaches the last server" "
    cd blockring-config; $(block "sh bucket" docs/operate/security.md)
    ssh gpu-04 sudo cat /etc/blockring/bucket.key | cmp - ../bucket.key"
}

check_death() {
  local proxy
  proxy=$(block haproxy docs/operate/upgrade.md)
  on gpu-01 "echo ${proxy@Q} | sudo tee /etc/haproxy/haproxy.cfg >/dev/null; sudo systemctl restart haproxy
    sudo systemctl kill -s KILL blockring; sudo systemctl stop blockring"
  check_hit alice@gpu-01 http://127.0.0.1:7080
  check alice@gpu-01 "cachectl and the mounts go on without their node" 'cachectl nodes; echo saved >/mnt/checkpoints/late'
  on gpu-01 'sudo systemctl start blockring'
}

test_one() {
  boot single
  follow single deb
  check single "init refuses a wrong key and writes nothing" "
    (umask 077; sed 's/secret/guess/' bucket.key >wrong.key)
    $INIT --bucket-key wrong.key && exit 1; [ \$? = 69 ]; [ ! -e blockring-config ]"
  follow single one
  check_hit alice@single http://127.0.0.1:7070
  check_user single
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
  check single "a mount of /etc/fstab works" '
    sudo mkdir /mnt/sd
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
  check single "root's token does not go to a user who listens while the node is down" '
    sudo systemctl stop blockring; sudo systemd-run -u thief --uid alice systemd-socket-activate -l 127.0.0.1:7073 -a --inetd sh -c "cat >/tmp/stolen"
    until grep -q :1BA1.0*:0000.0A /proc/net/tcp; do sleep 1; done
    sudo cachectl status && exit 1; [ ! -s /tmp/stolen ]; sudo systemctl stop thief; sudo systemctl start blockring'
  check single "the folder of another node is refused, and changes nothing" "
    $INIT --bucket-key bucket.key --members single --dir second >/dev/null
    sudo sh second/servers/single/install.sh && exit 1; [ \$? = 65 ]; [ ! -e /etc/blockring/ca.pem ]; cachectl status"
  follow single group
  check alice@single "is not in the group" 'ls /mnt/models && exit 1; ls /mnt/checkpoints && exit 1; cachectl status && exit 1; [ $? = 77 ]'
  check single "a member of the group saves" 'sudo setpriv --reuid=alice --regid=2000 --clear-groups cp /mnt/models/sd/unet.bin /mnt/checkpoints/'
  follow single purge
  check single "no file, mount or process is left" '
    [ -z "$(sudo find / -xdev -path /home -prune -o -regex ".*\(blockring\|cachectl\).*" -print)$(findmnt -t fuse.blockring)" ]
    ! grep -qsx java /proc/*/comm'
  follow single deb
  check single "the purged machine joins as another node" '
    sudo sh second/servers/single/install.sh; cmp unet.bin /mnt/models/sd/unet.bin'
  power_off single
}

test_several() {
  for name in desk gpu-0{1..4}; do boot "$name"; done
  follow desk deb
  follow desk several
  await on desk 'cachectl status | grep "4 of 4 alive"'
  check gpu-04 "the mount has the right bytes" 'cmp unet.bin /mnt/models/sd/unet.bin'
  check_hit alice@gpu-01 https://gpu-03:7070
  check_user gpu-01
  follow desk bucket
  check gpu-04 "the second bucket is mounted" 'cmp unet.bin /mnt/data/unet.bin'
  check_profile
  check_jobs
  check_clients
  check_rotation
  check_death
  check desk "metrics.token gets metrics" '
    curl -fsS --cacert blockring-config/ca.pem --oauth2-bearer $(cat blockring-config/metrics.token) https://gpu-02:7073/metrics | grep -c ^blockring_'
  on gpu-04 'ln -s blockring_*_$(dpkg --print-architecture).deb blockring.deb'
  follow gpu-04 upgrade docs/operate/upgrade.md
  await on gpu-04 'sudo journalctl -u blockring-mount@models | grep took.over'
  check gpu-04 "MOUNT_OPTIONS keeps other users out" '
    echo MOUNT_OPTIONS= | sudo tee /etc/blockring/mount-models.env
    sudo systemctl restart blockring-mount@models; [ ! -r /mnt/models/sd/unet.bin ]'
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
  check lan-01 "the mount has the right bytes" 'cmp unet.bin /mnt/models/sd/unet.bin'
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
  # Buildah may allow only 1,024 open files, which no container engine does.
  made=$("${buildah[@]}" from --pull-never --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)" blockring)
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
  hash debootstrap systemd-nspawn ip minio
  [[ $* != *image* ]] || hash buildah
  [ -f "$ROOT/etc/ssh/ssh_host_ed25519_key" ] ||
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,curl,openssh-server,openssh-client,sudo,ca-certificates,haproxy bookworm "$ROOT"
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
