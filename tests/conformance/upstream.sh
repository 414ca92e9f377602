#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Judges a server with upstream's own program: upstream.sh BUILD [PART OF A NAME...]
# The first run makes e2e.test and agnhost of v1.20 from Debian 12's source package, with Debian's Go, below build/upstream.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/conformance/upstream_source.sh"

trim() {  # leaves out what needs somebody's cloud: half of what would be compiled, and no test of conformance
  cd "$SOURCE/test/e2e"
  rm -rf network/{network_tiers,ingress,ingress_scale,firewall}.go network/scale node/recreate_node.go apps/network_partition.go \
    scheduling/{nvidia-gpus,ubernetes_lite_volumes}.go storage/utils/ebs.go framework/providers/gce/*
  rm -f "$SOURCE/staging/src/k8s.io/apiextensions-apiserver/test/integration/fixtures/server.go"
  sed -i -E '/framework\/providers\//d' e2e.go
  sed -i -E '/test\/e2e\/(autoscaling|cloud|lifecycle|lifecycle\/bootstrap|storage|storage\/external|ui|windows)"/d' e2e_test.go
  sed -i -E '/instrumentation\/(logging|monitoring)"/d' instrumentation/imports.go
  sed -i -E '/pkg\/kubelet"/d; s/kubelet\.MaxContainerBackOff/(300 * time.Second)/' common/pods.go
  sed -i -E '/pkg\/kubelet\/images"/d; s/images\.(ErrImagePull|Err(ImagePullBackOff))\.Error\(\)/"\1"/' common/runtime.go
  sed -i -E '/genericregistry /d; s/genericregistry.OptimisticLockErrorMsg/"the object has been modified"/' kubectl/kubectl.go
  sed -i -E 's#"(google.golang.org/api/compute/v1|k8s.io/legacy-cloud-providers/gce)"#"k8s.io/kubernetes/test/e2e/framework/providers/gce"#' network/service.go
  sed -i 's/return len(t.Secrets) > 0, nil/return t != nil, nil/' framework/util.go  # accounts have no Secrets since v1.24
  cat > framework/providers/gce/gce.go << 'EOT'
package gce // a cloud that nobody has

import (
	"errors"

	clientset "k8s.io/client-go/kubernetes"
)

type Address struct{ Name, Address string }
type HealthCheck struct{ CheckIntervalSec int64 }
type Cloud struct{}

var errNone = errors.New("no such cloud")

func GetGCECloud() (*Cloud, error)                               { return nil, errNone }
func GetClusterID(clientset.Interface) (string, error)           { return "", errNone }
func MakeNodesHealthCheckName(string) string                     { return "" }
func (*Cloud) Region() string                                    { return "" }
func (*Cloud) ReserveRegionAddress(*Address, string) error       { return errNone }
func (*Cloud) DeleteRegionAddress(string, string) error          { return errNone }
func (*Cloud) GetRegionAddress(string, string) (*Address, error) { return nil, errNone }
func (*Cloud) GetHTTPHealthCheck(string) (*HealthCheck, error)   { return nil, errNone }
func (*Cloud) UpdateHTTPHealthCheck(*HealthCheck) error          { return errNone }
EOT
  cat > generated/bindata.go << 'EOT'
package generated // files are read below --repo-root

import "errors"

func Asset(string) ([]byte, error) { return nil, errors.New("not found") }
func AssetNames() []string         { return nil }
EOT
}

build() {
  local quick='-gcflags=k8s.io/kubernetes/...=-l -dwarf=false'
  cd "$SOURCE"
  go_on test -c -vet=off "$quick" -ldflags=-s -o "$UP/e2e.test" ./test/e2e
  go_on build "$quick" -ldflags=-s -o "$UP/nnp" ./test/images/nonewprivs
  go_on build "$quick" -ldflags=-s -o "$UP/agnhost" ./test/images/agnhost
}

if [ -z "${CORACLE_INSIDE:-}" ] && [ ! -x "$UP/agnhost" ]; then
  (fetch; [ -e "$SOURCE/test/e2e/generated/bindata.go" ] || trim; build)
fi
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
[ -n "${CORACLE_INSIDE:-}" ] || enter_world "$0" "$@"
shift
export TOP BUILD_DIR
enter_world "test-${WORK_NAME:-upstream}"
ip link del lan0
SERVERS=1 AGENTS=2  # some tests want two nodes
stop_server() { for n in 1 2; do crash "$n"; done; }  # at the end, called by the world

"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
python3 "$TOP/tests/conformance/upstream_images.py" "$WORK/demo.tar" "$UP" "$WORK/images.tar"
make_switch
bring_up
for n in 1 2; do
  host "$n" "$CORACLE" image load "$WORK/images.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > "$WORK/image.log"
done
mkdir "$WORK/logs"
status=0
KUBECTL=$UP/root/usr/bin/kubectl host 1 python3 -B "$TOP/tests/conformance/upstream.py" "$UP/e2e.test" "$SOURCE" "$WORK/logs" "$@" || status=$?
for n in 1 2; do
  if ! daemon_alive "$n"; then echo "the daemon of h$n died:"; tail -n 30 "$WORK/h$n/log"; status=1; fi
done
exit $status
