#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs commands for tools/boot/board.py, which reaches this virtual console only through QEMU.
# A request is the line "ID SCRIPT" and its reply "ID STATUS OUTPUT", with script and output in base64.
stty -F /dev/hvc0 > /dev/null 2>&1 || exec sleep 2147483647
exec < /dev/hvc0 > /dev/hvc0
stty raw -echo
while read -r id script; do
  [ -n "$id" ] || continue
  [ -n "$script" ] || { printf '\n%s 0 \n' "$id"; continue; }
  echo "$script" | base64 -d > /run/remote-script 2> /dev/null || continue
  sh /run/remote-script < /dev/null > /run/remote-output 2>&1
  printf '\n%s %s %s\n' "$id" $? "$(base64 -w 0 /run/remote-output)"
  rm /run/remote-script /run/remote-output
done
