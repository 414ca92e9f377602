# SPDX-License-Identifier: GPL-2.0-or-later
# A cluster of its own whose leader is killed again and again, and then loses its power: how long was no write
# acknowledged? A machine tells when nobody listens there any more; one without power says nothing, and is missed.
# TIMING: fast or flash, which is the default of a server, too. ROUNDS, CUTS: how often. REST: for how many seconds the
# servers have known each other before.
SERVERS="6 7 8"
export CORACLE_TIMING=${TIMING:-flash}
# shellcheck disable=SC2086
own_hosts $SERVERS
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server --uses 1)"; done
voters() { [ "$(on 6 member list | grep -c ' voter')" = 3 ]; }
eventually 20 voters
settle
# gaps FILE: median, 90th percentile, worst
gaps() { sort -n "$1" | awk '{gap[NR] = $1} END {print gap[int((NR + 1) / 2)], gap[int(NR * 0.9 + 0.5)], gap[NR]}'; }

ks 6 create namespace "$NS" > /dev/null
start_writers
: > "$WORK/kills"
for kill in $(seq 1 "${ROUNDS:-7}"); do
  sleep "${REST:-1}"
  old=$(leader)
  before=$(grep -c ^ack "$WORK/$CASE.writes")
  kill_daemon "$old"
  more_acknowledged 20 10
  echo "$(longest_gap_since "$before") kill $kill of h$old" | tee -a "$WORK/kills"
  start_server "$old"
  eventually 20 is_ready "$old"
  settle
done
stop_writers 20000

: > "$WORK/cuts"
for cut in $(seq 1 "${CUTS:-3}"); do
  sleep "${REST:-1}"
  old=$(leader)
  SERVERS=$(other_than "$old" | paste -sd' ')  # who asks the dead one waits for that alone
  NS=$NS-$cut
  ks "${SERVERS% *}" create namespace "$NS" > /dev/null
  start_writers
  before=$(grep -c ^ack "$WORK/$CASE.writes")
  ip link del "p$old"  # first, or its kernel would still say goodbye
  crash "$old"
  more_acknowledged 20 10
  echo "$(longest_gap_since "$before") power cut $cut of h$old" | tee -a "$WORK/cuts"
  stop_writers 26000
  SERVERS="6 7 8"
  boot "$old"
  start_server "$old"
  eventually 20 is_ready "$old"
  settle
done

read -r median most worst <<< "$(gaps "$WORK/kills")"
read -r cut_median _ cut_worst <<< "$(gaps "$WORK/cuts")"
echo "$(wc -l < "$WORK/kills") kills: median $median ms, 90 % within $most ms, worst $worst ms;" \
  "power cuts: median $cut_median ms, worst $cut_worst ms"
# These limits find stalls. tests/unit/daemon/cluster_test.cc holds the exact times, in the simulator.
timed "the median pause after a kill" "$median" 11000
timed "the median pause after a power cut" "$cut_median" 16000
