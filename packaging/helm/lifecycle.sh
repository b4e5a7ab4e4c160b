#!/bin/bash
# Starts and stops the chart's nodes and mounts (ADR 0042).
#   lifecycle.sh serve | mount DIRECTORY OPTION… | stop
# The pod sets SERVER and ZONE_LABEL. A node's pod also sets STATE_DIR, SELECTOR, DRAIN_TAINTS and DRAIN_SECONDS.
# A mount's pod also sets HOST_GROUP.
set -euo pipefail

# Exists after this script has drained the node. Only then does the next start end the drain.
readonly DRAINED=${STATE_DIR-}/drained-by-pod

# An id has no dot and at most 63 characters.
node_id() {
  local id=${SERVER//./-}
  ((${#id} <= 63)) || id=${id:0:54}-$(sha256sum <<<"$SERVER" | cut -c 1-8)
  echo "$id"
}

# TMPDIR lasts as long as the pod, so a container restarts without the API server.
zone() {
  local saved=${TMPDIR:-/tmp}/server
  [ -s "$saved" ] || cachectl kubernetes-node "$SERVER" >"$saved" || return
  sed -n "s|^label $ZONE_LABEL=||p" "$saved"
}

# Prints why the server leaves. Fails when the server stays, or when the API server does not answer.
reason_to_leave() {
  local facts taint label
  for _ in 1 2 3; do
    facts=$(cachectl kubernetes-node "$SERVER") && break
    # The status 66 says that the server's Node object is gone already.
    (($? != 66)) || { facts=deleted && break; }
    sleep 2
  done
  [ -n "$facts" ] || return
  grep -x deleted <<<"$facts" && return
  for taint in $DRAIN_TAINTS; do
    grep -xF "taint $taint" <<<"$facts" && return
  done
  for label in $SELECTOR; do
    grep -qxF "label $label" <<<"$facts" || { echo "no label $label" && return; }
  done
  return 1
}

drain_if_leaving() {
  local reason
  if ! reason=$(reason_to_leave); then
    echo "$SERVER is not known to leave, so its node keeps its blocks"
    return
  fi
  echo "$SERVER leaves ($reason), so its node hands its blocks over"
  touch "$DRAINED"
  # The pod ends in any case, so pins without room must not hold up the other blocks.
  for _ in 1 2 3; do
    cachectl node drain "$(node_id)" --force --wait --timeout "$((DRAIN_SECONDS - SECONDS))s" && return
    # From 69 on, the status is a failed call and not the drain's result.
    (($? >= 69)) || return
  done
  return 1
}

undrain() {
  until sleep 5 && cachectl node undrain "$(node_id)"; do :; done
  rm "$DRAINED"
}

case $1 in
  serve)
    zone=$(zone)
    if [ -e "$DRAINED" ]; then undrain & fi
    exec cachectl serve /etc/chart/node.yaml --node.id="$(node_id)" --node.zone="$zone"
    ;;
  mount)
    # The supervisor will have this id. The readiness probe reads it.
    echo $$ >"${TMPDIR:-/tmp}/pid"
    zone=$(zone)
    # Pods of any user read through bind mounts. On the server, the parent keeps other users out.
    # The group 0 gets nothing: some system accounts have it, and so do most containers that do not run as root.
    (umask 077 && mkdir -p "$(dirname "$2")")
    if [ "$HOST_GROUP" = 0 ]; then
      chmod 0700 "$(dirname "$2")"
    else
      chgrp "$HOST_GROUP" "$(dirname "$2")"
      chmod 0750 "$(dirname "$2")"
    fi
    # mkdir fails on a dead mount, which cachectl clears.
    mkdir -p "$2" || true
    exec cachectl mount / "${@:2}" --foreground --allow-other ${zone:+"--zone=$zone"}
    ;;
  stop) drain_if_leaving ;;
esac
