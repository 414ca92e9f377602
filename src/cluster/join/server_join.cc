// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/server_join.h"

#include "api/ports.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/cluster_files.h"
#include "cluster/damaged_file.h"
#include "cluster/join.h"
#include "cluster/join/former_cluster.h"
#include "cluster/member_file.h"
#include "cluster/network_files.h"
#include "cluster/startup/node_name.h"
#include "pki/join_token.h"
#include "port/erase.h"
#include "port/may_exist.h"

namespace coracle::cluster {

namespace {

std::string number_text(uint64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8)
    bytes += static_cast<char>(number >> shift);
  return hex(bytes);
}

uint64_t number_of(json::Node text) {
  uint64_t number = 0;
  for (const char c : from_hex(text.string()).value_or(""))
    number = number << 8 | static_cast<uint8_t>(c);
  return number;
}

void put_pair(json::Node to, std::string_view name, const pki::KeyAndCertificate& pair) {
  to.object(name).set("key", std::string_view(pair.key_pem));
  to.object(name).set("certificate", std::string_view(pair.certificate_pem));
}

pki::KeyAndCertificate pair_of(json::Node from) {
  return {std::string(from["key"].string()), std::string(from["certificate"].string())};
}

struct Paths {
  explicit Paths(const Config& config)
      : store(config.data_dir + "/store"),
        pki(config.data_dir + "/pki"),
        welcome(pki + "/welcome.json"),
        cluster(config.data_dir + kJoinedFile),
        networks(config.data_dir + kFoundedFile) {}
  std::string store;
  std::string pki;
  std::string welcome;   // there until the store was opened
  std::string cluster;   // stays: this device has joined, and the networks
  std::string networks;  // stays: those of a cluster that this device has begun
};

// Also a store that has lost its database. A restored store has no log before its first start.
bool has_store(port::Disk& disk, const Paths& paths) {
  for (const char* name : {"/state.db", "/state.2.db"}) {
    const Result<port::FileStat> state = disk.stat(paths.store + name);
    if (state ? state->size > 0 : state.error().code != Code::kNotFound) return true;
  }
  return port::may_exist(disk, paths.store + "/log");
}

// A new, empty cluster with the same CA would make the agents end all their Pods.
Error store_is_gone(const Config& config) {
  return fail(Code::kCorrupt,
              join({config.data_dir,
                    "/store/state.db is missing or empty, but this server was in a cluster. To "
                    "join it again, start with --join and --token; if no other server is left, "
                    "`coracle restore` a backup; to begin a new cluster, empty ",
                    config.data_dir}));
}

Result<Welcome> load_welcome(port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path));
  json::Tree tree;
  constexpr std::string_view kRemedy =
      "remove it and the directory store, and start with --join and --token";
  const Result<Welcome> welcome = read_welcome(TRY(parse_checked_file(tree, text, path, kRemedy)));
  return welcome ? welcome : damaged_file(path, welcome.error().message, kRemedy);
}

// The files that load_or_make_identity then finds.
Result<> save_keys(port::Disk& disk, const Config& config, const Welcome& welcome) {
  if (!welcome.secrets_keys.empty())
    TRY(replace_secrets_keys(disk, config.data_dir, welcome.secrets_keys));
  return save_shared_keys(Paths(config).pki, welcome.keys, disk);
}

// A member that could not keep the log would count as one that is silent; its token would be used.
Result<> check_room(port::Disk& disk, const std::string& directory) {
  constexpr uint64_t kLogBytes = uint64_t{limits::kSegments} * limits::kSegmentBytes;
  constexpr uint64_t kNeeded = kLogBytes + kLogBytes / 2;  // and a state to begin with
  TRY(disk.make_directories(directory, 0700));
  const uint64_t available = TRY(disk.space(directory)).available;
  if (available >= kNeeded) return {};
  return fail(Code::kIo,
              join({directory, " has too little free space: ", std::to_string(available >> 20),
                    " MiB; a server needs ", std::to_string(kNeeded >> 20)}));
}

}  // namespace

