# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: setpriv
# After the first kubeconfig, hosts are only started and switched off. The laptop talks to the api-vip.
own_hosts 6 7 8 9 10 11 20
SERVERS="6 7 8" KUBECONFIG=$WORK/h6/kubeconfig
vip=$(lan_address 100)
start_server 6 --api-vip "$vip"
eventually 10 is_ready 6
set_up_laptop
aim_laptop_at "$vip"
KUBECONFIG=$PWD/.kube/config
eventually 20 laptop status
fails_with() (refuses "$@")
voters() { laptop member list | grep -c ' voter'; }
start_server 7 --join "$vip" --token "$(laptop token create --role server)"
start_server 8 --join "$vip" --token "$(laptop token create --role server)" --disable-agent
eventually_equal 30 3 voters
eventually 10 laptop health --node h8
contains "a server without a Node" "$(laptop logs --node h8)" "node=h8"
eventually 20 laptop network check --node h7

# A gateway behind NAT whose container runtime is broken.
make_site 9 10
start_agent 10 --join "$vip" --token "$(laptop token create)" --crun /bin/false
eventually 30 fails_with "cannot start a container" laptop health --node h10
refuses "crun " laptop check --node h10
contains "the summary" "$(laptop support-bundle --node h10)" "nodes/h10/health.txt"

# An upload over a narrow link leaves it reachable, and an interrupted command leaves no file.
host 9 tc qdisc replace dev p10 root tbf rate 256kbit burst 16kb latency 400ms
laptop image load - --node h10 < "$WORK/demo.tar" &
for _ in 1 2 3 4; do laptop logs --node h10 > /dev/null; done
laptop support-bundle interrupted --node h10 &
partial_files() { find . -name 'interrupted*' | wc -l; }
eventually_equal 10 1 partial_files
stop_laptop_commands
eventually_equal 10 0 partial_files
host 9 tc qdisc del dev p10 root

# It is stolen.
laptop logs -f --node h10 > followed &
following=$!
eventually 10 test -s followed
laptop node revoke h10
if wait $following; then fail "the log of a revoked node ended without an error"; fi
refuses "is revoked" laptop logs --node h10

# A user who may only export and import claims.
laptop kubeconfig --user archivist > limited
laptop image load - --node h7 < "$WORK/demo.tar"
k apply -f - << END
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: archivist}
rules: [{apiGroups: [coracle.io], resources: [commands/volume-export, commands/volume-import], verbs: [create]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
k create clusterrolebinding archivist --clusterrole archivist --user archivist
head -c 40M /dev/urandom > large
tar -c large | CONFIGS=limited laptop volume import data - --to h7
CONFIGS=limited laptop volume export data - | { sleep 3; tar -xO; } | cmp - large
CONFIGS=limited refuses commands/volume-move laptop volume move data --to h6
laptop credential revoke archivist
CONFIGS=limited refuses "revoked" laptop volume export data data.tar

# The server that the laptop talks to is replaced.
laptop leader transfer
laptop node prepare-reboot --node h7
laptop node cancel-reboot --node h7
serving=$(laptop status | sed -n 's/^server: h\([0-9]*\).*/\1/p')
laptop member remove "h$serving"
crash "$serving"
eventually_equal 30 2 voters
start_server 11 --join "$vip" --token "$(laptop token create --role server)"
eventually_equal 30 3 voters

# The old one had the keys. Its revocation also ends its admin.kubeconfig, which the laptop may be using.
laptop kubeconfig --user operator --group system:masters > own
cat own > .kube/config
laptop node revoke "h$serving" --force
laptop secrets rotate
laptop certificate rotate-ca
laptop kubeconfig --user operator --group system:masters > renewed
cat renewed > .kube/config
eventually 30 laptop certificate rotate-ca --finish --force
contains "the rotation" "$(laptop certificate status)" complete

# Without a quorum, a server still explains itself and gives a backup.
aim_laptop_at "$(address 11)"
for n in 6 7 8; do crash "$n"; done
eventually 30 fails_with "no quorum" laptop status
laptop backup state.backup
contains "the summary" "$(laptop support-bundle bundle.tar.gz --node h11)" "no quorum"
contains "the bundle" "$(tar -tzf bundle.tar.gz)" objects/nodes.yaml
