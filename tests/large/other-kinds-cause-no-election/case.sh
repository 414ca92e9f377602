# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# 20 MiB of definitions, 50 MiB of custom resources and 5,000 Pods cause no election on slow servers.
export PYTHONDONTWRITEBYTECODE=1
first=$(leader)
fill() { python3 "$TOP/tests/large/fill.py" "$(address "$first")" "$@"; }
slowly() {  # slowly KUBECTL_ARGUMENTS...
  "$KUBECTL" --server "https://$(address "$first"):6443" -n "$NS" "$@" > /dev/null
  equal "term after kubectl $*" "$(newest_term)" "$term"
}

fill definitions 0 40
fill customs 0 100
fill pods 0 5000
trap 'for n in $SERVERS; do unthrottle "$n"; done' EXIT
for n in $SERVERS; do throttle "$n"; done
term=$(newest_term)
fill definitions 40 41
slowly get s0 -l matches=nothing
slowly create quota q --hard=count/s0.example.com=9999,pods=9999
slowly wait quota/q --for='jsonpath={.status.used.count/s0\.example\.com}=100' --timeout=600s
slowly run counted --image=none --overrides='{"spec":{"nodeSelector":{"no":"node"}}}'
slowly create poddisruptionbudget many --selector=app=many --min-available=1
slowly wait poddisruptionbudget/many --for='jsonpath={.status.observedGeneration}=1' --timeout=600s
slowly get pods
on "$first" leader transfer
sleep 30
equal "term after a new leader has started" "$(newest_term)" $((term + 1))
for n in $SERVERS; do unthrottle "$n"; done
ks 1 delete namespace "$NS" --timeout=600s
ks 1 delete customresourcedefinitions --all
