#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the kubectl binaries of this machine and of build/clients, oldest first. Versioned ones (kubectl.1.27 ...) beside the
# one on the PATH replace it, since it may be a dispatcher that picks a version by itself. One older than 1.27 is printed only
# if there is no other. KUBECTL overrides the search. With --minor, prints the minor version of the newest instead.
set -euo pipefail
shopt -s nullglob

minor_of() {
  if [[ $1 =~ kubectl\.1\.([0-9]+)$ ]] || [[ $("$1" version --client 2> /dev/null) =~ v1\.([0-9]+)\. ]]; then
    echo "${BASH_REMATCH[1]}"
  else
    echo 0
  fi
}

found=()
if [ -n "${KUBECTL:-}" ]; then
  read -rd '' -a found <<< "$KUBECTL" || true
  [ "${1:-}" = --minor ] || exec printf '%s\n' "${found[@]}"
else
  if plain=$(command -v kubectl); then
    found=("$(dirname "$(readlink -f "$plain")")"/kubectl.1.*[0-9])
    [ ${#found[@]} -gt 0 ] || found=("$plain")
  fi
  found+=("$(cd "$(dirname "$0")/.." && pwd)"/build/clients/kubectl.1.*[0-9])
fi
[ ${#found[@]} -gt 0 ] || { echo "kubectl was not found: run make deps, or put one on the PATH" >&2; exit 1; }

versions=$(for path in "${found[@]}"; do echo "$(minor_of "$path") $path"; done | sort -nsu)
if [ "${1:-}" = --minor ]; then
  tail -n 1 <<< "$versions" | cut -d' ' -f1
else
  awk '$1 >= 27 {print; any = 1} END {if (!any) print}' <<< "$versions" | cut -d' ' -f2-
fi
