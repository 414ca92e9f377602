// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/status_device.h"
#include "cli/remote/user_kubeconfig.h"
#include "cluster/agent_identity.h"
#include "cluster/key_set.h"
#include "cluster/time/clock_problem.h"
#include "cluster/time/cluster_time.h"
#include "cluster/tokens/bootstrap_token.h"
#include "config/layout.h"
#include "control/control.h"
#include "json/tree.h"
#include "pki/kubeconfig.h"
#include "port/linux/machine.h"

namespace coracle::cli {

namespace {

constexpr Duration kLongestLife = seconds(int64_t{30} * 365 * 86'400);

Result<std::string> server_url(const Config& config, port_linux::Machine& machine) {
  const std::string_view host =
      std::string_view(config.server).substr(config.server.rfind('/') + 1);
  if (const std::optional<Ip> bare = parse_ip(host); bare && bare->is_ip6())
    return fail(Code::kBadRequest,
                "server: write an IPv6 address in brackets, as in https://[2001:db8::1]:6443");
  if (!config.server.empty()) return config.server;
  Result<std::string> vip =
      control::ask_daemon(machine, control::control_path(config.run_dir), {"api-vip"});
  if (vip && !vip->empty()) return vip;
  if (!vip && !config.api_vip.empty()) return api_vip_url(config);
  // What the running server wrote knows best.
  const auto written = machine.disk().read_file(kubeconfig_path(machine.disk(), config));
  if (written && config.node_ip.empty()) {
    json::Tree tree;
    const json::Node root = TRY(tree.parse_yaml(*written).with(config.kubeconfig));
    const std::string_view url = root["clusters"].at(0)["cluster"]["server"].string();
    if (!url.empty()) return std::string(url);
  }
  return TRY(make_layout(config, machine.disk(), machine.links())).local_url;
}

Result<pki::CertificateOptions> read_subject(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::vector<std::string>& words = arguments.positional;
  if (!words.empty() && !config.user.empty())
    return fail(Code::kBadRequest,
                "the user is given both as an operand and with --user; use one of them");
  pki::CertificateOptions options;
  options.common_name = words.empty() ? config.user : words[0];
  options.organizations = config.group;
  if (!words.empty())
    options.organizations.insert(options.organizations.end(), words.begin() + 1, words.end());
  if (!options.common_name.empty()) return options;
  if (!words.empty() || !config.group.empty())
    return fail(Code::kBadRequest, "a user name is required: add --user NAME");
  options.common_name = "admin";
  options.organizations = {"system:masters"};
  return options;
}

Wall cluster_time(port_linux::Machine& machine, const Config& config) {
  const Result<std::string> status =
      control::ask_daemon(machine, control::control_path(config.run_dir), {"clock"});
  if (const auto time = status ? cluster::time_in_clock_status(*status) : std::nullopt)
    return *time;
  return cluster::time_without_daemon(config.data_dir, machine.clock(), machine.disk());
}

// A proxy or another server may answer at that address, so it is only a warning.
void warn_if_not_certified(port::Disk& disk, const Config& config) {
  const Result<port::Endpoint> url = cluster::parse_server(config.server);
  const Result<std::string> pem = disk.read_file(config.data_dir + "/pki/server.crt");
  if (!url || !pem) return;
  const Result<pki::CertificateFacts> facts = pki::read_certificate(*pem);
  const std::string wildcard =
      "*" + url->host.substr(std::min(url->host.find('.'), url->host.size()));
  if (!facts ||
      std::ranges::count(facts->names, url->host) + std::ranges::count(facts->names, wildcard) > 0)
    return;
  print_error(join({"warning: this server's certificate is not valid for ", url->host,
                    "; if that is this server, add it to tls-san and restart the server\n"}));
}

// Without --user the command works without a running server, as it always did.
Result<> record(port_linux::Machine& machine,
                const Config& config,
                const std::string& certificate) {
  const Result<std::string> recorded = control::ask_daemon(
      machine, control::control_path(config.run_dir), {"credential", "add", certificate, ""});
  if (recorded) return {};
  const std::string why =
      join({"cannot record the credential (see --run-dir): ", recorded.error().message});
  if (!config.user.empty()) return fail(Code::kUnavailable, why);
  print_error(join(
      {"warning: ", why, "; it is not listed, and does not work if its user was ever revoked\n"}));
  return {};
}

}  // namespace

Result<int> run_kubeconfig(const Arguments& arguments) {
  const Config& config = arguments.config;
  port_linux::Machine machine;
  pki::CertificateOptions options = TRY(read_subject(arguments));
  const Duration life =
      TRY(cluster::parse_ttl(config.ttl.empty() ? "365d" : config.ttl).with("ttl"))
          .value_or(kLongestLife);
  options.not_before = Wall{0};
  const Wall now = cluster_time(machine, config);
  options.not_after = now + std::min(life, kLongestLife);
  if (!machine.disk().stat(config.data_dir + "/pki/ca.key"))
    TRY(refuse_on_agent(machine.disk(), config));
  const cluster::SharedKeys keys =
      TRY(cluster::load_shared_keys(config.data_dir + "/pki", cluster::Creation::kNothing,
                                    machine.disk(), machine.random(), now)
              .with("cannot load the CA (run this command on a server)"));
  const auto pair = TRY(pki::issue(options, keys.current.ca, machine.random()));
  pki::KubeconfigOptions out;
  out.server = TRY(server_url(arguments.config, machine));
  out.ca_pem = keys.current.ca.certificate_pem;
  if (keys.rotation)
    out.ca_pem +=
        (keys.rotation->switched ? keys.rotation->from : keys.rotation->to).ca.certificate_pem;
  out.certificate_pem = pair.certificate_pem;
  out.key_pem = pair.key_pem;
  out.user = options.common_name;
  TRY(record(machine, config, pair.certificate_pem));
  if (!config.server.empty()) warn_if_not_certified(machine.disk(), config);
  print(pki::kubeconfig(out));
  return 0;
}

}  // namespace coracle::cli
