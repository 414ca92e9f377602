# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Clients use three servers while these are killed, paused, cut off, slowed and replaced. Every answer and every watch
# must fit one order of writes. SEED fixes the plan but not the timing; HISTORY_SECONDS is how long it lasts.
for n in $SERVERS; do load_image "$n"; done
IMAGE=$(host 1 "$CORACLE" image ls --data-dir "$WORK/h1/data" | awk 'NR == 1 { print $1 }')
cp -r "$WORK/h1/data/pki" "$WORK/pki"
cp "$KUBECONFIG" "$WORK/kubeconfig"
TOKEN=$(token_on 1 create --role server --uses 1000)
export WORK CORACLE KUBECTL CGROUP_PARENT TOKEN KUBECONFIG=$WORK/kubeconfig IMAGE
# shellcheck disable=SC2046
export -f $(compgen -A function)
python3 "$TOP/tests/endurance/servers-keep-one-history/history.py" --pki "$WORK/pki" --seed "${SEED:-1}" --seconds "${HISTORY_SECONDS:-60}"
