// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/former_cluster.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/network_files.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/former_server.h"
#include "cluster/startup/node_name.h"
#include "json/checksum.h"
#include "store/backup/fence.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

constexpr const char* kFoundClusterFile = "/found-cluster.json";
constexpr const char* kSeparateClusterFile = "/separate-cluster";  // written by --force
// For so long after a first start, an answer without proof stops a server that is not in use yet.
constexpr Duration kTrustUnproven = minutes(5);
constexpr Duration kPeersHaveCalled = minutes(1);  // after a start, if they run
constexpr size_t kCallersMax = 16;
constexpr int kSearchesPerCaller = 8;  // its first calls follow each other within one search

Result<> save_found(port::Disk& disk, const std::string& data_dir, const FoundCluster& found) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("server", std::string_view(endpoint_text(found.server)));
  root.set("relation", static_cast<int64_t>(found.relation));
  root.set("proven", found.is_proven);
  if (found.is_deferred) root.set("deferred", true);
  const std::string text = json::write_checked(root);
  const Result<std::string> present = disk.read_file(data_dir + kFoundClusterFile);
  if (present && *present == text) return {};
  return disk.replace_file(data_dir + kFoundClusterFile, text, 0600);
}

std::optional<FoundCluster> load_found(port::Disk& disk, const std::string& data_dir) {
  const Result<std::string> text = disk.read_file(data_dir + kFoundClusterFile);
  if (!text) return std::nullopt;
  json::Tree tree;
  const Result<json::Node> root = json::parse_checked(tree, *text);
  if (!root) return std::nullopt;
  const Result<port::Endpoint> server = parse_server((*root)["server"].string());
  if (!server) return std::nullopt;
  return FoundCluster{*server, static_cast<Relation>((*root)["relation"].integer()), 0,
                      (*root)["proven"].boolean(), (*root)["deferred"].boolean()};
}

bool is_ignored(const FoundCluster& found, const Config& config) {
  return found.is_deferred && (config.join.empty() || config.token.empty());
}

std::string describe(const FoundCluster& found, const Config& config) {
  const std::string cluster = "the cluster of the server at " + endpoint_text(found.server);
  if (found.relation == Relation::kHasToken) return cluster + " has the same token";
  if (found.relation == Relation::kHasName)
    return join({cluster, " has a server named ", config.node_name});
  return cluster + " has a server with the address of this device";
}

Error refuse_second_cluster(const FoundCluster& found, const Config& config) {
  return fail(Code::kConflict,
              join({"no new cluster is created, because ", describe(found, config),
                    ". To join it, run `coracle server --join ", endpoint_text(found.server),
                    " --token TOKEN` with a token from `coracle token create --role server` there; "
                    "to create a separate cluster, run `coracle server --force` once"}));
}

}  // namespace

Result<bool> prepare_search(Host host, const Config& config) {
  port::Disk& disk = host.disk();
  const std::string& data_dir = config.data_dir;
  if (is_loopback_host(config.bind_address)) return false;
  std::optional<FoundCluster> found = load_found(disk, data_dir);
  if (found && found->relation == Relation::kHasGrown) return false;
  if (config.force && (found || !has_server_state(disk, data_dir))) {
    TRY(disk.replace_file(data_dir + kSeparateClusterFile, "", 0600));
    TRY(forget_found_cluster(disk, data_dir));
    return false;
  }
  if (found && is_ignored(*found, config)) found.reset();
  if (found && !disk.stat(data_dir + kJoinedFile) && has_server_state(disk, data_dir)) {
    TRY(set_server_state_aside(disk, data_dir));
    static_cast<void>(host.links().remove_link(config.bridge));  // it has that cluster's addresses
  }
  if (has_server_state(disk, data_dir)) return false;
  const bool may_create = config.join.empty() && !has_agent_state(disk, data_dir);
  // Without a token, the start is not delayed: FormerClusterWatch has its answer a moment later.
  return may_create && !disk.stat(data_dir + kSeparateClusterFile) &&
         (!config.token.empty() || found);
}

