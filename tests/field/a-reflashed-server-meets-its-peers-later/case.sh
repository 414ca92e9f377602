# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first server gets a blank card while the whole site is off, and is switched on first.
own_hosts 6 7 8
token=later1.0123456789abcdef
export KUBECONFIG=$WORK/h7/kubeconfig
voters() { on 7 member list | grep -c ' voter'; }
first() { "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --request-timeout=10s "$@"; }
start_blank_and_alone() {
  for n in 6 7 8; do crash $n; done
  rm -rf "$WORK/h6/data" "$WORK/h6/kubeconfig"
  for n in 6 7 8; do boot $n; done
  start_server 6 --token $token
  eventually 20 first get serviceaccount default
}
start_server 6 --token $token
for n in 7 8; do start_server $n --join "$(address 6)" --token $token; done
eventually_equal 30 3 voters
eventually 10 ks 7 create configmap settings

# It has nothing of its own yet, and gives its cluster up.
start_blank_and_alone
for n in 7 8; do start_server $n; done
eventually 60 first get configmap settings
eventually_equal 30 3 voters

# It has a Pod, keeps it, and names the other cluster.
start_blank_and_alone
first run own --image=coracle.local/none:1
for n in 7 8; do start_server $n; done
warned() { first get events --field-selector reason=SecondCluster -o name | grep .; }
eventually 60 warned
contains "status" "$(on 6 status)" "this server runs a cluster of its own"
first get pod own
