# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# An agent first sees a Pod when it has ended and is being deleted, as after its disk was replaced.
# It completes the deletion.
pause_daemon 4
eventually 10 ks 1 -n "$NS" run over --image coracle.local/demo:1 --restart Never --overrides '{"spec": {"nodeName": "h4"}}'
ks 1 -n "$NS" delete pod over --wait=false
ks 1 -n "$NS" patch pod over --subresource status -p '{"status": {"phase": "Failed"}}'
resume_daemon 4
is_settled() { daemon_gone 4 || [ -z "$(ks 1 -n "$NS" get pods -o name)" ]; }
eventually 20 is_settled
daemon_alive 4
