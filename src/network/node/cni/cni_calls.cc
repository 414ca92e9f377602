// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/cni/cni_calls.h"

#include "base/bytes.h"
#include "base/log.h"
#include "network/node/cni/cni_config.h"

namespace coracle::node {
namespace {

constexpr std::string_view kAttachmentsDirectory = "/networks/";
constexpr std::string_view kAttachmentSuffix = ".json";

void keep_first_error(Result<>& all, Error error, std::string_view what, std::string_view name) {
  if (all) all = std::move(error).with(join({what, name}));
}

}  // namespace

std::vector<std::string> CniNode::recorded_pods() const {
  std::vector<std::string> uids;
  const auto names = disk.list(join({data_directory, kAttachmentsDirectory}));
  if (!names) return uids;
  for (const std::string& name : *names) {
    if (name.ends_with(kAttachmentSuffix) && !name.starts_with('.'))
      uids.push_back(name.substr(0, name.size() - kAttachmentSuffix.size()));
  }
  return uids;
}

std::string CniNode::record_path(std::string_view uid) const {
  return join({data_directory, kAttachmentsDirectory, uid, kAttachmentSuffix});
}

std::string CniNode::run_path(std::string_view uid, std::string_view file) const {
  return join({run_directory, kAttachmentsDirectory, uid, file.empty() ? "" : "/", file});
}

Result<std::string> CniCalls::find_plugin(std::string_view type) const {
  for (const std::string_view directory : split(node_.search_path, ':')) {
    std::string path = join({directory, "/", type});
    if (type.find('/') == type.npos && node_.disk.stat(path)) return path;
  }
  return fail(Code::kNotFound,
              join({"the CNI plugin \"", type, "\" is not installed in ", node_.search_path}));
}

// This comes first, so that a Pod that waits for a plugin writes no record.
Result<> CniCalls::check_installed() const {
  for (const json::Node network : record_.root()["networks"]) {
    for (const json::Node plugin : network["plugins"]) {
      for (const json::Node type : {plugin["type"], plugin["ipam"]["type"]}) {
        if (!type.string().empty()) TRY(find_plugin(type.string()));
      }
    }
  }
  return {};
}

Result<> CniCalls::save() const {
  if (const std::string directory = join({node_.data_directory, kAttachmentsDirectory});
      !node_.disk.stat(directory)) {
    TRY(node_.disk.make_directories(directory));
    TRY(node_.disk.sync_directory(node_.data_directory));
  }
  // A result that nests too deeply must not make the record unreadable.
  const std::string text = json::write(record_.root());
  TRY(json::Tree().parse(text));
  return node_.disk.replace_file(node_.record_path(uid_), text, 0600);
}

// Each Pod has its own, so that an abandoned request ends with the Pod and a crash affects no
// other.
Result<> CniCalls::ensure_dhcp_daemon(json::Node network) {
  if (!uses_own_dhcp_daemon(network) || node_.host.is_running(node_.dhcp_lock(uid_))) return {};
  const std::string program = TRY(find_plugin("dhcp"));
  const port::PluginCommand command{{program, "daemon", join({"-socketpath=", kDhcpSocket})},
                                    {},
                                    node_.run_path(uid_),
                                    node_.dhcp_lock(uid_)};
  return runner_.start_daemon(command, node_.run_path(uid_, kDhcpSocket), node_.delete_timeout)
      .with("cannot start the DHCP daemon");
}

Result<std::string> CniCalls::call(std::string_view verb,
                                   std::string_view type,
                                   json::Node network,
                                   json::Node plugin) {
  const bool is_add = verb == "ADD";
  json::Tree tree;
  const json::Node input = tree.make_root(plugin);
  if (is_add || plugin["cniVersion"].string() >= "0.4.0")
    input.set("prevResult", network["result"]);
  port::PluginCommand command{
      {}, {}, node_.run_path(uid_), node_.run_path(uid_, "plugin.lock"), json::write(input)};
  command.arguments.push_back(TRY(find_plugin(type)));
  const auto set = [&](std::string_view name, std::string_view value) {
    command.environment.push_back(join({name, "=", value}));
  };
  set("CNI_COMMAND", verb);
  set("CNI_CONTAINERID", uid_);
  set("CNI_NETNS", node_.host.is_pinned(namespace_) ? namespace_ : std::string_view());
  set("CNI_IFNAME", network["selection"]["interface"].string());
  set("CNI_ARGS", cni_arguments(record_.root(), network, uid_));
  set("CNI_PATH", node_.search_path);
  set("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
  port::PluginExit exit =
      TRY(runner_.run(command, is_add ? node_.add_timeout : node_.delete_timeout));
  TRY(check_plugin_exit(exit));
  return std::move(exit.output);
}

Result<> CniCalls::add_network(json::Node network) {
  TRY(ensure_dhcp_daemon(network));
  for (const json::Node plugin : network["plugins"]) {
    const std::string_view type = plugin["type"].string();
    const Result<std::string> output = call("ADD", type, network, plugin);
    json::Tree tree;
    Result<json::Node> result = output ? parse_plugin_result(*output, tree) : output.error();
    network.set("result", TRY(std::move(result).with(join({"plugin ", type}))));
    // host-local does not sync its files, and never frees the address of one that is empty.
    const std::string leases(plugin["ipam"]["dataDir"].string());
    if (!leases.empty() && leases != node_.lease_directory())
      static_cast<void>(node_.disk.sync_file_system(leases));
  }
  return check_requests_met(network);
}

// The router that a DHCP server names would cut the Pod off from Services and the cluster DNS.
Result<> CniCalls::set_default_routes() const {
  TRY(node_.host.restore_default_routes(namespace_));
  for (const json::Node network : record_.root()["networks"]) {
    const std::string link(network["selection"]["interface"].string());
    for (const Ip& gateway : TRY(default_gateways(network)))
      TRY(node_.host.set_default_route(namespace_, link, gateway, node_.cluster_ranges));
  }
  return {};
}

Result<std::string> CniCalls::add(std::string_view record_text,
                                  const std::string& network_namespace) {
  // What an earlier sandbox still holds has the same container ID, so the next DEL frees it too.
  static_cast<void>(remove(AfterFailure::kKeepRecord));
  if (runner_.is_interrupted()) return fail(Code::kUnavailable, "interrupted");
  const json::Node record = TRY(record_.parse(record_text));
  TRY(check_installed());
  TRY(save());
  TRY(node_.disk.make_directories(node_.run_path(uid_)));
  TRY(node_.host.pin_namespace(network_namespace, namespace_));
  for (const json::Node network : record["networks"])
    TRY(add_network(network).with("network " + network_name(network)));
  TRY(set_default_routes().with("cannot set the default route"));
  TRY(save());
  return json::write(record);
}

// It goes on after a failure, so that one plugin cannot keep what the others hold.
Result<> CniCalls::delete_network(json::Node network, bool keeps_namespace) {
  Result<> all = ensure_dhcp_daemon(network);
  const auto run = [&](std::string_view type, json::Node plugin) {
    Result<std::string> done = call("DEL", type, network, plugin);
    if (!done) keep_first_error(all, std::move(done.error()), "plugin ", type);
    return done.has_value();
  };
  const bool has_namespace = node_.host.is_pinned(namespace_);
  for (size_t i = network["plugins"].size(); i-- > 0;) {
    const json::Node plugin = network["plugins"].at(i);
    const bool is_deleted = run(plugin["type"].string(), plugin);
    const std::string_view ipam = plugin["ipam"]["type"].string();
    if (ipam.empty() || (has_namespace && (is_deleted || keeps_namespace))) continue;
    // The two halves are tried apart. host-device keeps the device if its IPAM plugin fails, and
    // without a namespace it does not call that plugin.
    if (has_namespace) {
      const json::Node link_only = record_.detached(plugin);
      link_only.remove("ipam");
      run(plugin["type"].string(), link_only);
    }
    run(ipam, plugin);
  }
  return all;
}

Result<> CniCalls::remove(AfterFailure after_failure) {
  const Result<std::string> text = node_.disk.read_file(node_.record_path(uid_));
  if (!text && text.error().code == Code::kNotFound) return {};
  const Result<json::Node> record = text ? record_.parse(*text) : text.error();
  const json::Node networks = record ? (*record)["networks"] : json::Node();
  Result<> all = node_.disk.make_directories(node_.run_path(uid_));
  if (!record) keep_first_error(all, record.error(), "cannot read ", node_.record_path(uid_));
  const size_t count = networks.size();
  for (size_t i = count; i-- > 0;) {
    const json::Node network = networks.at(i);
    Result<> deleted =
        delete_network(network, network["result"] && after_failure == AfterFailure::kKeepNamespace);
    // After an ADD that failed, DEL often fails for the same reason, and would do so for ever.
    if (deleted || !network["result"])
      networks.remove_child(network);
    else
      keep_first_error(all, std::move(deleted.error()), "network ", network_name(network));
  }
  if (runner_.is_interrupted()) return fail(Code::kUnavailable, "interrupted");
  if (all || after_failure != AfterFailure::kKeepNamespace) {
    node_.host.kill(node_.dhcp_lock(uid_));
    node_.host.unpin_namespace(namespace_);
    static_cast<void>(node_.disk.remove_tree(node_.run_path(uid_)));
  }
  // The removal is not synced, since DEL may be repeated.
  if (all || after_failure == AfterFailure::kKeepNothing)
    TRY(node_.disk.remove(node_.record_path(uid_)));
  else if (networks.size() < count)
    TRY(save());
  return all;
}

void remove_all_attachments(const CniNode& node) {
  const std::unique_ptr<port::PluginRunner> runner = node.host.new_runner();
  for (const std::string& uid : node.recorded_pods()) {
    if (const Result<> removed = CniCalls(node, *runner, uid).remove(AfterFailure::kKeepRecord);
        !removed)
      LOG(kWarn, "node: cannot detach the networks of a Pod", kv("uid", uid),
          kv("error", removed.error().message));
  }
}

}  // namespace coracle::node
