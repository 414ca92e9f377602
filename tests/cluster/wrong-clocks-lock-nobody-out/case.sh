# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A cluster of its own, in which every daemon has its own clock. Valid credentials keep working and expired ones stay
# refused when a clock is years off or in 1970, and `coracle status` names the clock.
YEAR=$((365 * 86400))
make_clock
own_hosts 6 7 8 9
for n in 6 7 8 9; do jump "$n" 0; done
reboot() {  # reboot N SHIFT server|agent
  crash "$1"; boot "$1"; jump "$1" "$2"
  shifted "start_$3" "$1"
}
shifted_on() { shifted on "$@"; }
clock_line() { { shifted_on "$1" status 2> /dev/null || true; } | sed -n "s/^$2: //p"; }
names() { [[ $(clock_line "$1" "clock problem") = *"$2"* ]]; }
is_on_time() { local time; time=$(date -d "$(clock_line "$1" "cluster time")" +%s); [ $((time - $(date +%s))) -lt 60 ] && [ $(($(date +%s) - time)) -lt 600 ]; }
with_token() {  # with_token N TOKEN
  "$KUBECTL" --kubeconfig /dev/null --server "https://$(url_host "$1"):6443" --certificate-authority "$WORK/first-ca.crt" \
    --token "$2" get --raw /api
}
is_locked_out() { ! ks "$1" --kubeconfig "$WORK/expired" get --raw /api && is_ready "$1"; }
agent_writes() { ks "$1" -n kube-node-lease delete lease h9 --ignore-not-found > /dev/null; eventually 20 ks "$1" -n kube-node-lease get lease h9; }

# The founder's first start is fifteen years ahead. What is issued then works once the clock is right.
jump 6 $((15 * YEAR))
shifted start_server 6
eventually 10 token_on 6 list
cp "$WORK/h6/kubeconfig" "$WORK/laptop"
cp "$WORK/h6/data/pki/ca.crt" "$WORK/first-ca.crt"
export KUBECONFIG=$WORK/laptop
join_token=$(token_on 6 create --role server --ttl 2h)
shifted start_agent 9 --join "$(address 6)" --token "$join_token"
eventually 20 grep -q 'node started' "$WORK/h9/log"
eventually 10 names 9 'date -u -s @'
reboot 6 0 server
eventually 20 is_ready 6
ends_today() { [ "$(date -d "$(token_on 6 list | awk 'NR == 2 {print $4}')" +%s)" -lt $(($(date +%s) + 86400)) ]; }
eventually 10 ends_today
eventually 20 grep -q 'certificate renewed' "$WORK/h9/log"  # the agent's began in fifteen years

# Two years ahead while it runs, and corrected while it is off.
jump 6 $((2 * YEAR))
eventually 10 names 6 'the clock jumped from'
reboot 6 0 server
eventually 20 is_ready 6
equal problem "$(clock_line 6 "clock problem")" ""

# Two more servers, of which one is years ahead and is outvoted.
jump 8 $((2 * YEAR))
for n in 7 8; do shifted start_server "$n" --join "$(address 6)" --token "$join_token"; done
for n in 7 8; do eventually 20 is_ready "$n"; done
is_on_time 8
names 8 'date -u -s @'
agent_writes 8
token=$(ks 8 create token default --duration 10m)
shifted_on 8 kubeconfig --user brief --ttl 1s > "$WORK/expired"
for n in 6 7 8; do
  with_token "$n" "$token"
  eventually 10 is_locked_out "$n"
done

# After a power cut all boot in 1970, and the agent fifty years ahead.
for n in 6 7 8 9; do crash "$n"; done
for n in 6 7 8; do reboot "$n" $((n * 300 - $(date +%s))) server; done
reboot 9 $((50 * YEAR)) agent
for n in 6 7 8; do eventually 20 is_ready "$n"; done
names 6 'is not set'
new_token=$(ks 6 create token default --duration 10m)
for n in 6 7 8; do
  is_on_time "$n"
  with_token "$n" "$token"
  with_token "$n" "$new_token"
  is_locked_out "$n"
done
agent_writes 7

# A join token that is created before the servers learn the date is still good afterwards. Older ones are not.
early_token=$(token_on 6 create --ttl 1h)
for n in 7 8; do jump "$n" $((10 * 86400)); done
state_of() { token_on 6 list | awk -v id="$(cut -d. -f3 <<< "$1")" '$1 == id {print $5}'; }
eventually_equal 20 expired state_of "$join_token"
eventually_equal 20 valid state_of "$early_token"
