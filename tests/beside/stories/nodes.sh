# SPDX-License-Identifier: GPL-2.0-or-later
# places: shown
pod plain 'nodeName: gw1'; pod patient 'nodeName: gw1, tolerations: [{key: mend, operator: Exists, effect: NoExecute, tolerationSeconds: 500}]'
pod ill 'nodeName: gw2'; pod lost 'nodeName: gw3, tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: 1}]'; pod kept 'nodeName: gw3'

kn annotate pod plain lingers=; k taint node gw1 mend:NoExecute

k taint node gw1 mend-

change node/gw2 '{"status":{"conditions":[{"type":"Ready","status":"False"},{"type":"DiskPressure","status":"True"}]}}' --subresource status; sleep 6

k annotate node gw3 silent=; sleep 62

k taint node gw3 node.kubernetes.io/out-of-service:NoExecute; k delete node gw2; sleep 82
