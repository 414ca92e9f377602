# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
# needs: zsh fish
# Real shells load the completion scripts and complete command lines.
mkdir -p "$WORK/completion/scripts"
for shell in bash zsh fish; do
  "$CORACLE" completion $shell > "$WORK/completion/scripts/$shell"
done
python3 shells.py "$WORK/completion"
refuses 'unknown subcommand "tcsh"' "$CORACLE" completion tcsh
refuses 'usage: coracle completion bash | zsh | fish' "$CORACLE" completion
