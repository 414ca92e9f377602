// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/credential_handler.h"

#include <algorithm>
#include <span>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/separated.h"
#include "cluster/node_identity.h"
#include "cluster/rotation/server_records.h"
#include "cluster/tokens/bootstrap_token.h"
#include "control/table.h"
#include "json/tree.h"

namespace coracle::control {

namespace {

std::vector<api::UserRecord> list_users(const api::State& state) {
  std::vector<api::UserRecord> users;
  for (const api::ObjectRef& each : api::list_by_prefix(
           state, api::kConfigMap, api::kRecordNamespace, join({api::kRecordPrefix, "user-"}))) {
    json::Tree tree;
    users.push_back(api::read_user_record(api::parse_record(each, tree)));
  }
  return users;
}

}  // namespace

// The words are: noun, verb, subject, and "force" or nothing.
class CredentialHandler::Command final : cluster::RecordUpdate::Editor {
 public:
  Command(CredentialHandler& owner,
          uint64_t token,
          std::span<const std::string> words,
          bool as_json)
      : owner_(owner),
        context_(owner.context_),
        token_(token),
        what_(join({words[0], " ", words[1]})),
        subject_(words[2]),
        force_(words[3] == "force"),
        as_json_(as_json),
        update_(context_, *this) {
    update_.start(record_name());
  }

 private:
  std::string record_name();
  Result<std::string> revise(json::Node record) override;
  Result<std::string> revoke_node(api::NodeRecord node);
  Result<std::string> revoke_admin_certificates(api::UserRecord admin);
  Result<std::string> revoke_user(api::UserRecord user);
  Result<std::string> rotate(cluster::RotationRecord record);
  std::string_view state_of(const api::UserRecord::Certificate& certificate,
                            std::string_view pins) const;
  std::string credential_table() const;
  std::string credentials_json() const;
  std::string rotation_status() const;
  void on_updated(Result<> outcome) override;
  void on_answer(Result<api::ObjectRef> answer);

