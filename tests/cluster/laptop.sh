# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases in which an ordinary user runs the program with nothing but a kubeconfig. The laptop is host 20, which
# the case owns. That user may be unable to enter the build directory, so the laptop's /run has the program.

set_up_laptop() {  # The working directory becomes the user's home, whose .kube/config is the administrator's.
  mkdir -p "$WORK/h20/home/.kube"
  cd "$WORK/h20/home" || return
  cp "$KUBECONFIG" .kube/config
  chown -R nobody .
  # shellcheck disable=SC2016
  host 20 sh -ec 'mkdir /run/home; touch /run/program; mount --bind "$1" /run/home; mount --bind "$2" /run/program' - "$PWD" "$CORACLE"
}
laptop() {  # laptop ARGUMENTS...; CONFIGS is the user's KUBECONFIG
  host 20 setpriv --reuid nobody --regid nogroup --clear-groups env -C /run/home HOME=/run/home KUBECONFIG="${CONFIGS:-}" /run/program "$@"
}
stop_laptop_commands() { host 20 setpriv --reuid nobody kill -TERM -- -1; }
aim_laptop_at() { sed -i "s|server: .*|server: https://$(in_url "$1"):6443|" .kube/config; }  # aim_laptop_at ADDRESS
