// SPDX-License-Identifier: GPL-2.0-or-later
// Every option, one row each, grouped by subject. The parser, the help, the man page, the shell
// completions and docs/configuration.md are derived from these rows.
#include "config/config.h"

namespace coracle {

namespace {

// Builds one row. The type of the Config member decides the type of the option.
class OptionRow {
 public:
  constexpr OptionRow(std::string_view name, std::string_view value, std::string Config::*member)
      : OptionRow(name, value, OptionType::kText) {
    option_.text = member;
  }
  constexpr OptionRow(std::string_view name, std::string_view value, int64_t Config::*member)
      : OptionRow(name, value, OptionType::kNumber) {
    option_.number = member;
  }
  constexpr OptionRow(std::string_view name,
                      std::string_view value,
                      std::vector<std::string> Config::*member)
      : OptionRow(name, value, OptionType::kList) {
    option_.list = member;
  }
  constexpr OptionRow(std::string_view name, bool Config::*member)
      : OptionRow(name, "", OptionType::kSwitch) {
    option_.on = member;
    option_.flag_only = true;
  }

  constexpr OptionRow& of(uint32_t commands) {
    option_.commands |= commands;
    return *this;
  }
  constexpr OptionRow& begins_group(std::string_view heading) {
    option_.heading = heading;
    return *this;
  }
  constexpr OptionRow& letter(char short_name) {
    option_.letter = short_name;
    return *this;
  }
  constexpr OptionRow& default_value(std::string_view value) {
    option_.otherwise = value;
    return *this;
  }
  constexpr OptionRow& computed_default(std::string_view description) {
    option_.computed_default = description;
    return *this;
  }
  constexpr OptionRow& range(int64_t least, int64_t most) {
    option_.least = least;
    option_.most = most;
    return *this;
  }
  constexpr OptionRow& accumulates() {
    option_.accumulates = true;
    return *this;
  }
  constexpr OptionRow& flag_only() {
    option_.flag_only = true;
    return *this;
  }
  constexpr OptionRow& persistent() {  // a switch that files and the environment may set
    option_.flag_only = false;
    return *this;
  }
  constexpr Option help(std::string_view text) {
    option_.help = text;
    return option_;
  }

 private:
  constexpr OptionRow(std::string_view name, std::string_view value, OptionType type) {
    option_.name = name;
    option_.value = value;
    option_.type = type;
  }

