# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers, of which one has no Node and is down at first, and an agent that is offline.
SERVERS="6 7 8"
own_hosts 6 7 8 9
. "$TOP/tests/updates/devices.sh"
new_device 6 server
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
new_device 7 server --join "$(address 6)" --token "$(token_on 6 create --role server)"
new_device 8 server --join "$(address 6)" --token "$(token_on 6 create --role server)" --disable-agent
new_device 9 agent --join "$(address 6)" --token "$(token_on 6 create --role agent)"
eventually 20 nodes_ready 6 3
eventually_equal 20 3 voters_by 6
make_bundle 2 20M
crash 8
crash 9

export KUBECONFIG=$WORK/h7/kubeconfig
apply_plan 2 'concurrency: 10, canary: {matchLabels: {kubernetes.io/hostname: h6}}'
await_plan 'Progressing 0/3 h6: Installed: .*server "h8" is down'
edit_plan 'paused: true'
eventually 20 is_not_activated 6
await_plan Paused
equal "hosts that reboot" "$(rebooting)" ""

power_on 8 --disable-agent
edit_plan 'paused: false'
expect_reboot 6
await_plan "h6: Verifying: the firmware has not marked"
is_not_activated 7
mark_good 6
expect_update 7
await_plan "Waiting 2/3 h9: Offline"

power_on 9
expect_update 9
await_plan "Complete 3/3 servers with disable-agent"
equal "the versions" "$(version_of 6 7 8 9)" "2 2 1 2"
equal "the site's downloads" "$(take_downloads)" 0
stop_serving_bundles