std::string welcome_text(const Welcome& welcome) {
  json::Tree tree;
  const json::Node to = tree.make_object();
  put_pair(to, "authority", welcome.keys.current.ca);
  put_pair(to, "peerAuthority", welcome.keys.current.peer_ca);
  to.set("serviceAccountKey", std::string_view(welcome.keys.current.service_account_key));
  to.set("caChain", welcome.keys.chain);
  if (welcome.keys.rotation) to.set("rotation", welcome.keys.rotation->text());
  to.set("secretsKeys", std::string_view(welcome.secrets_keys));
  to.set("cluster", std::string_view(number_text(welcome.joining.cluster)));
  to.set("member", std::string_view(number_text(welcome.joining.member)));
  for (const store::Member& member : welcome.joining.members) {
    const json::Node row = to.array("members").append_object();
    row.set("id", std::string_view(number_text(member.id)));
    row.set("name", std::string_view(member.name));
    row.set("voter", member.role == store::MemberRole::kVoter);
    row.set("wantsVote", member.wants_vote);
    row.set("apiAddress", std::string_view(member.api_address));
    for (const std::string& address : member.addresses)
      row.array("addresses").append(std::string_view(address));
  }
  return json::write_checked(to);
}

Result<Welcome> read_welcome(json::Node from) {
  Welcome welcome;
  KeySet& keys = welcome.keys.current;
  keys.ca = pair_of(from["authority"]);
  keys.peer_ca = pair_of(from["peerAuthority"]);
  keys.service_account_key = std::string(from["serviceAccountKey"].string());
  welcome.keys.chain = from["caChain"].string();
  if (from["rotation"])
    welcome.keys.rotation = TRY(parse_rotation_keys(from["rotation"].string(), "rotation"));
  welcome.secrets_keys = std::string(from["secretsKeys"].string());
  welcome.joining.cluster = number_of(from["cluster"]);
  welcome.joining.member = number_of(from["member"]);
  for (const json::Node row : from["members"]) {
    store::Member member;
    member.id = number_of(row["id"]);
    member.name = std::string(row["name"].string());
    member.role = row["voter"].boolean() ? store::MemberRole::kVoter : store::MemberRole::kLearner;
    member.wants_vote = row["wantsVote"].boolean();
    member.api_address = std::string(row["apiAddress"].string());
    for (const json::Node address : row["addresses"])
      member.addresses.emplace_back(address.string());
    welcome.joining.members.push_back(std::move(member));
  }
  const bool whole = !keys.ca.key_pem.empty() && !keys.peer_ca.key_pem.empty() &&
                     !keys.service_account_key.empty() && welcome.joining.cluster != 0 &&
                     welcome.joining.member != 0 && !welcome.joining.members.empty();
  if (!whole) return fail(Code::kCorrupt, "the join response is incomplete");
  return welcome;
}

Application server_application(const Layout& layout, const Layout* ip6) {
  Application application;
  application.role = "server";
  application.node_name = layout.node_name;
  json::Tree more;
  const json::Node extra = more.make_object();
  extra.set("peerAddress",
            std::string_view(host_and_port(layout.node_ip.text(), api::kMemberPort)));
  extra.set("apiAddress", std::string_view(layout.advertised));
  if (ip6 != nullptr) {
    extra.set("peerAddress6",
              std::string_view(host_and_port(ip6->node_ip.text(), api::kMemberPort)));
    extra.set("apiAddress6", std::string_view(ip6->advertised));
  }
  application.more = json::write(extra);
  return application;
}

Result<> keep_welcome(port::Disk& disk, const Config& config, const std::string& text) {
  const Paths paths(config);
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(text));
  const Welcome welcome =
      TRY(read_welcome(answer["server"]).with("invalid response from the server"));
  answer.remove("server");
  TRY(disk.make_directories(paths.pki, 0700));
  TRY(disk.remove(config.data_dir + kNetworksCopyFile));
  TRY(disk.replace_file(paths.cluster, json::write_checked(answer), 0600));
  TRY(disk.replace_file(paths.welcome, welcome_text(welcome), 0600));
  LOG(kInfo, "daemon: joined", kv("member", welcome.joining.member));
  return {};
}