  Option option_;
};

constexpr uint32_t kDaemons = kServer | kAgent;
constexpr uint32_t kS3Clients = kServer | kBackupCommand | kVolumeCommand;

constexpr Option kOptions[] = {
    OptionRow("config", "FILE", &Config::config)
        .begins_group("Files and logging")
        .of(kAllCommands)
        .default_value("/etc/coracle/config.yaml")
        .help("configuration file; the files FILE.d/*.yaml are read after it"),
    OptionRow("boot-config", "FILE", &Config::boot_config)
        .of(kAllCommands)
        .default_value("/boot/coracle.yaml")
        .help("provisioning file of this device, read after the configuration file if it exists"),
    OptionRow("kernel-cmdline", "FILE", &Config::kernel_cmdline)
        .of(kAllCommands)
        .default_value("/proc/cmdline")
        .help("file whose words coracle.KEY=VALUE are read after the provisioning file"),
    OptionRow("data-dir", "DIR", &Config::data_dir)
        .of(kAllCommands)
        .default_value("/var/lib/coracle")
        .help("directory of all persistent state; must not be on overlayfs"),
    OptionRow("run-dir", "DIR", &Config::run_dir)
        .of(kDaemons | kMember | kKubeconfig | kImage | kStatus | kCheck | kStop |
            kSupervisorCommand | kVolumeCommand)
        .default_value("/run/coracle")
        .help("directory of the control socket and other volatile state"),
    OptionRow("pid-file", "FILE", &Config::pid_file)
        .of(kDaemons | kStatus | kStop | kSupervisorCommand)
        .computed_default("<run-dir>/coracle.pid")
        .help("file with the process ID of the daemon"),
    OptionRow("log-file", "FILE", &Config::log_file)
        .of(kSupervisorCommand)
        .computed_default("<run-dir>/coracle.log")
        .help("where the supervisor keeps the daemon's log: 256 KiB, and as much in FILE.1"),
    OptionRow("log-level", "error|warn|info|debug", &Config::log_level)
        .of(kDaemons)
        .default_value("info")
        .help("least severe level that is logged"),

    OptionRow("role", "agent|server", &Config::role)
        .begins_group("Joining a cluster")
        .of(kDaemons | kToken)
        .computed_default("server for a new device, agent for a token")
        .help("role that `coracle start` runs, or that a new token grants; a server token is also "
              "valid for agents"),
    OptionRow("join", "HOST[:PORT],...", &Config::join)
        .of(kDaemons)
        .accumulates()
        .help("addresses or DNS names of servers of the cluster to join, tried in turn"),
    OptionRow("server", "URL", &Config::server)
        .of(kDaemons | kApiCommand)
        .computed_default("`coracle kubeconfig` uses the api-vip if the cluster has one, and "
                          "otherwise https://<node-ip>:<port>")
        .help("URL of a server. A daemon joins it if `join` is not set, a command sends its "
              "requests to it, and `coracle kubeconfig` writes it into the new file"),
    OptionRow("token", "TOKEN", &Config::token)
        .of(kDaemons)
        .help("join token; not needed after this node has joined"),
    OptionRow("token-file", "FILE", &Config::token_file)
        .of(kDaemons)
        .help("file that contains the join token"),
    OptionRow("server-token", "TOKEN", &Config::server_token)
        .of(kServer)
        .help("join token that admits servers, for the cards of servers only; the first server "
              "accepts it, and the others join with it in place of token"),
    OptionRow("disable-agent", &Config::disable_agent)
        .of(kServer | kCheck)
        .persistent()
        .help("run no Pods and register no Node; such a server needs no root, crun or nftables"),
    OptionRow("metered", &Config::metered)
        .of(kAgent)
        .persistent()
        .help("save traffic on a metered uplink; a dead agent turns NotReady after 5 minutes"),
    OptionRow("kubeconfig", "FILE", &Config::kubeconfig)
        .of(kAgent | kApiCommand)
        .computed_default("as in kubectl; on a server, <data-dir>/admin.kubeconfig")
        .help("kubeconfig for requests to the API; an agent joins an ordinary Kubernetes with it, "
              "and only then reads cluster-cidr, service-cidr, cluster-dns and cluster-domain"),
    OptionRow("ignore-network-policies", &Config::ignore_network_policies)
        .of(kAgent)
        .persistent()
        .help("on an agent of an ordinary Kubernetes: run Pods without enforcing NetworkPolicies, "
              "so that the node needs no permission to read them"),
    OptionRow("rotate-server-certificates", &Config::rotate_server_certificates)
        .of(kAgent)
        .persistent()
        .help("with kubeconfig: request the certificate of port 10250 from the cluster"),

    OptionRow("node-name", "NAME", &Config::node_name)
        .begins_group("Node")
        .of(kDaemons)
        .computed_default(
            "the host name at the first start, with a unique suffix if it is generic or taken")
        .help("name of this node"),
    OptionRow("node-ip", "IP[,IPV6]", &Config::node_ip)
        .of(kDaemons | kKubeconfig)
        .computed_default(
            "the address that reaches the other nodes, else that of the default route")
        .help("IP address of this node, or one of each family"),
    OptionRow("node-external-ip", "IP", &Config::node_external_ip)
        .of(kDaemons)
        .help("address of this node outside its NAT; the Node's ExternalIP"),
    OptionRow("node-interface", "NAME", &Config::node_interface)
        .of(kDaemons | kKubeconfig)
        .help("network interface whose address is the node's; instead of node-ip"),
    OptionRow("node-label", "KEY=VALUE", &Config::node_label)
        .of(kDaemons)
        .help("label to add when the node registers"),
    OptionRow("node-taint", "KEY[=VALUE]:EFFECT", &Config::node_taint)
        .of(kDaemons)
        .help("taint that the Node is created with"),
    OptionRow("memory-budget", "SIZE", &Config::memory_budget)
        .of(kDaemons)
        .computed_default(
            "an eighth of the RAM, or of the cgroup's limit, but at least 16Mi and at most 256Mi. "
            "A server adds to this default for each agent that is connected to it")
        .help("memory that clients, peers, webhooks and registries can make the daemon use, from "
              "16Mi to 1Gi"),
    OptionRow("shutdown-grace-period", "DURATION", &Config::shutdown_grace_period)
        .of(kDaemons | kStop)
        .computed_default("30s")
        .help("time that Pods have to exit at a shutdown and with `coracle stop`; at most 10m"),

    OptionRow("bind-address", "IP", &Config::bind_address)
        .begins_group("API server")
        .of(kDaemons)
        .default_value("0.0.0.0")
        .help("address that the API listens on"),
    OptionRow("port", "PORT", &Config::port)
        .of(kServer | kKubeconfig)
        .default_value("6443")
        .range(1, 65535)
        .help("TCP port of the API"),
    OptionRow("advertise-address", "IP", &Config::advertise_address)
        .of(kServer)
        .computed_default("node-external-ip")
        .help("outside address that is forwarded to this server's API"),
    OptionRow("advertise-port", "PORT", &Config::advertise_port)
        .of(kServer)
        .default_value("0")
        .range(0, 65535)
        .help("TCP port at advertise-address; 0 means the same as port"),
    OptionRow("api-vip", "IP", &Config::api_vip)
        .of(kServer | kKubeconfig)
        .help("free address of the servers' LAN at which a healthy server serves the API; a "
              "cluster setting"),
    OptionRow("tls-san", "NAME", &Config::tls_san)
        .of(kServer)
        .help("additional DNS name or IP address for the server certificate"),
    OptionRow("write-kubeconfig", "FILE", &Config::write_kubeconfig)
        .of(kServer | kResetCommand)
        .computed_default("<data-dir>/admin.kubeconfig")
        .help("where the server also writes the admin kubeconfig; other entries of that file stay"),
    OptionRow("write-kubeconfig-mode", "MODE", &Config::write_kubeconfig_mode)
        .of(kServer)
        .computed_default("0600")
        .help("permissions of the admin kubeconfig; other users read it as "
              "<run-dir>/admin.kubeconfig unless write-kubeconfig is set"),
    OptionRow("certificate-life", "DURATION", &Config::certificate_life)
        .of(kServer)
        .default_value("365d")
        .help("lifetime of issued certificates; they are renewed after two thirds of it; a cluster "
              "setting"),
    OptionRow("audit-log-maxsize", "MIB", &Config::audit_log_maxsize)
        .of(kServer)
        .default_value("4")
        .range(0, 1024)
        .help("maximum size of <data-dir>/audit.log in MiB; 0 disables the audit log"),
    OptionRow("scheduler-profile", "NAME=STRATEGY", &Config::scheduler_profile)
        .of(kServer)
        .help("scoring strategy for Pods whose spec.schedulerName is NAME: LeastAllocated, "
              "MostAllocated or RequestedToCapacityRatio:0=0,100=10; a cluster setting"),

    OptionRow("timing", "flash|fast", &Config::timing)
        .begins_group("Store and backups")
        .of(kServer)
        .default_value("flash")
        .help("leader election timeout: flash is up to 1.5 s, for SD cards that stall, and fast "
              "is about 0.2 "
              "s; a cluster setting"),
    OptionRow("max-store-size", "SIZE", &Config::max_store_size)
        .of(kServer)
        .default_value("2Gi")
        .help("database size above which no new objects are accepted; a cluster setting"),
    OptionRow("backup-interval", "DURATION", &Config::backup_interval)
        .of(kServer)
        .computed_default("12h in new clusters. To spare the flash, this default grows with the "
                          "state, so that the files add at most 17 MB of writes a day")
        .help("time between the backup files that this server writes to backup-dir, such as 6h or "
              "1d; 0 disables them"),
    OptionRow("backup-dir", "DIR", &Config::backup_dir)
        .of(kServer)
        .computed_default("<data-dir>/backups")
        .help("directory of scheduled backups"),
    OptionRow("backup-retention", "COUNT", &Config::backup_retention)
        .of(kServer)
        .default_value("5")
        .range(1, 10000)
        .help("number of scheduled backups to keep"),
    OptionRow("cluster-backup-interval", "DURATION", &Config::cluster_backup_interval)
        .of(kServer)
        .help("interval of the backups to the repository, and the default backup-interval; a "
              "cluster setting"),
    OptionRow("backup-repository", "[SERVER:]DIR|none", &Config::backup_repository)
        .of(kServer)
        .help("directory on another disk of this server, or of SERVER, that takes the backups "
              "instead of a bucket; a cluster setting"),
    OptionRow("backup-keep-last", "COUNT", &Config::backup_keep_last)
        .of(kServer)
        .computed_default("etcd-s3-retention, or backup-retention")
        .help("newest backups to keep in the repository, of the state and of each claim; with 0, "
              "none is ever removed; a cluster setting"),
    OptionRow("backup-keep-daily", "COUNT", &Config::backup_keep_daily)
        .of(kServer)
        .computed_default("7")
        .help("days whose last backup is also kept; a cluster setting"),
    OptionRow("backup-keep-weekly", "COUNT", &Config::backup_keep_weekly)
        .of(kServer)
        .computed_default("4")
        .help("weeks whose last backup is also kept; a cluster setting"),
    OptionRow("backup-rate-limit", "BYTES", &Config::backup_rate_limit)
        .of(kServer)
        .computed_default("none")
        .help("bytes a second to and from the repository, such as 100k; 0 for no limit; a cluster "
              "setting"),

    OptionRow("etcd-s3", &Config::s3)
        .begins_group("Backups in S3")
        .of(kServer)
        .persistent()
        .help("upload the cluster's backups to an S3 bucket"),
    OptionRow("etcd-s3-config-secret", "NAME", &Config::s3_config_secret)
        .of(kServer)
        .help("name of a Secret in kube-system that holds the options below, with their names as "
              "its keys; a cluster setting"),
    OptionRow("etcd-s3-bucket", "NAME", &Config::s3_bucket)
        .of(kServer)
        .help("name of the bucket for the backups, which must already exist"),
    OptionRow("etcd-s3-folder", "PATH", &Config::s3_folder)
        .of(kServer)
        .help("folder in the bucket that holds the backups"),
    OptionRow("etcd-s3-endpoint", "HOST[:PORT]", &Config::s3_endpoint)
        .of(kS3Clients)
        .computed_default("Amazon S3")
        .help("address of the S3 server"),
    OptionRow("etcd-s3-region", "NAME", &Config::s3_region)
        .of(kS3Clients)
        .computed_default("us-east-1")
        .help("region of the bucket"),
    OptionRow("etcd-s3-access-key", "ID", &Config::s3_access_key)
        .of(kS3Clients)
        .computed_default("$AWS_ACCESS_KEY_ID")
        .help("ID of the access key that signs the requests to the S3 server"),
    OptionRow("etcd-s3-secret-key", "KEY", &Config::s3_secret_key)
        .of(kS3Clients)
        .computed_default("$AWS_SECRET_ACCESS_KEY")
        .help("secret part of that access key"),
    OptionRow("etcd-s3-session-token", "TOKEN", &Config::s3_session_token)
        .of(kS3Clients)
        .computed_default("$AWS_SESSION_TOKEN")
        .help("session token, if the access key is a temporary one"),
    OptionRow("etcd-s3-endpoint-ca", "FILE", &Config::s3_endpoint_ca)
        .of(kS3Clients)
        .help("file with the CA certificates that verify the S3 server"),
    OptionRow("etcd-s3-skip-ssl-verify", &Config::s3_skip_ssl_verify)
        .of(kS3Clients)
        .persistent()
        .help("accept any certificate from the S3 server, without verifying it"),
    OptionRow("etcd-s3-insecure", &Config::s3_insecure)
        .of(kS3Clients)
        .persistent()
        .help("connect to the S3 server with plain HTTP instead of HTTPS"),
    OptionRow("etcd-s3-bucket-lookup-type", "auto|dns|path", &Config::s3_bucket_lookup_type)
        .of(kS3Clients)
        .computed_default("auto")
        .help("where requests name the bucket: dns puts it into the host name, path puts it into "
              "the URL's path, and auto chooses by the endpoint"),
    OptionRow("etcd-s3-proxy", "URL", &Config::s3_proxy)
        .of(kS3Clients)
        .computed_default("$HTTPS_PROXY")
        .help("HTTP proxy for the connections to the S3 server"),
    OptionRow("etcd-s3-timeout", "DURATION", &Config::s3_timeout)
        .of(kS3Clients)
        .computed_default("5m")
        .help("time limit of each request to the S3 server"),
    OptionRow("etcd-s3-retention", "COUNT", &Config::s3_retention)
        .of(kServer)
        .computed_default(
            "the value of backup-retention, or 5 if the options come from etcd-s3-config-secret")
        .help("how many of the newest backups the bucket keeps; with 0, none is ever removed"),

    OptionRow("cluster-cidr", "CIDR[,CIDR]", &Config::cluster_cidr)
        .begins_group("Network")
        .of(kDaemons | kCheck)
        .default_value("10.42.0.0/16")
        .help("Pod network; for dual stack, 10.42.0.0/16,fd42::/48"),
    OptionRow("node-cidr", "CIDR[,CIDR]", &Config::node_cidr)
        .of(kServer)
        .computed_default("the first /24 of cluster-cidr")
        .help("Pod network of the first server, inside cluster-cidr"),
    OptionRow("service-cidr", "CIDR[,CIDR]", &Config::service_cidr)
        .of(kDaemons | kStop | kCheck)
        .default_value("10.43.0.0/16")
        .help("Service network; for dual stack, 10.43.0.0/16,fd43::/112"),
    OptionRow("bridge", "NAME", &Config::bridge)
        .of(kDaemons | kStop | kCheck)
        .default_value("coracle0")
        .help("network bridge that Pods are attached to"),
    OptionRow("pod-mtu", "BYTES", &Config::pod_mtu)
        .of(kDaemons)
        .default_value("0")
        .range(0, 65535)
        .help("MTU of the Pods' interfaces; 0 follows the node's uplink"),
    OptionRow("vxlan-port", "PORT", &Config::vxlan_port)
        .of(kDaemons)
        .default_value("8472")
        .range(0, 65535)
        .help("UDP port of the tunnel to nodes in other subnets; a cluster setting, but 0 turns "
              "this node's tunnel off"),
    OptionRow("pod-encryption", "none|wireguard", &Config::pod_encryption)
        .of(kServer)
        .default_value("none")
        .help("encryption of Pod traffic between nodes; a cluster setting"),
    OptionRow("flannel-backend", "NAME", &Config::flannel_backend)
        .of(kServer)
        .help("as in k3s: wireguard-native turns pod-encryption on, vxlan and host-gw off"),
    OptionRow("wireguard-port", "PORT", &Config::wireguard_port)
        .of(kDaemons)
        .default_value("51820")
        .range(1, 65535)
        .help("UDP port of this node's WireGuard"),
    OptionRow("load-balancer", "nodes|none", &Config::load_balancer)
        .of(kServer)
        .default_value("nodes")
        .help("how Services of type LoadBalancer are exposed. With nodes, each gets an address "
              "from load-balancer-pool, or the addresses of the nodes if there is no pool. With "
              "none, Coracle leaves them to another implementation; a cluster setting"),
    OptionRow("load-balancer-pool", "RANGE", &Config::load_balancer_pool)
        .of(kServer)
        .help("addresses for Services of type LoadBalancer, as an address, a CIDR or FIRST-LAST; "
              "a cluster setting"),
    OptionRow("proxy-health-port", "PORT", &Config::proxy_health_port)
        .of(kDaemons)
        .default_value("10256")
        .range(0, 65535)
        .help("TCP port of /healthz for external load balancers; 0 turns it off"),

    OptionRow("cluster-dns", "IP", &Config::cluster_dns)
        .begins_group("DNS")
        .of(kDaemons)
        .default_value("10.43.0.10")
        .help("address of the cluster DNS, inside service-cidr"),
    OptionRow("cluster-domain", "DOMAIN", &Config::cluster_domain)
        .of(kDaemons)
        .default_value("cluster.local")
        .help("DNS domain of the cluster"),
    OptionRow("resolv-conf", "FILE", &Config::resolv_conf)
        .of(kDaemons)
        .default_value("/etc/resolv.conf")
        .help("name servers and search domains for Pods and the cluster DNS"),
    OptionRow("dns-stub", "DOMAIN=ADDRESS,...", &Config::dns_stub)
        .of(kDaemons)
        .help("name servers that this node's Pods use for a domain"),
    OptionRow("dns-host", "NAME=ADDRESS,...", &Config::dns_host)
        .of(kDaemons)
        .help("host entry that this node's Pods can resolve"),

    OptionRow("max-pods", "COUNT", &Config::max_pods)
        .begins_group("Pods and devices")
        .of(kDaemons)
        .default_value("64")
        .range(1, 250)
        .help("maximum number of Pods on this node"),
    OptionRow("eviction-hard", "SIGNAL<LIMIT,...", &Config::eviction_hard)
        .of(kDaemons)
        .computed_default(
            "memory.available below 100Mi or 5%, whichever is less; nodefs.available below 1Gi or "
            "10%, whichever is less; nodefs.inodesFree below 5%; pid.available below 2%")
        .help("thresholds at which Pods are evicted; a limit of 0 disables a signal"),
    OptionRow("system-reserved", "RESOURCE=AMOUNT,...", &Config::system_reserved)
        .of(kDaemons)
        .computed_default("memory=16Mi and 5% of the RAM, at most 256Mi; cpu=0")
        .help("CPU and memory that Pods cannot have"),
    OptionRow("allowed-unsafe-sysctls", "NAME,...", &Config::allowed_unsafe_sysctls)
        .of(kDaemons)
        .help("further sysctls that Pods may set; a name may end with *"),
    OptionRow("device", "NAME=PATTERN", &Config::device)
        .of(kDaemons)
        .help("device files that Pods can request, such as serial=/dev/ttyUSB*"),
    OptionRow("cdi-spec-dir", "DIR", &Config::cdi_spec_dir)
        .computed_default("/etc/cdi, /var/run/cdi")
        .of(kDaemons)
        .help("CDI specifications; later directories win"),
    OptionRow("device-plugin-dir", "DIR", &Config::device_plugin_dir)
        .of(kDaemons)
        .computed_default("/var/lib/kubelet/device-plugins")
        .help("where device plugins register, or none"),
    OptionRow("kubelet-dir", "DIR", &Config::kubelet_dir)
        .of(kDaemons)
        .computed_default("that path if it is writable, or else <run-dir>/kubelet")
        .help("directory that CSI drivers see as /var/lib/kubelet"),
    OptionRow("cgroup-parent", "NAME", &Config::cgroup_parent)
        .of(kDaemons | kCheck | kStop)
        .default_value("coracle")
        .help("parent cgroup of all Pods"),
    OptionRow("container-runtime-endpoint", "URL", &Config::container_runtime_endpoint)
        .of(kDaemons | kCheck)
        .help("run Pods in this CRI runtime instead of crun, such as "
              "unix:///run/containerd/containerd.sock"),
    OptionRow("crun", "FILE", &Config::crun)
        .of(kDaemons | kCheck)
        .computed_default("crun in PATH")
        .help("path of the container runtime"),
    OptionRow("shim", "FILE", &Config::shim)
        .of(kDaemons | kCheck | kStop)
        .computed_default("next to this program, then in PATH")
        .help("path of coracle-shim"),

    OptionRow("authentication-config", "FILE", &Config::authentication_config)
        .begins_group("OIDC")
        .of(kServer)
        .help("file with an AuthenticationConfiguration, to use instead of the options below; a "
              "cluster setting"),
    OptionRow("oidc-issuer-url", "URL", &Config::oidc_issuer_url)
        .of(kServer)
        .help("URL of the OpenID Connect provider whose ID tokens are accepted"),
    OptionRow("oidc-client-id", "ID", &Config::oidc_client_id)
        .of(kServer)
        .help("client ID that a token must have as its audience"),
    OptionRow("oidc-ca-file", "FILE", &Config::oidc_ca_file)
        .computed_default("the system's CA certificates")
        .of(kServer)
        .help("file with the CA certificates that verify the provider"),
    OptionRow("oidc-username-claim", "CLAIM", &Config::oidc_username_claim)
        .computed_default("sub")
        .of(kServer)
        .help("claim of the token that holds the user name"),
    OptionRow("oidc-username-prefix", "TEXT", &Config::oidc_username_prefix)
        .computed_default(
            "the issuer's URL followed by #, or no prefix if the user name is the claim email")
        .of(kServer)
        .help("text to put before each user name; the value - means no prefix"),
    OptionRow("oidc-groups-claim", "CLAIM", &Config::oidc_groups_claim)
        .of(kServer)
        .help("claim of the token that holds the user's groups"),
    OptionRow("oidc-groups-prefix", "TEXT", &Config::oidc_groups_prefix)
        .of(kServer)
        .help("text to put before each group name"),
    OptionRow("oidc-required-claim", "CLAIM=VALUE", &Config::oidc_required_claim)
        .of(kServer)
        .help("claim that a token must have, with exactly this value"),
    OptionRow("oidc-signing-algs", "LIST", &Config::oidc_signing_algs)
        .accumulates()
        .computed_default("RS256")
        .of(kServer)
        .help("algorithms with which a token may be signed"),

    OptionRow("private-registry", "FILE", &Config::private_registry)
        .begins_group("Images and firmware")
        .of(kDaemons | kImage)
        .default_value(kDefaultRegistriesFile)
        .help("registry mirrors, credentials and TLS settings, in the format of k3s"),
    OptionRow("disable-image-sharing", &Config::disable_image_sharing)
        .of(kServer | kAgent)
        .persistent()
        .help("neither get images from other nodes nor give them any"),
    OptionRow("image-gc-high-threshold", "PERCENT", &Config::image_gc_high_threshold)
        .of(kDaemons)
        .default_value("85")
        .range(0, 100)
        .help("disk usage above which unused pulled images are removed; 100 disables the removal"),
    OptionRow("image-gc-low-threshold", "PERCENT", &Config::image_gc_low_threshold)
        .of(kDaemons)
        .default_value("80")
        .range(0, 100)
        .help("disk usage at which the removal of images stops"),
    OptionRow("firmware-dir", "DIR", &Config::firmware_dir)
        .of(kDaemons | kImage)
        .default_value("/usr/lib/coracle/images")
        .help("read-only image store in the firmware, written by `coracle image unpack`"),
    OptionRow("firmware-manifests", "DIR", &Config::firmware_manifests)
        .of(kServer)
        .default_value("/usr/lib/coracle/manifests")
        .help("manifests that the server applies, besides those in <data-dir>/manifests"),
    OptionRow("pod-manifest-path", "DIR", &Config::pod_manifest_path)
        .of(kDaemons)
        .default_value("/etc/coracle/pods")
        .help("manifests of this node's static Pods"),

    OptionRow("ttl", "DURATION", &Config::ttl)
        .begins_group("Tokens and kubeconfigs")
        .of(kToken | kKubeconfig)
        .computed_default("24h for a token, 365d for a kubeconfig")
        .help("lifetime, such as 30m, 24h or 7d; 0 for no expiry"),
    OptionRow("uses", "COUNT", &Config::uses)
        .of(kToken)
        .default_value("0")
        .range(0, 100000)
        .help("number of nodes that can join with the token; 0 for no limit"),
    OptionRow("user", "USER", &Config::user)
        .of(kKubeconfig)
        .flag_only()
        .computed_default("admin")
        .help("user name in the client certificate"),
    OptionRow("group", "GROUP", &Config::group)
        .of(kKubeconfig)
        .flag_only()
        .help("group of that user"),
    OptionRow("finish", &Config::finish)
        .of(kCertificateCommand)
        .help("with rotate-ca: end the overlap and reject all old credentials"),

    OptionRow("cluster-reset", &Config::cluster_reset)
        .begins_group("Recovery")
        .of(kServer)
        .help("after the other servers are lost, make this server a one-member cluster that keeps "
              "its data"),
    OptionRow("new-ca", &Config::new_ca)
        .of(kServer)
        .help("create missing CAs and keys although cluster state exists, also in a restore from "
              "before a rotation; every agent must then "
              "join again and every kubeconfig be replaced"),
    OptionRow("rehearsal", &Config::rehearsal)
        .of(kServer)
        .flag_only()
        .help("with restore, or the first start after it: run the restored cluster cut off from "
              "every network, at all later starts too"),
    OptionRow("secrets-key", "FILE", &Config::secrets_key)
        .of(kBackupCommand | kVolumeCommand)
        .flag_only()
        .computed_default("<data-dir>/pki/secrets.key")
        .help("key file that decrypts the backup"),
    OptionRow("force", &Config::force)
        .of(kServer | kNodeCommand | kCertificateCommand | kVolumeCommand | kClaimBackupCommand |
            kResetCommand)
        .help("proceed where the command would refuse or ask. `revoke` accepts your own "
              "credential, or a name that is not listed. `rotate-ca --finish` proceeds although "
              "some nodes lack the new CA. `server` and `restore` replace former servers that "
              "still have a quorum. `server` also creates a cluster although another one expects "
              "this device. `volume` and `backup restore` may give up the present data of the "
              "claim, and delete Pods that cannot return. `backup delete` removes the only backup "
              "of a claim or of the state. `node retire` gives up the node's claims, and Pods that "
              "have no controller. `reset` asks no question"),
    OptionRow("keep-claims", &Config::keep_claims)
        .of(kResetCommand)
        .flag_only()
        .help("erase everything but the data of claims"),
    OptionRow("retirement", "ID", &Config::retirement)
        .of(kResetCommand)
        .flag_only()
        .help("set by `coracle node retire`: leave the cluster, reset without asking, and report "
              "the result in an Event"),

    OptionRow("name", "NAME", &Config::image_name)
        .begins_group("Other flags")
        .of(kImage)
        .flag_only()
        .help("with load and unpack: name for the image in the archive"),
    OptionRow("platform", "OS/ARCH[/VARIANT]", &Config::platform)
        .of(kImage)
        .flag_only()
        .computed_default("the platform of this machine")
        .help("with load and unpack: platform to select, such as linux/arm/v7"),
    OptionRow("namespace", "NAME", &Config::claim_namespace)
        .of(kVolumeCommand | kClaimBackupCommand)
        .letter('n')
        .flag_only()
        .computed_default("default; in listings, all")
        .help("namespace of the claim"),
    OptionRow("to", "NODE", &Config::target_node)
        .of(kVolumeCommand | kClaimBackupCommand)
        .flag_only()
        .help("with move, import and restore: node that gets the data"),
    OptionRow("disable-eviction", &Config::disable_eviction)
        .of(kVolumeCommand | kClaimBackupCommand | kNodeCommand)
        .flag_only()
        .help("with move, import, recover, restore and retire: delete the Pods although a "
              "disruption budget "
              "forbids it; `move --force` implies this"),
    OptionRow("context", "NAME", &Config::context)
        .of(kApiCommand)
        .flag_only()
        .help("context of the kubeconfig"),
    OptionRow("node", "NAME", &Config::node)
        .of(kDeviceCommand)
        .flag_only()
        .help("device to run the command on"),
    OptionRow("follow", &Config::follow)
        .of(kLogsCommand)
        .letter('f')
        .help("keep printing new lines"),
    OptionRow("previous", &Config::previous)
        .of(kLogsCommand)
        .letter('p')
        .help("print the last lines of earlier runs"),
    OptionRow("ui-port", "PORT", &Config::ui_port)
        .of(kUiCommand)
        .flag_only()
        .range(0, 65535)
        .computed_default("any")
        .help("port on loopback"),
    OptionRow("no-browser", &Config::no_browser).of(kUiCommand).help("only print the address"),
    OptionRow("now", &Config::now).of(kStop).help("kill the Pods at once, without hook or signal"),
    OptionRow("wait", &Config::wait)
        .of(kWaitingCommand)
        .help("try again until it succeeds or --timeout is over"),
    OptionRow("timeout", "DURATION", &Config::timeout)
        .of(kWaitingCommand)
        .flag_only()
        .computed_default("5m")
        .help("with --wait and retire: how long to try, such as 90s or 10m; 0 for no limit"),
    OptionRow("output", "text|json", &Config::output)
        .of(kListingCommand)
        .letter('o')
        .flag_only()
        .computed_default("text")
        .help("output format"),
    OptionRow("format", "text|man|markdown", &Config::format)
        .of(kHelpCommand)
        .flag_only()
        .default_value("text")
        .help("man prints the manual page, markdown the configuration reference"),
};

}  // namespace

std::span<const Option> options() {
  return kOptions;
}

std::string_view group_of(const Option& option) {
  static_assert(!kOptions[0].heading.empty());
  const Option* first = &option;
  while (first->heading.empty())
    --first;
  return first->heading;
}

}  // namespace coracle
