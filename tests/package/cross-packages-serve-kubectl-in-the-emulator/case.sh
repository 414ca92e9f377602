# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# slow
# needs a cross package
# The emulator has neither openat2 nor netfilter's netlink, so this covers the control plane and runs no container.
serve() {  # serve ARCH
  local folder=$WORK/$1 platform=linux/${1%hf} pid
  local coracle=("$TOP/tools/cross.sh" "$1" --run "$folder/usr/bin/coracle")
  export KUBECONFIG=$folder/data/admin.kubeconfig
  contains "version" "$("${coracle[@]}" version)" "coracle "
  for start in first second; do
    "${coracle[@]}" server --config /dev/null --data-dir "$folder/data" --run-dir "$folder/run" --node-ip 172.30.0.1 \
      --cgroup-parent "$CGROUP_PARENT" >> "$folder/server.log" 2>&1 &
    pid=$!
    eventually 60 k get --raw /version
    contains "/version" "$(k get --raw /version)" "\"$platform\""
    if [ $start = first ]; then
      eventually 30 k apply -f "$folder/usr/share/coracle/demo.yaml"
    else
      eventually 30 k scale deployment demo --replicas 3
    fi
    eventually_equal 30 "$([ $start = first ] && echo 2 || echo 3)" k get deployment demo -o 'jsonpath={.status.replicas}'
    kill $pid
    wait $pid
  done
}

for package in "$TOP"/build/packages/*_arm*.deb; do
  arch=$(dpkg-deb -f "$package" Architecture)
  rm -rf "${WORK:?}/$arch"
  dpkg-deb -x "$package" "$WORK/$arch"
  assert_no_build_path "$TOP/build/$arch" "$WORK/$arch"/usr/bin/*
  equal "libraries of $arch" "$(dpkg-deb -f "$package" Depends | tr , '\n' | awk '/lib/ && !/libgcc/ { print $1 }')" \
    "$(dpkg-deb -f "$PACKAGE" Depends | tr , '\n' | awk '/lib/ && !/libgcc/ { print $1 }')"
  in_own_network serve "$arch"
done
