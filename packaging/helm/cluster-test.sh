#!/usr/bin/env bash
# Runs docs/operate/kubernetes.md with the release of target/release, on a real Kubernetes of three servers.
#   sudo packaging/helm/cluster-test.sh [STEP…]        default: all STEPS below; the step `hold` keeps the cluster up
# Everything runs in namespaces and cgroups of its own, on a network that has no way out. dnsmasq stands in for CoreDNS.
# Needs the TOOLS below: conda-forge has kubernetes, kubernetes-helm, etcd and minio-server, and Debian has the rest.
# kube-router, if it is there, enforces the NetworkPolicy. The machine needs cgroup v1.
# CNI_PATH=DIR has the CNI plugins. CLEAN_ROOT=DIR is where the image's Debian root is kept.
set -euo pipefail
self=$(readlink -f "${BASH_SOURCE[0]}")
readonly TREE=${self%/*/*/*} ROOT=${CLEAN_ROOT:-/var/cache/blockring-cluster-test} DEADLINE_SECONDS=600
readonly TOOLS=(etcd kube{adm,ctl,let} kube-{apiserver,controller-manager,scheduler,proxy} helm containerd runc iptables dnsmasq buildah debootstrap jq minio)
readonly STEPS=(install read inline probe rights restarts handover upgrade leave uninstall host_network)
readonly CONTROL=192.0.2.100 IMAGE=registry.example/blockring
VERSION=$(sed -n 's/^appVersion: //p' "$TREE/packaging/helm/Chart.yaml")

say() { echo "== [$SECONDS s] $*"; }
fail() { say "FAILED: $*" >&2 && exit 1; }

# await CLAIM COMMANDS
await() {
  local end=$((SECONDS + DEADLINE_SECONDS))
  until eval "$2" &>last.log; do
    ((SECONDS < end)) || fail "$1: $(cat last.log)"
    sleep 3
  done
  say "ok: $1"
}

# check CLAIM COMMANDS
check() { if eval "$2"; then say "ok: $1"; else fail "$1"; fi; }

# ---- The cluster

# The clean root stands in for the base image, so the test needs no registry.
build_images() {
  local buildah=(buildah --root "$WORK/images" --runroot /run/images --storage-driver overlay) base
  base=$("${buildah[@]}" from scratch)
  "${buildah[@]}" copy -q "$base" "$ROOT" /
  # A dozen JVMs share this machine, so they use only the cheap compiler.
  "${buildah[@]}" config --env PATH=/usr/sbin:/usr/bin --env JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 --cmd 'sleep infinity' "$base"
  "${buildah[@]}" commit -q --rm "$base" registry.example/base:1
  sed -n '/ AS node$/,$p' "$TREE/docker/Dockerfile" >Dockerfile
  "${buildah[@]}" build -q --isolation chroot --format docker --pull-never --from registry.example/base:1 \
    --build-context release="$TREE/target/release" -f "$WORK/Dockerfile" -t "$IMAGE:$VERSION" "$TREE/docker"
  "${buildah[@]}" push -q registry.example/base:1 docker-archive:base.tar:registry.example/base:1
  "${buildah[@]}" push -q "$IMAGE:$VERSION" "docker-archive:image.tar:$IMAGE:$VERSION"
}

start_control_plane() {
  ip link set lo up
  ip link add switch up address 02:00:00:00:00:01 type bridge
  ip address add $CONTROL/24 dev switch
  ip route add default dev switch
  local kubeadm=(--cert-dir "$WORK/pki" --apiserver-advertise-address "$CONTROL" --kubernetes-version "$(kubeadm version -o short)")
  kubeadm init phase certs all "${kubeadm[@]}" >kubeadm.log
  kubeadm init phase kubeconfig super-admin --kubeconfig-dir "$WORK" "${kubeadm[@]}" >>kubeadm.log
  etcd --data-dir /run/etcd &>etcd.log &
  kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $CONTROL --service-cluster-ip-range 10.96.0.0/16 \
    --authorization-mode RBAC --allow-privileged --client-ca-file pki/ca.crt --kubelet-preferred-address-types InternalIP \
    --tls-cert-file pki/apiserver.crt --tls-private-key-file pki/apiserver.key --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file pki/sa.pub --service-account-signing-key-file pki/sa.key &>apiserver.log &
  await "the API server is ready" 'kubectl get --raw /readyz'
  local common=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
  kube-controller-manager "${common[@]}" --root-ca-file pki/ca.crt &>controllers.log &
  kube-scheduler "${common[@]}" &>scheduler.log &
}

