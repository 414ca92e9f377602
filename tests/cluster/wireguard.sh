# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases with WireGuard. They make a cluster of their own hosts, whose first server is host 6. Where the kernel has no
# WireGuard, the daemons use wireguard-go.
. "$TOP/tests/cluster/nat.sh"
PATH_WITHOUT_WIREGUARD=$PATH:$TOP/build/image-tools/bin
PATH=$PATH_WITHOUT_WIREGUARD:$TOP/build/image-tools/wireguard
# shellcheck disable=SC2034
FAMILIES=$(either '6 4' 6)
API=6  # the server that kubectl asks

kw() { "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --server "https://$(url_host $API):6443" --request-timeout=10s "$@"; }
found_cluster() {  # found_cluster OPTIONS...
  start_server 6 "${ALL_FAMILIES[@]}" "$@"
  eventually 20 kw get serviceaccount default
}
join_as() {  # join_as server|agent N [OPTIONS...]
  "start_$1" "$2" --join "${JOIN:-$(address 6)}" --token "$(token_on 6 create --role "$1")" "${@:3}"
  eventually 30 kw wait --for=condition=Ready "node/h$2"
}
degraded() { kw get node "h$1" -o 'jsonpath={.status.conditions[?(@.type=="NetworkDegraded")].message}'; }
is_degraded() { [[ $(degraded "$1") = *"$2"* ]]; }
published_key() { kw get node "h$1" -o 'jsonpath={.metadata.annotations.coracle\.io/wireguard}' | cut -d' ' -f1 | grep .; }
peers_of() { host "$1" wg show wg.coracle0 "${2:-peers}"; }

# run_pods N...: on each of these nodes the Pod webN, which serves its name, a large file and the client's address.
run_pods() {
  local n
  for n; do
    host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle
    # shellcheck disable=SC2016
    kw run "web$n" --image coracle.local/demo:1 --overrides "{\"spec\":{\"nodeName\":\"h$n\",\"terminationGracePeriodSeconds\":0}}" -- sh -c \
      'cd /www; hostname > index.html; cp /bin/busybox large; mkdir cgi-bin
       printf "#!/bin/sh\necho; echo \$REMOTE_ADDR" > cgi-bin/client; chmod +x cgi-bin/client; exec httpd -f -p [::]:8080'
  done
  for n; do
    eventually 30 kw wait --for=condition=Ready "pod/web$n"
    eventually 10 host "$n" pgrep -x httpd
  done
}
# These need no server.
in_pod() { local pid; pid=$(host "$1" pgrep -ox httpd) && host "$1" nsenter -n -t "$pid" "${@:2}"; }
pod_address() { in_pod "$1" ip -o ${2:+"-$2"} addr show eth0 scope global | awk -F '[ /]+' 'NR == 1 {print $4}'; }  # pod_address N [4|6]
pod_url() { echo "$(in_url "$(pod_address "$@")"):8080"; }
get_from() { in_pod "$1" curl -sSf --noproxy '*' -m "${3:-1}" "http://$2"; }  # get_from N URL [SECONDS]
reaches() { [ "$(get_from "$1" "$(pod_url "${@:2}")")" = "web$2" ]; }  # reaches FROM TO [4|6]
is_cut_off() { ! reaches "$@"; }
gets_large_file() { get_from "$1" "$(pod_url "${@:2}")/large" 60 | cmp - "$(command -v busybox)"; }
heals() {  # heals WHAT FROM TO
  local begin; begin=$(milliseconds)
  eventually 40 reaches "$2" "$3"
  timed "$1" $(($(milliseconds) - begin)) 70000
}
next_hop() {  # next_hop FROM TO: the host whose key WireGuard uses for TO's Pods
  local n key range
  range=$(host "$1" ip route get fibmatch "$(pod_address "$2")" | cut -d' ' -f1)
  key=$(peers_of "$1" allowed-ips | grep -Fw "$range" | cut -f1)
  for n in $OWN; do [ "$(peers_of "$n" public-key 2> /dev/null || true)" != "$key" ] || echo "$n"; done
}

# One TCP connection between two Pods, which must never break.
start_stream() {  # start_stream FROM TO
  in_pod "$2" python3 "$TOP/tests/cluster/stream.py" serve 2> /dev/null &
  eventually 10 in_pod "$2" sh -c 'ss -Hltn | grep :7000'
  : > "$WORK/h$1/stream"
  in_pod "$1" python3 "$TOP/tests/cluster/stream.py" "$(pod_address "$2")" "$WORK/h$1/stream" &
  stream_goes_on "$1"
}
has_echoes() { [ "$(wc -l < "$WORK/h$1/stream")" -ge "$2" ]; }
stream_goes_on() { eventually 60 has_echoes "$1" $(($(wc -l < "$WORK/h$1/stream") + 5)); }
longest_stall() { awk 'NR > 1 && $1 - last > most {most = $1 - last} {last = $1} END {print most + 0}' "$WORK/h$1/stream"; }

start_capture() {  # start_capture N: of its uplink
  : > "$WORK/h$1/capture.log"
  host "$1" tcpdump -Z root -i eth0 --immediate-mode -U -w "$WORK/h$1/capture" 2> "$WORK/h$1/capture.log" &
  eventually 10 grep listening "$WORK/h$1/capture.log"
}
stop_capture() {
  host "$1" kill "$(host "$1" pgrep -x tcpdump)"
  eventually 10 grep captured "$WORK/h$1/capture.log"
}
captured_payload() { grep -qa pod-payload "$WORK/h$1/capture"; }
captured() { tcpdump -Z root -nr "$WORK/h$1/capture" "$2" 2> /dev/null | wc -l; }
capture_is_encrypted() {
  stop_capture "$1"
  if captured_payload "$1"; then fail "the capture of h$1 has the Pods' payload"; fi
  equal "packets with Pod addresses" "$(captured "$1" 'net 10.42.0.0/16 or net fd42::/48')" 0
  [ "$(captured "$1" 'udp port 51820')" -gt 10 ] || fail "the capture of h$1 has no WireGuard packets"
}
network_check() { host "$1" "$CORACLE" network check --run-dir /run/coracle "${@:2}" | tr -s ' '; }
failed_check() { if network_check "$@"; then fail "the check of h$1 passed"; fi; }
