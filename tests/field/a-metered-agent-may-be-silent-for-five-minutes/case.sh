# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
own_hosts 6
start_agent 6 --join "$(address 1)" --token "$(new_token agent)" --metered
state() { ks 1 get node h6 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'; }
eventually_equal 20 True state
eventually 10 ks 1 -n kube-node-lease get lease h6
crash 6
sleep 150
equal "after 150 s" "$(state)" True
sleep 140
eventually_equal 60 Unknown state
ks 1 delete node h6 > /dev/null
