# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A command that ignored these settings could reach another cluster than kubectl does.
config=$WORK/$CASE.kubeconfig
with_setting() {  # with_setting REPLACEMENT: of the line that names the server
  sed -E "s|^( *)server: \"?([^\"]*)\"?|$1|" "$WORK/h1/kubeconfig" > "$config"
  host 1 "$CORACLE" token list --data-dir "$WORK/h1/data" --kubeconfig "$config"
}
with_setting '&'
refuses "proxy-url is not supported" with_setting '&\n\1proxy-url: \2'
refuses "insecure-skip-tls-verify is not supported" with_setting '&\n\1insecure-skip-tls-verify: true'
refuses "invalid server" with_setting '\1server: \2/clusters/one'