Result<Application> prepare_server_join(Host machine, const Config& config) {
  if (config.token.empty())
    return fail(Code::kBadRequest,
                "--join needs --token, and so does --server; `coracle token create --role server` "
                "on a server of the "
                "cluster prints one");
  const Layout layout = TRY(make_layout(config, machine.disk(), machine.links()));
  TRY(check_room(machine.disk(), config.data_dir));
  TRY(pki::parse_join_token(config.token));
  Application application = server_application(layout);
  const std::string key = TRY(joining_key(machine, config, layout.node_name));
  application.public_key = TRY(pki::public_key_pem(key, machine.random()));
  return application;
}

Result<ServerStart> plan_server_start(port::Disk& disk, const Config& config) {
  const Paths paths(config);
  TRY(repair_networks(disk, config.data_dir));
  if (port::may_exist(disk, paths.welcome)) return ServerStart::kResumeJoin;
  if (has_store(disk, paths)) return ServerStart::kReopen;
  const bool was_member =
      port::may_exist(disk, paths.cluster) || port::may_exist(disk, paths.networks);
  if (was_member && (config.join.empty() || config.token.empty())) return store_is_gone(config);
  if (!config.join.empty()) return ServerStart::kJoin;
  if (!port::may_exist(disk, agent_identity_path(config.data_dir))) return ServerStart::kCreate;
  return fail(
      Code::kConflict,
      join({"this device is an agent of a cluster: start `coracle agent`; to make it a server "
            "of that cluster, add --join and --token; to create a new cluster, empty ",
            config.data_dir, " first"}));
}

Result<std::optional<store::Joining>> load_membership(Host machine, Config& config) {
  port::Disk& disk = machine.disk();
  const Paths paths(config);
  TRY(load_networks(disk, config));
  // Before the store exists, but not for options that are about to be refused.
  if (has_store(disk, paths) || make_layout(config, disk, machine.links()))
    save_node_name(disk, config);
  // Also if its store was begun: who lost power in between would found a cluster of his own.
  if (!port::may_exist(disk, paths.welcome)) return std::optional<store::Joining>();
  Welcome welcome = TRY(load_welcome(disk, paths.welcome));
  TRY(disk.remove(config.data_dir + kMemberFile));
  TRY(save_keys(disk, config, welcome));
  return std::optional(std::move(welcome.joining));
}

Creation key_creation(port::Disk& disk, const Config& config) {
  if (config.new_ca) return Creation::kMissingOrDamaged;
  const Paths paths(config);
  const bool has_state = has_store(disk, paths) || port::may_exist(disk, paths.cluster);
  return has_state ? Creation::kNothing : Creation::kMissing;
}

Result<> check_same_cluster(const Config& config, const Identity& identity) {
  // After a rotation the token in the configuration names a CA that is gone.
  if (!identity.ca_chain.empty() || is_token_of(config, identity.ca_bundle)) return {};
  return fail(
      Code::kConflict,
      join({"--token is for a different cluster than this device has joined; if this server was "
            "removed and the CA rotated since, move ",
            config.data_dir, "/store away; to move it to another cluster, empty ", config.data_dir,
            " first; to stay in the current cluster, start without --join"}));
}

Result<> check_wish_to_join(store::Store& store, port::Disk& disk, const Config& config) {
  const bool asks = !config.join.empty() && !config.token.empty();
  if (!asks || disk.stat(Paths(config).cluster) || store.membership().members().size() > 1)
    return {};
  size_t nodes = 0;
  api::for_each(store, api::kNode, {}, [&](const api::ObjectRef&) { nodes++; });
  if (nodes > 1) return {};
  return fail(Code::kConflict,
              join({"--join: this device has a cluster of its own, created by a start without "
                    "--join; to join another one, empty ",
                    config.data_dir, " first; to keep its own, start without --join"}));
}

Result<> finish_joining(port::Disk& disk, const Config& config) {
  const Paths paths(config);
  TRY(save_networks(disk, config));
  TRY(forget_joining_key(disk, config));
  if (disk.stat(paths.welcome)) {
    TRY(forget_found_cluster(disk, config.data_dir));
    TRY(port::erase_file(
        disk, agent_identity_path(config.data_dir)));  // of the agent that this device was
  }
  return port::erase_file(disk, paths.welcome);
}

}  // namespace coracle::cluster
