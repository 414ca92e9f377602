# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
# needs: mandoc groff
# docs/configuration.md equals what the binary generates. mandoc and groff accept the man page. Both pages cover every
# command and flag that the help shows.
"$CORACLE" help --format markdown > "$WORK/configuration.md"
diff -u "$TOP/docs/configuration.md" "$WORK/configuration.md" ||
  fail "docs/configuration.md is out of date: run coracle help --format markdown > docs/configuration.md"

"$CORACLE" help --format man > "$WORK/coracle.1"
mandoc -Tlint -Wwarning "$WORK/coracle.1"
equal "warnings of groff" "$(groff -man -Tutf8 -ww -z "$WORK/coracle.1" 2>&1)" ""
mandoc -Tascii -Owidth=400 "$WORK/coracle.1" | sed 's/.\x08//g' > "$WORK/coracle.txt"

commands=$("$CORACLE" help | sed -n 's/^  \([a-z][a-z-]\+\) .*/\1/p')
contains "commands" "$commands" completion
flags=$(for command in $commands; do "$CORACLE" "$command" --help; done | sed -n 's/^  \(-o, \)\?\(--[a-z0-9-]\+\).*/\2/p' | sort -u)
contains "flags" "$flags" --secrets-key
for page in "$WORK/coracle.txt" "$WORK/configuration.md"; do
  for command in $commands; do grep -qw "coracle $command" "$page" || fail "$page lacks the command $command"; done
  for flag in $flags; do grep -qw -e "$flag" "$page" || fail "$page lacks the flag $flag"; done
done
refuses 'format: invalid value "html"' "$CORACLE" help --format html
refuses 'omit the command name' "$CORACLE" help server --format man
CORACLE_PORT=broken "$CORACLE" help --format man | cmp - "$WORK/coracle.1"

contains "the groups of options" "$("$CORACLE" server --help)" $'\nStore and backups:\n  --timing'
for command in backup member certificate health token; do contains "the help of $command" "$("$CORACLE" $command --help)" --kubeconfig; done
# On a device, the local daemon is asked in spite of the flag.
"$CORACLE" member list --run-dir "$WORK/run" --kubeconfig /absent
