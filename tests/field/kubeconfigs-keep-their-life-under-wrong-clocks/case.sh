# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server on old firmware boots in 1970 and learns the date later. Then its clock goes back by a year.
YEAR=$((365 * 86400))
make_clock
own_hosts 6
issue() { shifted on 6 kubeconfig --user "$1" --ttl "$2" > "$WORK/h6/$1"; }
works() { ks 6 --kubeconfig "$WORK/h6/$1" get --raw /api; }
is_refused() { works kubeconfig && ! works "$1"; }
state_of() { shifted on 6 credential list | awk -v user="$1" '$2 == user {print $NF}'; }
is_marked() { ks 6 -n kube-system get configmaps -o 'jsonpath={range .items[*]}{.data.record}{"\n"}{end}' | grep "\"$1\".*\"expired\":true"; }
export KUBECONFIG=$WORK/h6/kubeconfig

# What is issued without a clock keeps the rest of its life, also across a restart. What has ended stays so.
jump 6 $((300 - $(date +%s)))
shifted start_server 6
eventually 20 is_ready 6
cp "$KUBECONFIG" "$WORK/h6/laptop"
issue alice 1h
issue brief 1s
eventually 10 is_refused brief
eventually_equal 20 valid state_of admin
jump 6 $((3 * YEAR))
for _ in running restarted; do
  for each in laptop alice; do eventually 20 works $each; done
  is_refused brief
  stop_daemon 6
  shifted start_server 6
done
jump 6 $((3 * YEAR + 2 * 3600))
eventually 20 is_refused alice
works laptop

# What was seen to expire stays refused when the clock goes far back. What a clock that was ahead passed by works again.
issue month 30d
issue seconds 3s
eventually 20 is_marked seconds
jump 6 $((5 * YEAR))
eventually 20 is_refused month
jump 6 $((2 * YEAR))
for _ in running restarted; do
  eventually 20 works month
  is_refused seconds
  equal "its state" "$(state_of seconds)" expired
  stop_daemon 6
  shifted start_server 6
done
