# SPDX-License-Identifier: GPL-2.0-or-later
# One of three servers is dead for good, and another device joins. Until the dead one is removed the newcomer has no
# vote: with four voters the two that are left would need it, and could not even remove it if it failed.
SERVERS="6 7 8"
own_hosts 6 7 8 9
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
joins() { start_server "$1" --join "$(address "$2")" --token "$(token_on "$2" create --role server --uses 1)"; }
voters() { [ "$(on "$1" member list | grep -c ' voter')" = "$2" ]; }
for n in 7 8; do joins "$n" 6; done
eventually 20 voters 6 3
ks 6 create namespace "$NS" > /dev/null
start_writers
dead=$(leader)
crash "$dead"
SERVERS=$(other_than "$dead" | paste -sd' ')
eventually 10 leader
left=$(leader)
joins 9 "$left"
eventually 20 is_ready 9
says_what_to_do() { on "$left" member list | grep "h9 becomes a voter when h$dead is reachable again" | grep -q "coracle member remove h$dead"; }
eventually 10 says_what_to_do

kill_daemon 9
more_acknowledged 20 10
on "$left" member remove "h$dead" > /dev/null
start_server 9
eventually 20 voters "$left" 3

# Three again: any of them may go.
SERVERS="$SERVERS 9"
eventually 10 leader
lost=$(leader)
kill_daemon "$lost"
more_acknowledged 20 10
start_server "$lost"
settle
stop_writers 20000
