# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first of two servers gets older images of its card. The other has no quorum without it, and loses nothing.
own_hosts 6 7
token=twoof2.0123456789abcdef
export KUBECONFIG=$WORK/h6/kubeconfig
voters() { on 7 member list | grep -c ' voter'; }
take_image() { stop_daemon 6; cp -a "$WORK/h6/data" "$WORK/h6/$1"; start_server 6; }
put_image() { crash 6; rm -rf "$WORK/h6/data"; mv "$WORK/h6/$1" "$WORK/h6/data"; boot 6; start_server 6; }
start_server 6 --token $token
eventually 20 ks 6 -n kube-system get secret bootstrap-token-twoof2
take_image alone
start_server 7 --join "$(address 6)" --token $token
eventually_equal 30 2 voters
take_image member
eventually 30 ks 7 create configmap settings

# An image of a member catches up, even if the leader still remembers what it had acknowledged.
put_image member
eventually 60 ks 6 get configmap settings

# One from before the other joined does not serve its old state, and names the way back.
put_image alone
is_named() { [[ $(on 6 status --pid-file "$WORK/h6/coracle.pid" 2>&1 || true) == *"must be rebuilt"*"coracle server --cluster-reset"* ]]; }
eventually 60 is_named
stop_daemon 7
start_server 7 --cluster-reset
eventually 60 ks 6 get configmap settings
eventually_equal 30 2 voters
