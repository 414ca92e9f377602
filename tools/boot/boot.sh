#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# boot.sh IMAGE: `make boot`. Starts an emulated device with that image in the background, and prints how to reach it.
# The device keeps its data from one start to the next. tools/boot/README.md has the variables DEVICE, PROVISION, MEMORY and PORT.
set -euo pipefail
cd "$(dirname "$0")/../.."
image=$1 device=${DEVICE:-$1/device} board=tools/boot/board.py

case $(cat "$image/board") in
  qemu-x86_64) tools/boot/deps.sh qemu-system-x86 ;;
  *) tools/boot/deps.sh qemu-system-arm ;;
esac

free_port() {
  local port=16443
  while (exec 3<> /dev/tcp/127.0.0.1/$port) 2> /dev/null; do port=$((port + 1)); done
  echo $port
}

if $board running "$device"; then
  echo "$device is already running. To apply a new image or other settings, power it off first."
else
  if [ ! -e "$device/disk.img" ] || [ ! "$device/flashed" -nt "$image/disk.img" ]; then
    $board flash "$device" "$image"
    touch "$device/flashed"
  fi
  [ -z "${PROVISION:-}" ] || $board provision "$device" "$PROVISION"
  echo "${PORT:-$(free_port)}" > "$device/port"
  $board on "$device" --memory "${MEMORY:-128}" --port "$(cat "$device/port")"
  echo "Booting; this takes up to a minute. The console's output goes to $device/console.log."
fi

status=0
if $board run "$device" 'until [ -e /run/services-started ]; do [ -e /run/partitions-mounted ] || exit; sleep 1; done
    coracle health --wait --timeout 5m || { tail -n 10 /run/coracle/coracle.log; exit 1; }'; then
  if kubeconfig=$($board run "$device" 'cat /var/lib/coracle/admin.kubeconfig'); then
    (umask 077 && echo "$kubeconfig" > "$device/kubeconfig")
    kubectl=$(tools/kubectl.sh | tail -n 1)
    "$kubectl" --kubeconfig "$device/kubeconfig" config set-cluster coracle --server "https://127.0.0.1:$(cat "$device/port")" > /dev/null
    cat << END

The device is up. To use it:

  export KUBECONFIG=$(realpath "$device/kubeconfig")
  $kubectl get nodes
  $kubectl apply -f tools/demo.yaml
END
  else
    echo "The device is up. It is an agent, so use kubectl with one of its servers."
  fi
else
  echo "boot: Coracle did not become healthy on the device, which is still on" >&2
  status=1
fi
cat << END

  $board console $device    # a root shell
  $board off $device        # power off
END
exit $status
