// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/k3s_options.h"

#include <algorithm>

#include "base/bytes.h"
#include "config/option_values.h"

namespace coracle {

namespace {

struct K3sAnswer {
  std::string_view names;  // separated by spaces; "*" at the end of one matches any rest
  std::string_view text;
};

// The first row that matches counts.
constexpr K3sAnswer kK3sAnswers[] = {
    {"cluster-init", "remove it; a server without `join` creates a cluster that others can join"},
    {"cluster-reset-restore-path", "use `coracle restore FILE`"},
    {"agent-token agent-token-file",
     "give agents' token as `token` and that of servers as `server-token`, or use `coracle token "
     "create --role agent`"},
    {"https-listen-port supervisor-port apiserver-port", "use `port`"},
    {"apiserver-bind-address", "use `bind-address`"},
    {"flannel-iface", "use `node-interface`"},
    {"node-external-dns node-internal-dns", "add the names of a server to `tls-san`"},
    {"tls-san-security", "remove it; the certificate never has names from clients' requests"},
    {"with-node-id", "remove it; a generic host name gets a unique suffix, or set `node-name`"},
    {"write-kubeconfig-group", "use `write-kubeconfig` with a setgid directory of that group"},
    {"debug v vmodule", "use `log-level: debug`"},
    {"log alsologtostderr", "the daemon logs to standard error, which the init system collects"},
    {"disable no-deploy",
     "remove it; no add-ons are deployed. For servicelb, use `load-balancer: none`; DNS, local "
     "storage and metrics are built in"},
    {"servicelb-namespace", "remove it; LoadBalancer Services need no Pods"},
    {"disable-helm-controller helm-job-image",
     "remove it; there is no Helm controller, and charts are installed with helm"},
    {"disable-cloud-controller kube-cloud-controller-*", "remove it; there is no cloud controller"},
    {"disable-network-policy",
     "remove it; NetworkPolicies are always enforced, and cost nothing while there are none"},
    {"disable-apiserver disable-controller-manager disable-scheduler disable-etcd",
     "a server runs the whole control plane; use `role: agent` for a node without it"},
    {"disable-kube-proxy", "the Service proxy is part of every node and cannot be replaced"},
    {"etcd-snapshot-schedule-cron", "use `backup-interval`"},
    {"etcd-snapshot-retention", "use `backup-retention`"},
    {"etcd-snapshot-dir", "use `backup-dir`"},
    {"etcd-disable-snapshots", "use `backup-interval: 0`"},
    {"etcd-snapshot-*", "remove it; backups have fixed names and one format"},
    {"etcd-s3-endpoint-ca-name", "it is a key of the Secret; here use `etcd-s3-endpoint-ca`"},
    {"etcd-s3*", ""},  // Coracle has all others, so this one is misspelled.
    {"etcd-* datastore-* kine-*",
     "remove it; the store is built in, and `timing` and `max-store-size` tune it"},
    {"secrets-encryption*", "remove it; Secrets are always encrypted, see `coracle secrets`"},
    {"vpn-auth*", "use `pod-encryption: wireguard`; without it Pod traffic is NOT encrypted"},
    {"flannel-*", "remove it; Pod traffic is routed directly on a link, and uses VXLAN beyond it"},
    {"egress-selector-mode", "remove it; servers reach agents over the agents' own connections"},
    {"lb-server-port disable-apiserver-lb", "remove it; agents fail over between all servers"},
    {"service-node-port-range", "the range is always 30000-32767"},
    {"default-local-storage-path", "claims are in <data-dir>/storage; mount the disk there"},
    {"kubelet-arg",
     "there is no kubelet; use `max-pods`, `eviction-hard`, `system-reserved`, "
     "`allowed-unsafe-sysctls`, `image-gc-high-threshold`, "
     "`image-gc-low-threshold`, `shutdown-grace-period`, `resolv-conf`, `cluster-dns`, "
     "`pod-manifest-path`, `kubelet-dir`, `rotate-server-certificates`, `node-ip`, `node-label` "
     "and `node-taint`"},
    {"kube-scheduler-arg", "there is no kube-scheduler; use `scheduler-profile`"},
    {"kube-apiserver-arg",
     "there is no kube-apiserver; write `oidc-NAME=VALUE` as the key `oidc-NAME: VALUE`, and "
     "likewise `authentication-config`; for others, use `audit-log-maxsize`, `certificate-life` "
     "and `tls-san`"},
    {"kube-controller-*",
     "remove it; the controllers are built in, and `node-cidr` fixes a node's Pod range"},
    {"kube-proxy-arg",
     "remove it; the proxy is built in, and its only option is `proxy-health-port`"},
    {"docker image-service-endpoint default-runtime",
     "containers run with crun, or in the CRI runtime at `container-runtime-endpoint`"},
    {"snapshotter", "remove it; image layers always use overlayfs"},
    {"pause-image", "remove it; Pods need no pause container"},
    {"embedded-registry", "remove it; nodes share images unless `disable-image-sharing` is set"},
    {"system-default-registry disable-default-registry-endpoint",
     "configure mirrors in the file that `private-registry` names"},
    {"airgap-extra-registry", "use `coracle image load --name`, or `firmware-dir`"},
    {"image-credential-provider-*", "put credentials in the file that `private-registry` names"},
    {"rootless", "Pods need root; a server with `disable-agent` does not"},
    {"selinux", "containers get no SELinux labels"},
    {"protect-kernel-defaults", "remove it; `coracle check` tests the kernel"},
    {"prefer-bundled-bin", "remove it; no programs are bundled"},
    {"nonroot-devices",
     "remove it; a device of the option `device` belongs to the container's user"},
    {"enable-pprof supervisor-metrics", "remove it; the API server has /metrics and no profiler"},
};

bool matches_k3s_name(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return pattern == name;
  return name.starts_with(pattern.substr(0, pattern.size() - 1));
}

}  // namespace

void apply_flannel_backend(Config& config) {
  const std::string& backend = config.flannel_backend;
  if (backend.empty()) return;
  if (!has_word("wireguard-native vxlan host-gw", ' ', backend)) {
    config.skipped.push_back(
        join({"flannel-backend: \"", backend,
              "\" is not supported; use wireguard-native, or vxlan, which is NOT encrypted"}));
  } else if (!is_given(config, "pod-encryption")) {
    config.pod_encryption = backend == "wireguard-native" ? "wireguard" : "none";
    config.given.emplace_back("pod-encryption");
  } else if (backend == "wireguard-native" && config.pod_encryption == "none") {
    config.skipped.emplace_back(
        "flannel-backend: wireguard-native contradicts pod-encryption: none; remove one of them");
  }
}

std::string_view answer_to_k3s_option(std::string_view name) {
  for (const K3sAnswer& answer : kK3sAnswers) {
    for (const std::string_view pattern : split(answer.names, ' ')) {
      if (matches_k3s_name(pattern, name)) return answer.text;
    }
  }
  return {};
}

}  // namespace coracle
