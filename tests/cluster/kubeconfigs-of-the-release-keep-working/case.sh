# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Release eb61e35f ignored these settings.
config=$WORK/$CASE.kubeconfig
with_config() { host 1 "$CORACLE" "$@" --data-dir "$WORK/h1/data" --kubeconfig "$config"; }
works_with() {  # works_with WHAT REPLACEMENT: of the line that names the server
  local command
  sed -E "s|^( *)server: \"?([^\"]*)\"?|$2|" "$WORK/h1/kubeconfig" > "$config"
  for command in status 'status -o json' 'token list'; do
    # shellcheck disable=SC2086
    lacks "the output of $command" "$(with_config $command 2> "$config.err")" honoured
    equal "warnings of $command" "$(grep -c "warning: kubeconfig: $1 is not honoured" "$config.err")" 1
  done
}
works_with proxy-url '&\n\1proxy-url: \2'
works_with insecure-skip-tls-verify '&\n\1insecure-skip-tls-verify: true'
works_with 'the path in the server URL' '\1server: \2/clusters/one'
sed -i '/client-key-data/d; s/client-certificate-data:.*/token: abc/' "$config"
refuses "invalid server" with_config token list