Result<> use_search_result(port::Disk& disk, Config& config, std::optional<FoundCluster> found) {
  const std::string& data_dir = config.data_dir;
  if (!found) found = load_found(disk, data_dir);
  if (!found || is_ignored(*found, config)) return {};
  TRY(save_found(disk, data_dir, *found));
  if (!found->is_proven || found->relation == Relation::kHasToken || config.token.empty())
    return refuse_second_cluster(*found, config);
  LOG(kWarn, "cluster: joining the former cluster of this server instead of creating one",
      kv("reason", describe(*found, config)));
  config.join = endpoint_text(found->server);
  if (!config.server_token.empty()) std::swap(config.token, config.server_token);
  return {};
}

std::optional<port::Endpoint> found_server(port::Disk& disk, const std::string& data_dir) {
  const std::optional<FoundCluster> found = load_found(disk, data_dir);
  return found && !found->is_deferred ? std::optional(found->server) : std::nullopt;
}

Result<> forget_found_cluster(port::Disk& disk, const std::string& data_dir) {
  if (!disk.stat(data_dir + kFoundClusterFile)) return {};
  TRY(disk.remove(data_dir + kFoundClusterFile));
  return disk.sync_directory(data_dir);
}

FormerClusterWatch::FormerClusterWatch(const Parts& parts, Callback<> on_found)
    : parts_(parts),
      on_found_(std::move(on_found)),
      started_(parts.host.clock().now()),
      search_(
          parts.host, parts.network, parts.config, {this, &FormerClusterWatch::on_search_ended}),
      warnings_(parts.client, parts.host.clock()),
      next_(parts.host.clock().timer(*this)) {
  const std::optional<FoundCluster> saved = load_found(parts.host.disk(), parts.config.data_dir);
  is_deferred_ = saved && saved->is_deferred;
  port::Disk& disk = parts.host.disk();
  is_settled_ = disk.stat(parts.config.data_dir + kJoinedFile) ||
                disk.stat(parts.config.data_dir + kSeparateClusterFile);
  if (is_deferred_) refuse_joins(*saved);
  subscription_ +=
      parts_.membership.subscribe_to_standing({this, &FormerClusterWatch::on_standing});
  search();
}

void FormerClusterWatch::search() {
  const store::Membership& membership = parts_.membership;
  // A server that was removed from a cluster of two sees one member as well, and must stay out.
  if (membership.members().size() > 1 || membership.standing().removed) return end_warning();
  if (is_loopback_host(parts_.config.bind_address)) return;
  SearchOptions options{membership.cluster(), membership.standing().self,
                        parts_.identity.ca_key_pem};
  for (const auto& [host, searches] : callers_)
    options.hosts.push_back(host);
  search_.start(std::move(options));
}

void FormerClusterWatch::on_refused_caller(const std::string& host) {
  if (parts_.membership.members().size() > 1) return;
  if (callers_.size() >= kCallersMax && !callers_.contains(host)) callers_.erase(callers_.begin());
  int& searches = callers_[host];
  if (searches == 0) backoff_.reset();  // a search that is under way does not ask this host
  if (searches == kSearchesPerCaller) return;
  ++searches;
  search();
}

// A search finds the port of its API, if the others have a leader.
void FormerClusterWatch::on_unknown_member(const std::string& host) {
  if (parts_.membership.members().size() > 1) return;
  unknown_member_ = host;
  on_refused_caller(host);
}

void FormerClusterWatch::on_search_ended(const std::optional<FoundCluster>& found) {
  next_->arm(parts_.host.clock().now() + backoff_.next());
  const std::vector<store::Member>& members = parts_.membership.members();
  const std::string unknown = std::exchange(unknown_member_, {});
  if (members.size() > 1) return;
  if (found && found->relation == Relation::kHasGrown) return restart_with(*found);
  if (!unknown.empty())
    return restart_with(
        {{unknown, static_cast<uint16_t>(parts_.config.port)}, Relation::kHasGrown, 0, true});
  if (!found || found->relation == Relation::kHasToken) {
    if (parts_.host.clock().now() - started_ >= kPeersHaveCalled) end_warning();
    return;
  }
  // A restored or reset cluster is meant to replace the one that it finds.
  const bool is_recovered = store::first_version_of(parts_.membership.cluster()) != 0;
  if (!is_recovered && !is_settled_) on_expected_elsewhere(*found);
}

