# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: helm traefik
# Helm and Traefik are real, but the test downloads neither Traefik's chart nor its image. The image is made of conda-forge's program, and
# the chart is the small one in this folder, unless TRAEFIK_CHART names a directory with another.
chart=${TRAEFIK_CHART:-$TOP/tests/docs/ingress/chart}
cat > "$WORK/bin/helm" << END
#!/bin/bash
[ "\${*:1:4} \$6" = "install traefik traefik --repo --version" ] && exec "$HELM" install traefik "$chart" "\${@:8}"
END
chmod +x "$WORK/bin/helm"
start_one_node
load_program traefik "traefik:$(sed -n 's/^appVersion: //p' "$chart/Chart.yaml")"
run_page docs/ingress.md
equal replicas "$(ssh gw1 kubectl -n traefik get deployment traefik -o 'jsonpath={.spec.replicas}')" 2
