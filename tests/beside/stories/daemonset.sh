# SPDX-License-Identifier: GPL-2.0-or-later
workload DaemonSet agent 'revisionHistoryLimit: 1'

kn set image ds/agent c=two

kn set image ds/agent c=unready

kn rollout undo ds/agent

k taint node gw1 mend:NoSchedule; k cordon gw2; kn label ds/agent looked=again  # upstream does not count anew by itself

change ds/agent '{"spec":{"updateStrategy":{"rollingUpdate":{"maxSurge":1,"maxUnavailable":0}}}}'; kn set image ds/agent c=three

k taint node gw1 mend-

does exit-1 --field-selector spec.nodeName=gw3

change ds/agent '{"spec":{"template":{"spec":{"hostNetwork":true,"nodeSelector":{"topology.kubernetes.io/zone":"zone-1"}}}}}'

ASKS='cpu: 9' workload DaemonSet big

kn delete ds/agent --cascade=orphan
