# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three devices with one host name run `coracle start`, the first server last. Only their provisioning differs.
own_hosts 6 7 8
token=fleet1.0123456789abcdef
echo "$(address 6) first.example.net" > "$WORK/hosts"
device() {  # device N COMMAND...
  CORACLE_DATA_DIR=$WORK/h$1/data CORACLE_PID_FILE=$WORK/h$1/coracle.pid CORACLE_CGROUP_PARENT=$CGROUP_PARENT-h$1 \
    CORACLE_BOOT_CONFIG=$WORK/h$1/coracle.yaml CORACLE_KERNEL_CMDLINE=$WORK/h$1/cmdline "${@:2}"
}
fleet() { "$KUBECTL" --kubeconfig "$WORK/h6/data/admin.kubeconfig" --request-timeout=10s "$@"; }
name_at() { fleet get nodes -l "$1" -o 'jsonpath={.items[*].metadata.name}'; }
taints_at() { fleet get nodes -l "$1" -o 'jsonpath={.items[0].spec.taints[?(@.key=="site")].value}'; }
ready_nodes() { fleet get nodes --no-headers | grep -cw Ready; }
for n in 6 7 8; do
  host $n sh -ec "hostname buildroot; mount --bind '$WORK/hosts' /etc/hosts"
  echo "ro quiet" > "$WORK/h$n/cmdline"
done
printf 'token: %s\nnode-label: [site=cellar]\nnode-taint: [site=cellar:NoSchedule]\nwrite-kubeconfig-mode: 0644\n' $token \
  > "$WORK/h6/coracle.yaml"
printf '\357\273\277%s\r\n' $token > "$WORK/h7/token"
printf 'server: https://first.example.net:6443\ntoken-file: %s\nnode-label: site=hall\nnode-taint: site=hall:NoSchedule\n' \
  "$WORK/h7/token" > "$WORK/h7/coracle.yaml"
# The list begins with a server of another cluster and a port without a server.
echo "ro coracle.role=agent coracle.join=$(address 1),$(url_host 7):1,first.example.net coracle.token=$token" \
  "coracle.node-label=site=roof coracle.node-taint=site=roof:NoExecute" > "$WORK/h8/cmdline"

# The second server has no address at first.
host 7 ip addr del "$(address 7)/$(either 24 64)" dev eth0
for n in 8 7; do
  device $n run_daemon $n start
  eventually 10 grep -q "cannot join the cluster yet" "$WORK/h$n/log"
done
add_address 7 "$(address 7)"
device 6 run_daemon 6 start
eventually_equal 30 3 ready_nodes
equal "members" "$(device 6 host 6 "$CORACLE" member list | grep -c '^buildroot-[0-9a-f]\{8\} ')" 2
for site in cellar hall roof; do equal "taint" "$(taints_at site=$site)" $site; done
equal "modes" "$(host 6 stat -c %a "$WORK/h6/data/admin.kubeconfig" /run/coracle/admin.kubeconfig | xargs)" "644 644"

# An update brings another host name, and a roll-back leaves an unknown key behind.
names=$(name_at site)
for n in 7 8; do
  stop_daemon $n
  host $n hostname "shop-$n"
  echo "from-the-future: 1" >> "$WORK/h$n/coracle.yaml"
  device $n run_daemon $n start
done
warned() { fleet get events --field-selector reason=ConfigurationIgnored -o 'jsonpath={.items[*].involvedObject.name}' | xargs -n 1 | sort; }
eventually_equal 20 "$(name_at 'site in (hall,roof)' | xargs -n 1)" warned
equal "names" "$(name_at site)" "$names"
contains "status" "$(device 7 host 7 "$CORACLE" status 2>&1)" 'unknown key "from-the-future"'
refuses 'unknown key "from-the-future"' device 7 host 7 "$CORACLE" check
