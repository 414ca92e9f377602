# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The provisioning file still has the example's token, and the image's configuration has a key for servers.
own_hosts 6
printf '%s\n' 'max-store-size: 128Mi' "data-dir: $WORK/h6/data" > "$WORK/h6/image.yaml"
printf '%s\n' 'role: agent' "join: $(address 1)" 'token: TOKEN' 'audit-log-maxsize: 1' > "$WORK/h6/boot.yaml"
output_of() { host 6 "$CORACLE" "$1" --config "$WORK/h6/image.yaml" --boot-config "$WORK/h6/boot.yaml" 2>&1 || true; }

log=$(output_of start)
contains "the log" "$log" audit-log-maxsize
lacks "the log" "$log" max-store-size
contains "health" "$(output_of health)" "not a join token"
contains "kubeconfig" "$(output_of kubeconfig)" "this device is an agent"
