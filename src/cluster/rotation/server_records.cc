// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation/server_records.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agentless.h"
#include "cluster/tokens/bootstrap_token.h"
#include "cluster/tokens/token_gate.h"
#include "pki/integrity.h"

namespace coracle::cluster {

namespace {

constexpr Duration kWarnAtRetryDelay = seconds(5);
constexpr size_t kCertificatesMax = 1000;  // of one user
constexpr int64_t kExpiredKept = 32;       // likewise; the latest

}  // namespace

Result<std::string> add_certificate(json::Node record,
                                    std::string_view certificate_pem,
                                    const Identity& identity,
                                    const ClusterTime& time) {
  const Wall now = time.now();
  const pki::CertificateFacts facts = TRY(pki::read_certificate(certificate_pem));
  if (!pki::check_issued_by(certificate_pem, identity.ca_bundle))
    return fail(Code::kConflict,
                "the CA of the running server differs from the CA in the data directory");
  const std::string pins = bundle_pins(identity.ca_bundle);
  const bool by_current = pki::check_issued_by(certificate_pem, identity.ca_pem).has_value();
  const std::vector<std::string_view> issuers = split(pins, ',');
  api::UserRecord user = api::read_user_record(record);
  user.name = facts.common_name;
  // A revoked certificate stays listed while that alone refuses it, and an expired one while that
  // alone accepts it: the clock may be wrong. For that reason the latest that have expired stay
  // too.
  using Certificate = api::UserRecord::Certificate;
  int64_t surplus = std::ranges::count_if(user.certificates,
                                          [&](const Certificate& each) {
                                            return each.expired || each.expires < now;
                                          }) -
                    kExpiredKept;
  const bool is_full = user.certificates.size() >= kCertificatesMax;
  std::erase_if(user.certificates, [&](const Certificate& each) {
    if (!has_word(pins, ',', each.issuer)) return true;
    if (each.revoked) return user.unlisted_revoked;
    if (!each.expired && each.expires >= now) return false;
    return is_full || (surplus-- > 0 && !user.unlisted_revoked);
  });
  if (user.certificates.size() >= kCertificatesMax)
    return fail(Code::kConflict,
                join({"user \"", user.name, "\" has too many credentials; revoke the user first"}));
  user.certificates.push_back({TRY(pki::serial_number(certificate_pem)), facts.organizations,
                               std::string(by_current ? issuers.front() : issuers.back()),
                               facts.not_after, false, now, time.is_estimate()});
  return user.text();
}

std::string forwarded_address(const api::State& state, std::string_view server) {
  json::Tree tree;
  const api::ObjectRef record =
      state.get(api::kConfigMap, api::kRecordNamespace, api::record_name("server", server));
  return std::string(api::parse_record(record, tree)["forwarded"].string());
}

ServerRecords::ServerRecords(const CredentialContext& context, ServerRecordOptions options)
    : context_(context),
      options_(std::move(options)),
      admin_record_(api::record_name("user", "admin")),
      update_(context, *this) {
  subscription_ += context_.store.subscribe({this, &ServerRecords::on_change});
  std::erase_if(options_.first_tokens, [this](const BootstrapToken& token) {
    if (!context_.store.get(api::kConfigMap, api::kRecordNamespace,
                            api::record_name("token", token.id)))
      return false;
    if (TokenGate(context_.client, context_.clock).find(token.id).secret != token.secret)
      LOG(kWarn,
          "cluster: --token is ignored: a token with its ID was stored before; use another ID, or "
          "`coracle token create`",
          kv("id", token.id));
    return true;
  });
  check();
}

void ServerRecords::check() {
  writer_.schedule_now();
}

bool ServerRecords::is_token_pending() const {
  return options_.first_tokens.size() > (token_stored_ ? 1U : 0U);
}

void ServerRecords::on_change(const api::Change& change) {
  if (change.after->name() == admin_record_) check();
}

void ServerRecords::reconcile() {
  if (update_.is_running()) return;
  if (!options_.first_tokens.empty())
    return start(Task::kToken, api::record_name("token", options_.first_tokens.back().id));
  json::Tree tree;
  const auto stored = [&](const std::string& name) {
    return api::parse_record(context_.store.get(api::kConfigMap, api::kRecordNamespace, name),
                             tree);
  };
  if (!is_admin_accepted(stored(admin_record_))) return start(Task::kAdmin, admin_record_);
  const std::string admin_list =
      api::record_name(api::kAdminCertificatesRecord, options_.node_name);
  if (!admin_list_text(stored(admin_list)).empty()) return start(Task::kAdminList, admin_list);
  const std::string token_ids = api::record_name(api::kServerTokensRecord, options_.node_name);
  if (!options_.token_ids.empty() && stored(token_ids)["ids"].string() != options_.token_ids)
    return start(Task::kTokenIds, token_ids);
  const std::string name = api::record_name("server", options_.node_name);
  const json::Node names = stored(name);
  if (names ? json::write(names) != names_text()
            : options_.has_extra_names || options_.is_agentless || !options_.forwarded.empty())
    start(Task::kNames, name);
}

void ServerRecords::start(Task task, std::string record) {
  task_ = task;
  update_.start(std::move(record));
}

Result<std::string> ServerRecords::revise(json::Node record) {
  if (task_ == Task::kToken && record) token_stored_ = true;
  if (task_ == Task::kAdmin) {
    if (is_admin_accepted(record)) return std::string();
    TRY(context_.updater.wait_until_idle(update_));
    if (refused_admin_.empty()) refused_admin_ = context_.identity.admin.certificate_pem;
    if (refused_admin_ == context_.identity.admin.certificate_pem)
      return context_.updater.update({.renews_admin = true}, update_);
    return add_certificate(record, context_.identity.admin.certificate_pem, context_.identity,
                           context_.time);
  }
  // At a first start the API server is still creating the namespaces.
  if (!context_.store.get(api::kNamespace, {}, api::kRecordNamespace))
    return fail(Code::kUnavailable, "kube-system does not exist yet");
  if (task_ == Task::kNames) return names_text();
  if (task_ == Task::kTokenIds) return join({R"({"ids":")", options_.token_ids, R"("})"});
  if (task_ == Task::kAdminList) return admin_list_text(record);
  return token_stored_ ? join({R"({"id":")", options_.first_tokens.back().id, R"("})"}) : "";
}

void ServerRecords::on_updated(Result<> outcome) {
  refused_admin_.clear();
  if (!outcome) {
    warn_if_lasting(outcome.error());
    return writer_.back_off();
  }
  if (task_ == Task::kToken && !token_stored_) return store_token();
  if (task_ == Task::kToken) options_.first_tokens.pop_back();
  token_stored_ = false;
  if (task_ == Task::kAdmin) LOG(kInfo, "cluster: the administrator's kubeconfig was renewed");
  has_warned_ = false;
  writer_.continue_after(outcome);
}

void ServerRecords::warn_if_lasting(const Error& error) {
  if (writer_.backoff_delay() >= kWarnAtRetryDelay && !std::exchange(has_warned_, true))
    LOG(kWarn, "cluster: cannot write a credential record yet", kv("error", error.message));
}

void ServerRecords::store_token() {
  const BootstrapToken& token = options_.first_tokens.back();
  api::Call call;
  call.key = {&api::kSecret, std::string(kTokenNamespace), token_secret_name(token.id)};
  call.body = token_secret_body(token);
  writer_.submit(std::move(call), {this, &ServerRecords::on_answer});
}

void ServerRecords::on_answer(Result<api::ObjectRef> answer) {
  token_stored_ = answer || answer.error().code == Code::kAlreadyExists;
  if (!token_stored_) warn_if_lasting(answer.error());
}

std::string ServerRecords::names_text() const {
  json::Tree tree;
  const json::Node names = tree.make_object().array("names");
  for (const std::string& name : context_.options.dns_names) {
    if (name != options_.node_name) names.append(std::string_view(name));
  }
  for (const Ip& address : context_.options.addresses)
    tree.root().array("addresses").append(std::string_view(address.text()));
  if (options_.is_agentless) tree.root().set(kAgentlessKey, true);
  if (!options_.forwarded.empty())
    tree.root().set("forwarded", std::string_view(options_.forwarded));
  return json::write(tree.root());
}

// The latest certificates of this server's admin.kubeconfig, so that they can be revoked with it.
std::string ServerRecords::admin_list_text(json::Node record) const {
  constexpr size_t kListedMax = 8;
  const std::string& pem = context_.identity.admin.certificate_pem;
  const Result<std::string> serial = pki::serial_number(pem);
  api::UserRecord list = api::read_user_record(record);
  if (!serial ||
      std::ranges::count(list.certificates, *serial, &api::UserRecord::Certificate::serial) > 0)
    return {};
  const Result<std::string> added = add_certificate({}, pem, context_.identity, context_.time);
  json::Tree tree;
  if (!added || !tree.parse(*added)) return {};
  if (list.certificates.size() >= kListedMax) list.certificates.erase(list.certificates.begin());
  list.name = options_.node_name;
  list.certificates.push_back(api::read_user_record(tree.root()).certificates.front());
  return list.text();
}

// Expiry is left to the periodic renewal.
bool ServerRecords::is_admin_accepted(json::Node record) const {
  if (!record) return true;
  const Result<std::string> serial = pki::serial_number(context_.identity.admin.certificate_pem);
  return !serial || api::read_user_record(record).accepts(*serial, Wall{});
}

}  // namespace coracle::cluster
