# SPDX-License-Identifier: GPL-2.0-or-later
# Options of `coracle server --help`, as keys. Files in config.yaml.d/ add to this one; the environment (CORACLE_*) and
# flags win over both.
#
# node-name: gateway-1
# data-dir: /var/lib/coracle
# tls-san: [gateway-1.local]
# node-label: [site=roof]
# shutdown-grace-period: 30s
#
# To join an existing cluster, set these before the first start, and make this file readable only by root:
# role: agent
# join: 192.0.2.10
# token: TOKEN
