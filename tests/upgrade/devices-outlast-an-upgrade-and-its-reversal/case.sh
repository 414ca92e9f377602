# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A new agent with devices under a server of the release, which is upgraded, put back with claims in its store, and upgraded again.
. "$TOP/tests/devices/lib.sh"
via=7
own_hosts 6 7
make_sysfs
plug 0 1 AAAA; plug 1 2 BBBB
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
released start_server 7
export KUBECONFIG=$WORK/h7/kubeconfig
eventually 10 is_ready 7
token=$(released token_on 7 create)
start_device_agent --device "serial=$DEV/ttyUSB*"
ks 7 create namespace "$NS"
eventually 10 kd get serviceaccount default
eventually_equal 20 2 allocatable coracle.io/serial
serial_pod old
has_device old 0

stop_daemon 7
start_server 7
eventually 30 ks 7 get --raw /apis/resource.k8s.io/v1/deviceclasses/coracle.io
rm -rf "$HOME/.kube/cache"
new_claim b BBBB
claim_pod new 'resourceClaimName: b'
has_device new 1

stop_daemon 7
released start_server 7
eventually 10 is_ready 7
kd delete pod old
serial_pod later
has_device later 0
lacks 'the log of the release' "$(cat "$WORK/h7/log")" 'damaged row'

stop_daemon 7
start_server 7
eventually_equal 20 allocated,reserved claim_state b
kd delete pod new
eventually_equal 10 pending claim_state b
