# SPDX-License-Identifier: GPL-2.0-or-later
# places: shown
k create priorityclass high --value 9; k create priorityclass meek --value 9 --preemption-policy Never; k create priorityclass middle --value 5
ASKS='cpu: 3' pod low-a 'nodeName: gw1'; ASKS='cpu: 2' pod low-b 'nodeName: gw2'; ASKS='cpu: 1' pod low-c 'nodeName: gw2'
ASKS='cpu: 3' pod mid 'nodeName: gw3, priorityClassName: middle'

ASKS='cpu: 2' pod waits; ASKS='cpu: 9, memory: 9Gi, example.com/none: 1' pod never; ASKS='cpu: 2' pod meek 'priorityClassName: meek'
pod gated 'schedulingGates: [{name: a}]'; pod foreign 'schedulerName: other'

kn delete pod waits never meek; kn annotate pod low-a lingers=; ASKS='cpu: 4' pod urgent 'priorityClassName: high'

kn annotate pod low-a lingers-

kn create pdb low --selector app=low --min-available 2

ASKS='cpu: 4' pod second 'priorityClassName: high'

term() { echo "affinity: {$1: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: $2, labelSelector: {$3}}]}}"; }
pod near "$(term podAffinity kubernetes.io/hostname 'matchLabels: {app: low}')"
pod far "$(term podAntiAffinity topology.kubernetes.io/zone 'matchLabels: {app: low}')"
pod lonely "$(term podAffinity kubernetes.io/hostname 'matchLabels: {app: none}')"
pod hermit "$(term podAntiAffinity kubernetes.io/hostname '')"

pod low-d 'nodeSelector: {kubernetes.io/hostname: gw3}'
pod low-e 'topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: low}}}]'

kn delete pod hermit lonely low-d low-e

pod port-a 'hostNetwork: true, nodeName: gw1'; pod port-b 'hostNetwork: true, nodeSelector: {kubernetes.io/hostname: gw1}'

kn delete pods --all
ASKS='cpu: 2, memory: 1Gi' pod load-a 'nodeName: gw1'; ASKS='cpu: 1, memory: 1Gi' pod load-b 'nodeName: gw3'; ASKS='cpu: 100m, memory: 100Mi' pod emptiest

k taint node gw2 rather:PreferNoSchedule; ASKS='cpu: 100m, memory: 100Mi' pod shy
pod fond 'affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchFields: [{key: metadata.name, operator: In, values: [gw1]}]}}]}}'
