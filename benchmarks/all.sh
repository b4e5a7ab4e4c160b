#!/usr/bin/env bash
# The one run from which README and docs/design/goals.md have their figures. It takes 90 to 170 minutes on a quiet machine.
#   RELEASE=/opt/blockring DLIO_VENV=/opt/dlio HUB_CLIENTS_VENV=/opt/clients benchmarks/all.sh | tee benchmarks/results/VERSION.txt
#   benchmarks/chart.py <benchmarks/results/VERSION.txt >docs/images/measured.svg
# Each script says what it needs. One that fails does not stop the others, and makes the status 1.
status=0
part() {
  echo "== benchmarks/$*"
  "$(dirname "$0")/$1" "${@:2}" 2>&1 || { echo "== failed with status $?"; status=1; }
  export SKIP_BUILD=1
}

"${RELEASE:?must be the folder of an unpacked release}/bin/cachectl" --version || exit
for workload in small large readers checkpoints; do part dlio.sh $workload; done
for row in aistore tls local small cold fill cold-small window save save-tls save-small bench busy flight stop ssd start; do
  part as-installed.sh $row
done
part hub.sh
part data-set.sh small mount
part data-set.sh folders s3
part start.sh "$RELEASE/bin/cachectl"
part elastic.sh restart
exit $status