# Answers for the chart's two Services, and for the bucket.
serve_names() {
  mkdir names
  echo "$CONTROL s3.example" >names/bucket
  dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts="$WORK/names" &
  k get endpoints --watch -o name | while read -r; do
    k get service/blockring endpoints/blockring-members -o json |
      jq -r '.items[] | "\(.spec.clusterIP // .subsets[]?.addresses[]?.ip) \(.metadata.name).blockring.svc.cluster.local"' >names.new || true
    mv names.new names/chart
    kill -HUP $!
  done
}

# A node's S3 endpoint stands in for the bucket.
start_bucket() {
  mkdir -p bucket/sd
  head -c 64M /dev/urandom >bucket/sd/unet.bin
  (umask 077 && printf 'acme\nthe-secret-of-the-bucket\n' >bucket.key &&
    echo 'keys: {acme: {accessKeyId: acme, secretAccessKey: the-secret-of-the-bucket, token: the-token-of-the-bucket}}' >bucket-keys.yaml)
  cachectl serve --insecure --security.keysFile=bucket-keys.yaml --ports.host=$CONTROL --ports.s3=9000 \
    --node.stateDir="$WORK/bucket-state" --volumes.acme-models.origin.url="file://$WORK/bucket" &>bucket.log &
}

# Prints the folder of this process in each cgroup hierarchy.
own_cgroups() {
  local controllers path
  while IFS=: read -r _ controllers path; do
    path=/sys/fs/cgroup/${controllers#name=}$path
    [ ! -f "$path/cgroup.procs" ] || echo "$path"
  done </proc/self/cgroup
}

start_server() {
  local number=$1 name=gpu-$1 cgroup other
  ip link add "$name" up master switch type veth peer name eth0 netns "$name"
  ip -n "$name" -batch - <<<"address add 192.0.2.$number/24 dev eth0
    link set eth0 up
    link set lo up
    route add default via $CONTROL"
  ip route add "10.244.$number.0/24" via "192.0.2.$number"
  for other in 1 2 3; do ((other == number)) || ip -n "$name" route add "10.244.$other.0/24" via "192.0.2.$other"; done
  for cgroup in $(own_cgroups); do
    mkdir "$cgroup/${WORK##*/}-$name"
    [ ! -f "$cgroup/cpuset.mems" ] || cp "$cgroup"/cpuset.{cpus,mems} "$cgroup/${WORK##*/}-$name/"
    echo 0 >"$cgroup/${WORK##*/}-$name/cgroup.procs"
  done
  ROLE=server exec nsenter --net="/run/netns/$name" unshare --mount --uts --cgroup "$self" "$number"
}

# Gives the server its own cgroups and folders, and keeps the kubelet from changing the kernel's settings.
isolate_server() {
  local controllers folder setting
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  # shellcheck disable=SC2013 # A list of controllers has no spaces, and the empty one of cgroup v2 is left out.
  for controllers in $(cut -d: -f2 /proc/self/cgroup); do
    mount --mkdir -t cgroup -o "${controllers/name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
  done
  for folder in /var/lib /var/log /mnt /srv; do mkdir -p ".$folder" && mount --bind ".$folder" $folder; done
  mount -t tmpfs tmpfs /run
  for setting in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
    cat "$setting" >"${setting##*/}" && mount --bind "${setting##*/}" "$setting"
  done
  mount --make-rshared /
}

run_server() {
  local number=$1
  mkdir -p "gpu-$number/cni" && cd "gpu-$number"
  hostname "gpu-$number.example"
  isolate_server
  cat >cni/pods.conf <<END
{"cniVersion": "0.4.0", "name": "pods", "type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.244.$number.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}
END
  cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example/base:1"
restrict_oom_score_adj = true
cni = {bin_dir = "${CNI_PATH:-/usr/lib/cni}", conf_dir = "$PWD/cni"}
END
  containerd --config containerd.toml &>containerd.log &
  await "containerd has the images" 'ctr -n k8s.io images import ../base.tar && ctr -n k8s.io images import ../image.tar'
  kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0 --oom-score-adj 0 &>proxy.log &
  kubelet --kubeconfig "$KUBECONFIG" --node-ip "192.0.2.$number" --cluster-dns $CONTROL --cluster-domain cluster.local --resolv-conf '' \
    --node-labels "nvidia.com/gpu.present=true,topology.kubernetes.io/zone=zone-$number" --volume-plugin-dir /var/lib/plugins \
    --fail-swap-on=false --oom-score-adj 0 --eviction-hard '' --image-gc-high-threshold 100 --housekeeping-interval 1m &>kubelet.log &
  await "gpu-$number has registered" "kubectl get node gpu-$number.example"
  kube-router --kubeconfig "$KUBECONFIG" --run-router=false --run-service-proxy=false --enable-cni=false &>router.log &
  wait
}

start_cluster() {
  for folder in /run /var/lib; do mount -t tmpfs tmpfs $folder; done
  echo "nameserver $CONTROL" >resolv.conf && mount --bind resolv.conf /etc/resolv.conf
  tar -xzf "$TREE"/target/release/blockring-*-linux-"$(uname -m)".tar.gz
  ln -s "$TREE/packaging" .
  build_images >images.log &
  local images=$!
  start_control_plane
  serve_names &>names.log &
  start_bucket
  wait $images
  for number in 1 2 3; do
    ip netns add gpu-$number
    start_server $number &
  done
  await "three servers are ready" 'kubectl wait --for condition=Ready node/gpu-{1,2,3}.example'
}

# ---- The steps

k() { kubectl -n blockring "$@"; }
pod() { k get pod -o name -l "app.kubernetes.io/component=$1" --field-selector "spec.nodeName=$2"; }
ctl() { k exec "$(pod node gpu-1.example)" -- cachectl "$@"; }
in_reader() { kubectl exec reader -c reader -- bash -euo pipefail -c "$1"; }
readers_server() { kubectl get pod reader -o 'jsonpath={.spec.nodeName}'; }
upgrade() { helm -n blockring upgrade blockring packaging/helm --reset-then-reuse-values "$@" >/dev/null; }
is_model() { [ "$(in_reader "$1 | cksum")" = "$(cksum <bucket/sd/unet.bin)" ]; }
is_whole() { ctl status && ctl nodes -o json | jq -e '[.nodes[] | select(.state == "alive" and .ownedPercent > 0)] | length == 3'; }
has_labels() { kubectl get node -o json -l blockring.io/sd=warm | jq -e ".items | length == $1" >/dev/null; }
bucket_bytes() { curl -fsS --oauth2-bearer the-token-of-the-bucket $CONTROL:7073/metrics | awk '/^blockring_read_bytes_total/ { sum += $2 } END { printf "%d\n", sum }'; }

readonly S3_GET='curl -fsS --max-time 120 --cacert $AWS_CA_BUNDLE --aws-sigv4 aws:amz:us-east-1:s3 -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY \
  -H x-amz-content-sha256:UNSIGNED-PAYLOAD $AWS_ENDPOINT_URL_S3/models/sd/unet.bin'

# follow BLOCK: runs a code block of the guide, with /srv as the SSD.
follow() {
  local commands
  # shellcheck disable=SC2034 # The command that `check` evaluates reads it.
  commands=$(sed -n "/^\`\`\`sh $1\$/,/^\`\`\`\$/{/^\`/!p}" "$TREE/docs/operate/kubernetes.md" | sed 's,/nvme,/srv:2GiB,')
  check "block '$1' of the guide" 'timeout $DEADLINE_SECONDS bash -euo pipefail -c "${commands:?}"'
}

# keep_reading NAME COMMAND: repeats the command in the reader until it fails or prints something else. Descriptor 3 is the open model.
keep_reading() {
  in_reader "exec 3</model/unet.bin; rm -f /tmp/stop; first=\$($2 | cksum); echo started
    for ((reads = 1; ; reads++)); do
      [ ! -e /tmp/stop ] || is_last=1
      [ \"\$($2 | cksum)\" = \"\$first\" ]
      [ -z \"\${is_last-}\" ] || exec echo \$reads right reads
      sleep 0.5
    done" >"$1.reads" &
  readers+=($!)
  await "a program reads: $1" "grep started $1.reads"
}

# stop_reading CLAIM
stop_reading() {
  in_reader 'touch /tmp/stop'
  for reader in "${readers[@]}"; do wait "$reader" || fail "$1"; done
  say "ok: $1 ($(grep -H right -- *.reads | xargs))"
  readers=() && rm -- *.reads
}

# Reads 8 MiB of the open file, past the page cache.
readonly READ_OPEN_FILE='{ perl -e "sysseek STDIN, 0, 0" && dd iflag=nocache count=0 status=none && head -c 8M; } <&3'

step_install() {
  follow install
  await "three nodes form a cluster" is_whole
  await "a node has its server's name and zone" "ctl nodes | grep 'gpu-2-example.*zone-2'"
  upgrade --set gate.labels.sd=/models/sd --set 'gate.options={--max-age=20s}'
}

step_read() {
  follow read
  await "the gate reports" 'kubectl logs reader -c gate | grep /models/sd'
  check "the pod waits for the cold model" 'kubectl get pod reader | grep Init:0/1'
  check "no server has the label" 'has_labels 0'
  follow warm
  check "the volume has the right bytes" "is_model 'cat /model/unet.bin'"
  check "the mount has set the kernel's read-ahead" "in_reader 'grep -qx 4096 /sys/class/bdi/\$(mountpoint -d /model)/read_ahead_kb'"
  check "S3 gives the right bytes" 'is_model "$S3_GET"'
  await "all servers have the label" 'has_labels 3'
}

# start_pod NAME PATH [FIELD]: a pod with an inline volume that asks for write access. Its container runs as root.
start_pod() {
  kubectl apply -f - <<END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: $IMAGE:$VERSION
      command: [sleep, infinity]
      securityContext: {runAsUser: 0}
      env:
        - {name: CACHECTL_ADDRESS, value: "https://blockring.blockring.svc:7073"}
        - {name: CACHECTL_CA_FILE, value: /etc/blockring/ca.pem}
        - {name: CACHECTL_TOKEN, valueFrom: {secretKeyRef: {name: blockring-reader, key: token}}}
      volumeMounts: [{name: ca, mountPath: /etc/blockring}, {name: model, mountPath: /model}]
      ${3-}
  volumes:
    - {name: ca, secret: {secretName: blockring-reader}}
    - {name: model, csi: {driver: csi.blockring.io, volumeAttributes: {path: $2}}}
END
}

step_inline() {
  start_pod inline /models/sd
  await "inline volumes are refused by default" "kubectl events --for pod/inline | grep 'Ephemeral.*not supported'"
  check "Kubernetes refuses to change the CSIDriver" '! upgrade --set csi.inlineVolumes=true'
  kubectl delete csidriver csi.blockring.io
  upgrade --set csi.inlineVolumes=true
  start_pod escape /models/../../..
  await "an inline volume has the right bytes" 'kubectl exec inline -- cat /model/unet.bin | cmp - bucket/sd/unet.bin'
  check "root cannot write to the volume" "kubectl exec inline -- sh -c 'rm /model/unet.bin 2>&1 | grep Read-only'"
  await "a path out of the mount is refused" "kubectl events --for pod/escape | grep 'must be without'"
  check "both pods end" 'kubectl delete pod inline escape --timeout ${DEADLINE_SECONDS}s'
}

step_probe() {
  start_pod probed /models/sd \
    'readinessProbe: {exec: {command: [cachectl, gate, /models/sd, --once, --max-age=5s]}, periodSeconds: 5, timeoutSeconds: 15, failureThreshold: 1}'
  await "the probe passes for the warm model" 'kubectl wait --for condition=Ready pod/probed'
  head -c 1M /dev/urandom >vae.bin && mv vae.bin bucket/sd/
  await "the probe reports a new, cold file" "kubectl events --for pod/probed | grep 'a warm-up has to fetch the rest'"
  await "the pod is unready" 'kubectl wait --for condition=Ready=false pod/probed'
  await "the labels have gone" 'has_labels 0'
  ctl warmup /models/sd --wait
  await "the pod is ready after a warm-up" 'kubectl wait --for condition=Ready pod/probed'
  kubectl delete pod probed
}

as_gate() {
  local token
  token=$(k exec "$(pod gate gpu-1.example)" -- cat /var/run/secrets/kubernetes.io/serviceaccount/token)
  curl -sS --cacert pki/ca.crt -H "authorization: Bearer $token" -H 'content-type: application/merge-patch+json' \
    -X PATCH -d "$2" "https://$CONTROL:6443/api/v1/nodes/$1" | grep "a gate may change only" >/dev/null
}

step_rights() {
  check "a gate cannot label another server" "as_gate gpu-2.example '{\"metadata\": {\"labels\": {\"blockring.io/x\": \"y\"}}}'"
  check "a gate cannot set other labels" "as_gate gpu-1.example '{\"metadata\": {\"labels\": {\"x\": \"y\"}}}'"
  check "a gate cannot cordon" "as_gate gpu-1.example '{\"spec\": {\"unschedulable\": true}}'"
  hash kube-router 2>/dev/null || { say "SKIPPED: without kube-router, nothing enforces the NetworkPolicy" && return; }
  local address
  address=$(k get "$(pod node gpu-1.example)" -o 'jsonpath={.status.podIP}')
  for port in 7070 7073; do check "a stranger reaches port $port" "in_reader ': </dev/tcp/$address/$port'"; done
  for port in 7071 7072; do check "a stranger does not reach port $port" "! in_reader ': </dev/tcp/$address/$port' 2>/dev/null"; done
}

step_restarts() {
  local server
  server=$(readers_server)
  keep_reading file "$READ_OPEN_FILE"
  k delete "$(pod csi "$server")"
  await "the plugin is back" 'k wait --for condition=Ready "$(pod csi "$server")"'
  k exec "$(pod mount "$server")" -- bash -c 'kill -KILL $(grep -lsx "PPid:.$(</tmp/pid)" /proc/[0-9]*/status | cut -d/ -f3)'
  stop_reading "an open file survives the plugin's pod and the mount's daemon"
  k delete "$(pod mount "$server")"
  await "the running pod reads from a new mount pod" "is_model 'cat /model/unet.bin'"
  # This test has its own /proc, so only the processes of that pod match.
  # shellcheck disable=SC2046 # Each process id is a word of its own.
  kill -KILL $(grep -lszx "HOSTNAME=$(basename "$(pod mount "$server")")" /proc/[0-9]*/environ | cut -d/ -f3) || true
  await "the kubelet has restarted the killed mount" 'k logs --previous "$(pod mount "$server")"'
  await "the running pod reads from that mount" "is_model 'cat /model/unet.bin'"
}

# MinIO has the writable volume, because the other bucket takes no writes.
let_pods_write() {
  local config=blockring-config/servers/blockring.blockring.svc
  mkdir -p minio/checkpoints
  MINIO_ROOT_USER=acme MINIO_ROOT_PASSWORD=the-secret-of-the-bucket minio server --address $CONTROL:9001 minio &>minio.log &
  head -c 25 /dev/urandom | base32 >$config/etc/writer.token
  echo "  saver: {role: mount, token: $(<$config/etc/writer.token)}" >>$config/etc/keys.yaml
  k create secret generic blockring --from-file $config/etc --dry-run=client -o yaml | k replace -f -
  helm -n blockring get values blockring -o json | jq '{settings: {volumes: {checkpoints:
    (.settings.volumes.models * {writable: true, origin: {url: "s3://checkpoints", endpoint: "http://s3.example:9001"}})}}}' >writes.json
  upgrade -f writes.json --set mount.writable.enabled=true,mount.resources.requests.cpu=50m
  k rollout status ds/blockring-node --timeout ${DEADLINE_SECONDS}s >/dev/null
}

# A pod beside the reader, with a writable CSI volume, and with the read-only mount as a hostPath.
start_writer() {
  kubectl apply -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: out}
spec:
  accessModes: [ReadWriteMany]
  capacity: {storage: 1Gi}
  csi: {driver: csi.blockring.io, volumeHandle: out, volumeAttributes: {path: /checkpoints, writable: "true"}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: out}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}, storageClassName: "", volumeName: out}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  nodeName: $(readers_server)
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: $IMAGE:$VERSION
      command: [sleep, infinity]
      volumeMounts: [{name: out, mountPath: /out}, {name: model, mountPath: /model}]
  volumes:
    - {name: out, persistentVolumeClaim: {claimName: out}}
    - {name: model, hostPath: {path: /mnt/blockring/files/models/sd}}
