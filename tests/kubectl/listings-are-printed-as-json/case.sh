# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
# Python's parser reads `-o json` of every listing command.
export CORACLE_DATA_DIR=$WORK/data CORACLE_RUN_DIR=$WORK/run CORACLE_KUBECONFIG=$KUBECONFIG
# More Pods than one page of the list holds. No node matches them.
for n in $(seq 60); do
  echo "{\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": {\"name\": \"waits-$n\"},
    \"spec\": {\"schedulerName\": \"none\", \"containers\": [{\"name\": \"c\", \"image\": \"none\"}],
      \"initContainers\": [{\"name\": \"sidecar\", \"image\": \"none\", \"restartPolicy\": \"Always\"}]}}"
done | kn create -f - > /dev/null
python3 listings.py "$CORACLE" "$WORK" "$NS"

refuses 'output: invalid value "yaml": expected text|json' "$CORACLE" member list -o yaml
refuses 'flag --output (-o) needs a value' "$CORACLE" member list -o
refuses 'flag --output (-o) is not supported by this command' "$CORACLE" kubeconfig -o json
refuses 'is not supported by `coracle token create' "$CORACLE" token create -o json
refuses 'is not supported by `coracle backup FILE' "$CORACLE" backup "$WORK/never.backup" -o json
[ ! -e "$WORK/never.backup" ] || fail "the refused command wrote a backup"
equal "-o text" "$("$CORACLE" member list -o text)" "$("$CORACLE" member list)"