  CredentialHandler& owner_;
  const cluster::CredentialContext& context_;
  const uint64_t token_;
  const std::string what_;
  std::string subject_;
  const bool force_;
  const bool as_json_;
  cluster::RecordUpdate update_;
  std::string serial_;                      // of the one certificate to revoke
  std::vector<std::string> doomed_tokens_;  // names of Secrets to delete
  bool update_again_ = false;               // after those are deleted
  bool has_deleted_tokens_ = false;
  // Those of a former server, which go into the record of the user admin in a second update.
  std::vector<api::UserRecord::Certificate> admin_certificates_;
  bool revokes_admin_ = false;
  std::string text_;
  Handle calls_;
};

std::string CredentialHandler::Command::record_name() {
  if (what_ == "node revoke") return api::record_name("node", subject_);
  if (what_.starts_with("certificate")) return std::string(cluster::kRotationRecord);
  if (what_ == "credential add") {
    const Result<pki::CertificateFacts> facts = pki::read_certificate(subject_);
    return api::record_name("user", facts ? facts->common_name : "");
  }
  for (const api::UserRecord& user : list_users(context_.store)) {
    for (const api::UserRecord::Certificate& each : user.certificates) {
      if (!serial_.empty() || each.serial.substr(0, kCredentialIdLength) != subject_) continue;
      serial_ = each.serial;
      subject_ = user.name;
    }
  }
  return api::record_name("user", subject_);
}

Result<std::string> CredentialHandler::Command::revise(json::Node record) {
  doomed_tokens_.clear();
  if (revokes_admin_) return revoke_admin_certificates(api::read_user_record(record));
  if (what_ == "node revoke") return revoke_node(api::read_node_record(record));
  if (what_ == "credential revoke") return revoke_user(api::read_user_record(record));
  if (what_ == "credential add") {
    context_.clock.note_expiry(TRY(pki::read_certificate(subject_)).not_after);
    return cluster::add_certificate(record, subject_, context_.identity, context_.time);
  }
  if (what_.starts_with("certificate")) return rotate(cluster::read_rotation_record(record));
  text_ = as_json_ ? credentials_json() : credential_table();
  return std::string();
}

Result<std::string> CredentialHandler::Command::revoke_node(api::NodeRecord node) {
  const auto& members = context_.store.membership().members();
  if (std::ranges::any_of(members,
                          [&](const store::Member& each) { return each.name == subject_; }))
    return fail(
        Code::kConflict,
        join({"\"", subject_, "\" is a server and holds the CA's key: use `coracle node retire ",
              subject_, "`, or first `coracle member remove ", subject_, "`"}));
  if (node.name.empty() && !force_ && !context_.store.get(api::kNode, {}, subject_))
    return fail(Code::kNotFound,
                join({"node \"", subject_, "\" not found; if its Node was deleted, add --force"}));
  text_ = join({"node ", subject_,
                " is revoked; a device can join under this name only with a new token\n"});
  node.name = subject_;
  node.identity.clear();
  node.hardware.clear();
  node.device.clear();
  ++node.revocations;
  node.refused_tokens.clear();
  json::Tree ids_tree;
  const api::ObjectRef ids = context_.store.get(
      api::kConfigMap, api::kRecordNamespace, api::record_name(api::kServerTokensRecord, subject_));
  const std::string_view configured = api::parse_record(ids, ids_tree)["ids"].string();
  size_t left = 0;
  for (const api::ObjectRef& secret : cluster::list_token_secrets(context_.store)) {
    node.refused_tokens += join({secret->uid(), " "});
    const std::string id(secret->name().substr(cluster::token_secret_name("").size()));
    if (id != node.token && !has_word(configured, ' ', id)) {
      ++left;
      continue;
    }
    doomed_tokens_.emplace_back(secret->name());
    text_ +=
        join({"token ", id,
              id == node.token ? ", which it joined with," : ", which it was started with,",
              " is revoked too; other devices that have yet to join with it need a new one\n"});
  }
  if (left > 0)
    text_ +=
        "other join tokens exist; revoke any that were stored on the device (`coracle token "
        "list`)\n";
  json::Tree tree;
  const api::ObjectRef listed =
      context_.store.get(api::kConfigMap, api::kRecordNamespace,
                         api::record_name(api::kAdminCertificatesRecord, subject_));
  admin_certificates_ = api::read_user_record(api::parse_record(listed, tree)).certificates;
  const bool was_server = cluster::is_known_server(context_.store, members, subject_);
  if (!admin_certificates_.empty())
    text_ += "its admin.kubeconfig is revoked too\n";
  else if (was_server)
    text_ +=
        "its admin.kubeconfig is unknown and still valid; `coracle credential revoke admin` ends "
        "it\n";
  if (was_server || !admin_certificates_.empty())
    text_ +=
        "unless the device is reset, its disk has the CA's key; run `coracle certificate "
        "rotate-ca`\n";
  return node.text();
}

Result<std::string> CredentialHandler::Command::revoke_admin_certificates(api::UserRecord admin) {
  admin.name = "admin";
  for (api::UserRecord::Certificate certificate : admin_certificates_) {
    std::erase_if(admin.certificates, [&](const api::UserRecord::Certificate& each) {
      return each.serial == certificate.serial;
    });
    certificate.revoked = true;
    admin.certificates.push_back(std::move(certificate));
  }
  return admin.text();
}

Result<std::string> CredentialHandler::Command::revoke_user(api::UserRecord user) {
  if (user.name.empty() && subject_ != "admin" && !force_)
    return fail(
        Code::kNotFound,
        join({"no credential or user \"", subject_,
              "\" is listed; --force revokes the unlisted certificates of a user of this name"}));
  user.name = subject_;
  for (api::UserRecord::Certificate& each : user.certificates)
    each.revoked = each.revoked || serial_.empty() || each.serial == serial_;
  user.unlisted_revoked = user.unlisted_revoked || serial_.empty();
  text_ = join({serial_.empty() ? "every certificate" : "one certificate", " of user ", subject_,
                " is revoked\n"});
  if (subject_ == "admin" && serial_.empty())
    text_ += "each server writes a new admin kubeconfig\n";
  return user.text();
}

Result<std::string> CredentialHandler::Command::rotate(cluster::RotationRecord record) {
  if (what_ == "certificate status") return std::string();
  if (what_ == "certificate finish") TRY(owner_.rotation_.finish(record, force_));
  if (what_ == "certificate finish") return record.text();
  // A lost server has every join token. They go first, so that none survives a crash.
  if (!record.is_active()) {
    for (const api::ObjectRef& secret : cluster::list_token_secrets(context_.store))
      doomed_tokens_.emplace_back(secret->name());
  }
  update_again_ = !doomed_tokens_.empty() && !std::exchange(has_deleted_tokens_, true);
  if (update_again_) return std::string();
  TRY(owner_.rotation_.begin(record, update_));
  return record.text();
}

std::string_view CredentialHandler::Command::state_of(
    const api::UserRecord::Certificate& certificate, std::string_view pins) const {
  if (certificate.revoked) return "revoked";
  if (!has_word(pins, ',', certificate.issuer)) return "rotated out";
  const bool is_over = certificate.expired || certificate.expires < context_.clock.trusted();
  return is_over ? "expired" : "valid";
}

std::string CredentialHandler::Command::credentials_json() const {
  const std::string pins = cluster::bundle_pins(context_.identity.ca_bundle);
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  const json::Node unlisted = tree.root().array("unlistedRevokedUsers");
  for (const api::UserRecord& user : list_users(context_.store)) {
    for (const api::UserRecord::Certificate& each : user.certificates) {
      const json::Node item = items.append_object();
      item.set("id", each.serial.substr(0, kCredentialIdLength));
      item.set("serial", each.serial);
      item.set("user", user.name);
      set_strings(item, "groups", each.groups);
      item.set("expires", rfc3339(each.expires));
      item.set("state", state_of(each, pins));
    }
    if (user.unlisted_revoked) unlisted.append(user.name);
  }
  return json::write(tree.root());
}

std::string CredentialHandler::Command::credential_table() const {
  const auto row = [](std::string_view id, std::string_view user, std::string_view groups,
                      std::string_view expires, std::string_view state) {
    return join({cell(id, 15), cell(user, 20), cell(groups, 24), cell(expires, 23), state, "\n"});
  };
  std::string text = row("ID", "USER", "GROUPS", "EXPIRES", "STATE");
  const std::string pins = cluster::bundle_pins(context_.identity.ca_bundle);
  for (const api::UserRecord& user : list_users(context_.store)) {
    for (const api::UserRecord::Certificate& each : user.certificates) {
      text += row(each.serial.substr(0, kCredentialIdLength), user.name,
                  each.groups.empty() ? "-" : separated(each.groups, ","), rfc3339(each.expires),
                  state_of(each, pins));
    }
    if (user.unlisted_revoked) text += row("(unlisted)", user.name, "-", "-", "revoked");
  }
  return text;
}

std::string CredentialHandler::Command::rotation_status() const {
  const cluster::RotationRecord record = cluster::find_rotation_record(context_.store);
  const std::string pins = cluster::bundle_pins(context_.identity.ca_bundle);
  std::vector<std::string> servers;
  if (record.is_active())
    servers = record.behind(context_.store.membership().members(), record.phase);
  std::vector<std::string> agents;
  for (const api::ObjectRef& node : owner_.rotation_.nodes_behind(record))
    agents.emplace_back(node->name());
  if (as_json_) {
    json::Tree tree;
    const json::Node status = tree.make_object();
    status.set("rotation", cluster::phase_name(record.phase));
    set_strings(status, "trustedCAs", split(pins, ','));
    set_strings(status, "waitingForServers", servers);
    set_strings(status, "waitingForAgents", agents);
    return json::write(status);
  }
  std::string text =
      join({"rotation: ", cluster::phase_name(record.phase), "\ntrusted CAs: ", pins, "\n"});
  if (!servers.empty()) text += join({"waiting for servers: ", separated(servers, ","), "\n"});
  if (!agents.empty()) text += join({"waiting for agents: ", separated(agents, ","), "\n"});
  return text;
}

void CredentialHandler::Command::on_updated(Result<> outcome) {
  if (outcome && !doomed_tokens_.empty()) {
    api::Call call;
    call.verb = api::CallVerb::kDelete;
    call.key = {&api::kSecret, std::string(cluster::kTokenNamespace), doomed_tokens_.back()};
    doomed_tokens_.pop_back();
    return calls_ += context_.client.submit(std::move(call), {this, &Command::on_answer});
  }
  if (outcome && !admin_certificates_.empty() && !std::exchange(revokes_admin_, true))
    return update_.start(api::record_name("user", "admin"));
  if (outcome && update_again_) return update_.start(record_name());
  if (what_.starts_with("certificate")) text_ = rotation_status();
  if (outcome && what_.ends_with("revoke"))
    LOG(kInfo, "daemon: credentials revoked", kv("command", what_), kv("subject", subject_));
  owner_.replies_.answer(token_, outcome ? Result<std::string>(text_) : outcome.error());
  owner_.commands_.remove_if([this](const Command& each) { return &each == this; });
}

void CredentialHandler::Command::on_answer(Result<api::ObjectRef> answer) {
  if (answer || answer.error().code == Code::kNotFound) return on_updated({});
  on_updated(fail(answer.error().code,
                  "cannot delete a join token; run the command again: " + answer.error().message));
}

CredentialHandler::CredentialHandler(const cluster::CredentialContext& context,
                                     ControlReplies& replies)
    : context_(context),
      replies_(replies),
      rotation_(context) {}

CredentialHandler::~CredentialHandler() = default;

bool CredentialHandler::take(uint64_t token, const std::vector<std::string>& words) {
  constexpr std::string_view kCommands =
      "node revoke,credential add,credential list,credential revoke,certificate begin,certificate "
      "finish,certificate status";
  if (words.size() == 5 &&
      (asks_for_json(words, "credential list") || asks_for_json(words, "certificate status"))) {
    commands_.emplace_back(*this, token, std::span(words).subspan(1), true);
    return true;
  }
  if (words.size() != 4 || !has_word(kCommands, ',', join({words[0], " ", words[1]}))) return false;
  commands_.emplace_back(*this, token, words, false);
  return true;
}

}  // namespace coracle::control
