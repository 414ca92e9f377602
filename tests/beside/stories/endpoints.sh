# SPDX-License-Identifier: GPL-2.0-or-later
# places: shown
pod web-a 'nodeName: gw1, hostname: a, subdomain: headless'; pod web-b 'nodeName: gw3'; IMAGE=unready pod web-c 'nodeName: gw2'

object v1 Service 'web, labels: {a: b}' 'spec: {selector: {app: web}, ports: [{name: a, port: 1, targetPort: web, appProtocol: http}, {name: b, port: 2, targetPort: none}]}'
object v1 Service headless 'spec: {selector: {app: web}, clusterIP: None, publishNotReadyAddresses: true}'
object v1 Service empty 'spec: {selector: {app: none}, ports: [{port: 1}]}'
object v1 Service afar 'spec: {selector: {app: web}, type: ExternalName, externalName: example.com}'

change svc/web '{"spec":{"trafficDistribution":"PreferClose"}}'

change svc/web '{"spec":{"trafficDistribution":"PreferSameNode"}}'

kn annotate svc/web service.kubernetes.io/topology-mode=Auto

kn annotate pod web-a lingers=; kn delete pod web-a --wait=false; does exit-0 web-b

object v1 Service hand 'spec: {ports: [{port: 1}]}'
object v1 Endpoints 'hand, labels: {a: b}, annotations: {c: d}' \
  'subsets: [{addresses: [{ip: 192.0.2.1, hostname: h}, {ip: "2001:db8::1"}], notReadyAddresses: [{ip: 192.0.2.2}], ports: [{port: 1}]}]'

change svc/hand '{"spec":{"selector":{"app":"web"}}}'

change svc/web '{"spec":{"selector":null}}'

kn delete services --all
