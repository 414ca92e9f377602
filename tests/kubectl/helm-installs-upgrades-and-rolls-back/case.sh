# SPDX-License-Identifier: GPL-2.0-or-later
# needs: helm
# The chart that `helm create` writes, with an image that is here and serves a page.
h() { "$HELM" -n "$NS" "$@"; }
chart=$WORK/chart
"$HELM" create "$chart" > /dev/null
sed -i 's|imagePullPolicy:.*|&\n          command: [sh, -c, "echo ahoy > /www/index.html; exec httpd -f -p 80 -h /www"]|' "$chart/templates/deployment.yaml"
sed -i 's|image: busybox|image: coracle.local/demo:1|' "$chart/templates/tests/test-connection.yaml"
echo 'kubeVersion: ">= 1.36.0 < 1.37.0"' >> "$chart/Chart.yaml"  # no pre-release would satisfy this
printf 'image: {repository: coracle.local/demo, tag: "1"}\nfullnameOverride: web\ningress: {enabled: true}\n' > "$WORK/values.yaml"

replicas() { kn get deployment web -o 'jsonpath={.spec.replicas}/{.status.readyReplicas}'; }
contains installed "$(h install one "$chart" -f "$WORK/values.yaml" --wait --timeout 120s)" "STATUS: deployed"
contains tested "$(h test one --timeout 120s)" "Phase:          Succeeded"
contains shown "$(h status one)" "chart-example.local"
h upgrade one "$chart" -f "$WORK/values.yaml" --set replicaCount=2 --wait --timeout 120s
equal upgraded "$(replicas)" 2/2
h upgrade one "$chart" -f "$WORK/values.yaml" --set replicaCount=3 --dry-run=server > /dev/null
equal "only tried" "$(replicas)" 2/2
h rollback one 1 --wait --timeout 120s
equal "rolled back" "$(replicas)" 1/1
contains history "$(h history one)" "Rollback to 1"
contains listed "$(h list --short)" one
refuses "still in use" h install one "$chart"
h uninstall one --wait --timeout 120s
equal uninstalled "$(kn get deployments,services,ingresses,secrets -o name)" ""
# From patches, which Helm 3 sends, to server-side apply.
h install two "$chart" -f "$WORK/values.yaml" --server-side=false
h upgrade two "$chart" -f "$WORK/values.yaml" --server-side=true --set replicaCount=2
equal "moved over" "$(kn get deployment web -o 'jsonpath={.spec.replicas}')" 2
h uninstall two
