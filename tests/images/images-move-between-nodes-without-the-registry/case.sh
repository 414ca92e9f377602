# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# Node 1 has pulled a public and a private image. Node 4 cannot reach any registry.
for name in library/roaming alice/roaming; do
  oci make small "$WORK/roaming" "$LAYOUT:box"
  oci push "$WORK/roaming" "$PUSH/$name"
  rm -r "$WORK/roaming"
done
kn create secret docker-registry hub --docker-username=alice --docker-password=wonderland
kn create secret docker-registry wrong --docker-username=alice --docker-password=guess
NODE=1 pod public-1 roaming:1
NODE=1 pod private-1 alice/roaming:1 "" 'imagePullSecrets: [{name: hub}]'
for name in public-1 private-1; do eventually_equal 20 Running state $name; done
trap 'mend 4; kn delete pod --all --force &> /dev/null' EXIT
filter 4 "" "tcp dport 443 reject with tcp reset"

pod always roaming:1 'imagePullPolicy: Always'
pod other-tag roaming:2
pod no-secret alice/roaming:1
pod wrong-secret alice/roaming:1 "" 'imagePullSecrets: [{name: wrong}]'
for name in always other-tag no-secret wrong-secret; do eventually_equal 20 PullFailed state $name; done
lacks "images of node 4" "$(image 4 ls)" roaming

pod public roaming:1
pod private alice/roaming:1 "" 'imagePullSecrets: [{name: hub}]'
for name in public private; do eventually_equal 20 Running state $name; done
pod later alice/roaming:1
eventually_equal 20 PullFailed state later
