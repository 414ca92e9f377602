# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The gates of a firmware update: `coracle node prepare-reboot` lets one server go, and `coracle health` says when it is back.
SERVERS="6 7 8"
own_hosts 6 7 8 9
ask() { host "$1" "$CORACLE" "${@:2}" --run-dir /run/coracle; }
new_boot() {  # new_boot N: power on, with another boot ID
  boot "$1"
  cat /proc/sys/kernel/random/uuid > "$WORK/h$1/boot_id"
  host "$1" mount --bind "$WORK/h$1/boot_id" /proc/sys/kernel/random/boot_id
}
refuses "" ask 6 health
refuses "needs --wait" ask 6 health --timeout 1s
refuses "" ask 6 health --wait --timeout 1s
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
ask 6 health --wait
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
start_agent 9 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
for n in 7 8 9; do equal "health of h$n" "$(ask "$n" health --wait)" healthy; done
all_vote() { [ "$(on 6 member list | grep -c voter)" = 3 ]; }
eventually 20 all_vote

# All ask at once; one may go.
asking=()
for n in $SERVERS; do
  ask "$n" node prepare-reboot > "$WORK/h$n/answer" 2>&1 &
  asking+=($!)
done
wait "${asking[@]}" || true
equal "servers that may reboot" "$(cat "$WORK"/h[678]/answer | grep -c 'may reboot now')" 1
first=$(grep -l 'may reboot now' "$WORK"/h[678]/answer | sed 's#.*/h\(.\)/answer#\1#')
second=$(one_other_than "$first")
ask "$first" node prepare-reboot
contains "an agent" "$(ask 9 node prepare-reboot)" "may reboot"

# A restart of the daemon is no reboot.
stop_daemon "$first"
start_server "$first"
ask "$first" health --wait
eventually 20 ask "$second" health
refuses "\"h$first\" is rebooting" ask "$second" node prepare-reboot

stop_daemon "$first"
crash "$first"
refuses "\"h$first\" is down" ask "$second" node prepare-reboot
new_boot "$first"
start_server "$first"
ask "$first" health --wait
equal "boot ID of the Node" "$(ks "$first" get node "h$first" -o 'jsonpath={.status.nodeInfo.bootID}')" "$(cat "$WORK/h$first/boot_id")"
ask "$second" node prepare-reboot --wait

refuses "\"h$second\" is rebooting" ask "$first" node cancel-reboot
ask "$first" node cancel-reboot "h$second"
ask "$first" node prepare-reboot --wait

for n in $(other_than "$first"); do crash "$n"; done
without_quorum() { [[ $(ask "$first" health 2>&1 || true) == *"no quorum"* ]]; }
eventually 20 without_quorum
crash "$first"
disconnected() { [[ $(ask 9 health 2>&1 || true) == *"not connected"* ]]; }
eventually 20 disconnected