END
  await "a pod has a writable volume" 'kubectl wait --for condition=Ready pod/writer'
}

# replace_mounts COMMAND…
replace_mounts() {
  local before
  before=$(k get pod -o name -l app.kubernetes.io/component=mount --field-selector status.phase=Running)
  "$@"
  k rollout status ds/blockring-mount --timeout ${DEADLINE_SECONDS}s >/dev/null
  await "the old mount pods have gone" '[ -z "$(k get --ignore-not-found $before)" ]'
}

# Copies the model with both files open all the time, and slowly until /tmp/stop exists.
readonly SLOW_COPY='open IN, "/model/unet.bin" or die $!; open OUT, ">/out/copy" or die $!; $| = 1; print "started\n";
  while (sysread(IN, $_, 16384) // die $!) { syswrite(OUT, $_) == length or die $!; -e "/tmp/stop" or sleep 1 }
  close OUT or die $!'

step_handover() {
  local copy
  replace_mounts let_pods_write
  start_writer
  keep_reading file "$READ_OPEN_FILE"
  kubectl exec writer -- perl -e "$SLOW_COPY" >copy.log &
  copy=$!
  await "a program writes" 'grep started copy.log'
  upgrade --set 'mount.options={--kernel-read-ahead=1MiB}'
  await "a pod that cannot take over says why" "k logs -l app.kubernetes.io/component=mount -c mount | grep 'under open files'"
  replace_mounts upgrade --set 'mount.options={--timeout=40s}'
  kubectl exec writer -- touch /tmp/stop
  check "open files of a hostPath and of a writable volume survive a new mount pod" "wait $copy"
  check "the bucket has the right bytes" "curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u acme:the-secret-of-the-bucket \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD $CONTROL:9001/checkpoints/copy | cmp - bucket/sd/unet.bin"
  kubectl delete pod writer
  replace_mounts upgrade --set mount.writable.enabled=false
  stop_reading "a CSI volume's open file survives two new mount pods and a refused one"
}

step_upgrade() {
  local before
  before=$(k get pod -o name -l app.kubernetes.io/component=node)
  k logs -f "$(pod node gpu-2.example)" >stopped.log &
  keep_reading file "$READ_OPEN_FILE"
  keep_reading s3 "$S3_GET -r 4000000-5000000"
  upgrade --set settings.cluster.grace=20m
  k rollout status ds/blockring-node --timeout ${DEADLINE_SECONDS}s >/dev/null
  stop_reading "a rolling upgrade costs no read"
  check "all pods are new" '[ -z "$(k get --ignore-not-found $before)" ]'
  check "the node has not drained" "grep 'keeps its blocks' stopped.log"
  await "the cluster is whole" is_whole
  k delete pod -l app.kubernetes.io/component=node
  await "the cluster is whole after all addresses have changed at once" is_whole
  await "the model is still warm" 'ctl gate /models/sd --once'
  check "the mount has found the new addresses" "is_model 'dd if=/model/unet.bin iflag=nocache count=0 status=none; cat /model/unet.bin'"
}

step_leave() {
  local before
  kubectl delete pod reader --grace-period 1
  # shellcheck disable=SC2034 # The command that `check` evaluates reads it.
  before=$(bucket_bytes)
  k logs -f "$(pod node gpu-3.example)" >left.log &
  follow leave
  check "the node has handed its blocks over" "grep 'safe to stop:' left.log"
  await "the model is warm on two servers" 'ctl gate /models/sd --once'
  check "the bucket has sent nothing" '((before > 0 && $(bucket_bytes) == before))'
  kubectl taint node gpu-3.example blockring.io/leaving-
  await "the server is back, and its drain has ended" is_whole
}

step_uninstall() {
  kubectl delete pod reader --grace-period 1 --ignore-not-found
  await "all servers have the label" 'has_labels 3'
  follow uninstall
  await "no pod is left" '[ -z "$(k get pod -o name)" ]'
  check "no mount is left" '! grep -qs fuse.blockring /proc/[0-9]*/mounts'
  check "no server has the label" 'has_labels 0'
  follow rights
}

step_host_network() {
  local config=trusted/servers/blockring.blockring.svc
  cachectl init --kubernetes blockring --trusted-network --dir trusted --disks /srv:2GiB --no-check \
    --bucket s3://acme-models --endpoint http://s3.example:9000 --path-style --bucket-key bucket.key >/dev/null
  k create secret generic trusted --from-file $config/etc
  helm -n blockring install blockring packaging/helm -f $config/values.yaml --set image.repository=$IMAGE,secretName=trusted \
    --set hostNetwork=true,networkPolicy.enabled=false,mount.enabled=true,mount.fileCache.path=/srv,mount.fileCache.size=1GiB >/dev/null
  await "nodes with tokens form a cluster on the servers' network" is_whole
  await "their mount has the right bytes" 'k exec ds/blockring-mount -- cat /mnt/blockring/files/models/sd/unet.bin | cmp - bucket/sd/unet.bin'
}

step_hold() { say "holding; enter with: nsenter -a -t PID, where PID is that of kube-apiserver" && sleep infinity; }

# ---- Start

clean_up() {
  for cgroup in $(own_cgroups); do
    find "$cgroup" -depth -type d -path "*/${WORK##*/}-gpu-*" -delete
  done
}

case ${ROLE:-outside} in
  outside)
    ((EUID == 0)) || fail "this test needs root"
    [ -d /sys/fs/cgroup/memory ] || fail "this test needs cgroup v1: boot with systemd.unified_cgroup_hierarchy=0"
    [ -f "$TREE/target/release/SHA256SUMS" ] || fail "there is no release: run packaging/release.sh $(uname -m)"
    (($#)) || set -- "${STEPS[@]}"
    for step; do declare -F "step_$step" >/dev/null || fail "'$step' is none of: ${STEPS[*]} hold"; done
    hash "${TOOLS[@]}"
    [ -x "$ROOT/usr/bin/curl" ] || debootstrap --variant=minbase --include=curl bookworm "$ROOT"
    WORK=$(mktemp -d /var/tmp/blockring-XXXXXX)
    say "the logs are in $WORK, which stays after a failure"
    trap clean_up EXIT
    env -i -C "$WORK" ROLE=cluster WORK="$WORK" HOME="$WORK" PATH="$WORK/blockring/bin:$PATH" KUBECONFIG="$WORK/super-admin.conf" \
      CLEAN_ROOT="$ROOT" CNI_PATH="${CNI_PATH-}" unshare --net --pid --mount-proc --kill-child "$self" "$@"
    rm -rf "$WORK"
    ;;
  cluster)
    start_cluster
    for step; do "step_$step"; done
    say "all steps have passed"
    ;;
  server) run_server "$1" ;;
esac