void FormerClusterWatch::on_expected_elsewhere(const FoundCluster& found) {
  const Config& config = parts_.config;
  const bool is_new =
      parts_.is_first_start && parts_.host.clock().now() - started_ < kTrustUnproven;
  if ((found.is_proven || is_new) && is_unused()) return restart_with(found);
  refuse_joins(found);
  if (std::exchange(has_warned_, true)) return;
  const std::string message =
      join({"this server runs a cluster of its own, but ", describe(found, config),
            ". To give up this cluster and join that one, stop this server and run `coracle server "
            "--join ",
            endpoint_text(found.server),
            " --token TOKEN`; to keep both, start it once with `coracle server --force`"});
  FoundCluster deferred = found;
  deferred.is_deferred = is_deferred_ = true;
  const auto save = [&disk = parts_.host.disk(), data_dir = config.data_dir, deferred] {
    return save_found(disk, data_dir, deferred);
  };
  job_queue().submit(port::make_job(port::IfCancelled::kRun, save, [](const Result<>&) {}));
  LOG(kError, "cluster: another cluster expects this server", kv("error", message));
  warnings_.add(config.node_name, "SecondCluster", message);
  write_daemon_status(parts_.host.disk(), config.run_dir, {false, message});
}

// With a common token, a new device could join either cluster.
void FormerClusterWatch::refuse_joins(const FoundCluster& found) {
  if (!found.is_proven) return;
  parts_.joins.refuse_joins(join({"this server admits no device, because ",
                                  describe(found, parts_.config), "; run `coracle status` on it"}));
}

void FormerClusterWatch::end_warning() {
  port::Disk& disk = parts_.host.disk();
  const std::string& data_dir = parts_.config.data_dir;
  if (std::exchange(has_warned_, false)) remove_daemon_status(disk, parts_.config.run_dir);
  parts_.joins.refuse_joins({});
  if (!std::exchange(is_deferred_, false)) return;
  const auto forget = [&disk, data_dir] { return forget_found_cluster(disk, data_dir); };
  job_queue().submit(port::make_job(port::IfCancelled::kRun, forget, [](const Result<>&) {}));
}

bool FormerClusterWatch::is_unused() const {
  size_t users = 0;
  const api::State& state = parts_.client.state();
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    if (node->name() != parts_.config.node_name) ++users;
  });
  for (const api::Kind* kind : {&api::kPod, &api::kPersistentVolume})
    api::for_each(state, *kind, {}, [&](const api::ObjectRef&) { ++users; });
  return users == 0;
}

void FormerClusterWatch::restart_with(const FoundCluster& found) {
  if (restarting_.is_pending() || !on_found_.is_pending() || parts_.membership.standing().removed)
    return;
  const auto save = [&disk = parts_.host.disk(), data_dir = parts_.config.data_dir,
                     found]() -> Result<> {
    TRY(save_found(disk, data_dir, found));
    if (found.relation != Relation::kHasGrown) return {};
    return store::condemn(data_dir + "/store", "it is a copy from before the other servers joined",
                          disk);
  };
  const auto restart = [this, server = found.server](const Result<>& saved) {
    if (!saved) {
      LOG(kError, "cluster: cannot record the cluster that expects this server",
          kv("error", saved.error().message));
      return;
    }
    LOG(kWarn, "cluster: found the cluster that this server belongs to; restarting",
        kv("server", endpoint_text(server)));
    on_found_.complete();
  };
  job_queue().submit(restarting_, port::make_job(port::IfCancelled::kRun, save, restart));
}

}  // namespace coracle::cluster
