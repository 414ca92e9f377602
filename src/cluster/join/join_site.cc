// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/join_site.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/network/agent_link.h"
#include "api/node_labels.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "cluster/certificate_renewal.h"
#include "cluster/join.h"
#include "cluster/join/key_handler.h"
#include "cluster/join/key_repair.h"
#include "cluster/join/serving_address.h"
#include "cluster/name_claim.h"
#include "cluster/node_identity.h"
#include "cluster/status_answer.h"
#include "config/release.h"
#include "pki/digest.h"
#include "pki/integrity.h"
#include "pki/join_token.h"
#include "pki/token.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kAuthority = "/coracle/v1/authority";
constexpr std::string_view kJoin = "/coracle/v1/join";
constexpr std::string_view kRenew = "/coracle/v1/renew";
constexpr uint32_t kAttemptsMax = 20;  // of a write that others are faster with

// What the device says about itself.
struct Wish {
  std::string role;
  std::string node;
  std::string public_key;
  std::string taints = {};  // JSON; a node may not change them later
  std::string hardware = {};
  std::string fallback_name = {};
};

Result<Wish> read_wish(json::Node body) {
  Wish wish{std::string(body["role"].string()), std::string(body["nodeName"].string()),
            std::string(body["publicKey"].string())};
  if (body["taints"].is_array()) wish.taints = json::write(body["taints"]);
  if (wish.role != "agent" && wish.role != "server")
    return fail(Code::kBadRequest, "role: must be agent or server");
  const std::string problem = api::dns1123_subdomain_problem(wish.node);
  if (!problem.empty()) return fail(Code::kBadRequest, join({"nodeName: ", problem}));
  if (wish.role == "agent" && wish.public_key.empty())
    return fail(Code::kBadRequest, "publicKey: required");
  wish.hardware = body["hardware"].string();
  wish.fallback_name = body["fallbackName"].string();
  for (const char* key : {"hardware", "fallbackName"}) {
    if (const std::string why = api::label_value_problem(body[key].string()); !why.empty())
      return fail(Code::kBadRequest, join({key, ": ", why}));
  }
  return wish;
}

// The same at each try of one device to become one node. Who repeats the key of an agent gets a
// certificate that only the agent can use; a server shows the one it joins with to nobody else.
std::string device_of(const Wish& wish) {
  if (wish.public_key.empty()) return {};  // a server that comes back
  return hex(pki::sha256(join({wish.role, " ", wish.node, " ", wish.public_key})).substr(0, 8));
}

// The device asks again, as it does not after any other refusal.
Error busy() {
  return fail(Code::kUnavailable, "too many concurrent join requests; try again later");
}

// A revoked device may still hold any token that existed when it was revoked.
Result<> check_token_is_new(const api::NodeRecord& record, const BootstrapToken& token) {
  if (record.revocations == 0 || !has_word(record.refused_tokens, ' ', token.uid)) return {};
  return fail(
      Code::kForbidden,
      join({"node \"", record.name, "\" was revoked after this token was created; ", kMakeToken}));
}

}  // namespace

// --- One device on its way in

class JoinSite::Joining final : public RecordUpdate::Editor {
 public:
  Joining(JoinSite& site, http::Response& response, http::Request request, Wish wish)
      : site_(site),
        response_(&response),
        request_(std::move(request)),
        wish_(std::move(wish)),
        device_(device_of(wish_)),
        record_(site.context_, *this) {}

  // Checks the token and counts its use before anything is given away.
  void start();

 private:
  enum class Step : uint8_t { kCount, kClaim, kAdmit, kNode, kGiveBack };
  void on_answer(Result<api::ObjectRef> answer);
  void on_admitted(Result<std::string> answer_json);
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  Result<> check_name_is_free() const;
  Result<> check_claim() const;
  void claim_name();
  bool count(int64_t uses);
  void give_back(Error why);
  void admit();
  void put_record();
  void put_node();
  void finish();
  void fail_with(const Error& error);
  void refuse(const Error& error);  // the last word

  JoinSite& site_;
  http::Response* response_;
  const http::Request request_;
  const Wish wish_;
  const std::string device_;
  RecordUpdate record_;
  budget::Reservation place_;  // among the joins of its address
  BootstrapToken given_;       // without an ID: a server that comes back
  Step step_ = Step::kCount;
  std::string for_server_;  // JSON
  uint32_t attempts_ = 0;
  std::string token_;  // whose use was counted, by its id
  Error refusal_;      // told when that was undone
  Handle calls_;
};

void JoinSite::Joining::start() {
  step_ = Step::kCount;
  place_.open(site_.joins_, budget::address_owner(request_.peer_address));
  // The device asks again after a 503, and gives up after most other refusals.
  if (!place_.try_resize(1)) return refuse(fail(Code::kUnavailable, place_.refusal().message));
  if (wish_.role == "server" && site_.is_a_server(request_, wish_.node)) return admit();
  const Result<BootstrapToken> token = site_.gate_.check(request_, wish_.role, device_);
  if (!token) return fail_with(token.error());
  given_ = *token;
  if (const Result<> free = check_name_is_free(); !free) return fail_with(free.error());
  // Before the record is written, which locks out the device that has the name.
  if (wish_.role == "agent") {
    if (const Result<> usable = pki::check_public_key(wish_.public_key); !usable)
      return fail_with(fail(Code::kBadRequest, "publicKey: " + usable.error().message));
  }
  if (!token->uses) return claim_name();
  token_ = token->id;
  if (!count(-1)) fail_with(unknown_token());
}

Result<> JoinSite::Joining::check_name_is_free() const {
  const api::State& state = site_.client_.state();
  const bool agent = wish_.role == "agent";
  Result<> claim = check_claim();
  if (!claim && !wish_.fallback_name.empty()) return claim;
  if (agent) TRY(site_.check_agent_name(wish_.node));
  const api::NodeRecord record = TRY(api::find_node_record(state, wish_.node));
  TRY(check_token_is_new(record, given_));
  // The Node of a revoked device stays Ready for a while.
  const api::ObjectRef node = state.get(api::kNode, {}, wish_.node);
  if (!node || record.is_revoked() || (!device_.empty() && record.identity == device_))
    return claim;
  TRY(check_name(*node, request_.peer_address, agent));
  return claim;
}

Result<> JoinSite::Joining::check_claim() const {
  return check_name_claim(
      site_.context_.store, site_.context_.store.membership().members(),
      {wish_.node, wish_.fallback_name, wish_.hardware, device_, request_.peer_address});
}

// The record orders devices that want one name at the same time. A server writes it twice, because
// its admission would remove the member of that name.
void JoinSite::Joining::claim_name() {
  if (wish_.role != "server") return admit();
  step_ = Step::kClaim;
  put_record();
}

// False: there is nothing to count.
bool JoinSite::Joining::count(int64_t uses) {
  std::optional<api::Call> call = site_.gate_.counting(token_, device_, uses);
  if (!call) return false;
  calls_ += site_.client_.submit(std::move(*call), {this, &Joining::on_answer});
  return true;
}

// A device that was not admitted has used nothing.
void JoinSite::Joining::give_back(Error why) {
  step_ = Step::kGiveBack;
  refusal_ = std::move(why);
  if (!count(+1)) refuse(refusal_);
}

void JoinSite::Joining::admit() {
  step_ = Step::kAdmit;
  if (wish_.role != "server") return put_record();
  json::Tree tree;
  const Result<json::Node> body = tree.parse(request_.body);
  Result<Handle> admission =
      site_.servers_->admit(body ? *body : json::Node(), {this, &Joining::on_admitted});
  if (!admission) return on_admitted(admission.error());
  calls_ += std::move(*admission);
}

void JoinSite::Joining::on_admitted(Result<std::string> answer_json) {
  if (!answer_json) return fail_with(answer_json.error());
  for_server_ = std::move(*answer_json);
  put_record();
}

void JoinSite::Joining::put_record() {
  if (given_.id.empty()) return put_node();
  record_.start(api::record_name("node", wish_.node));
}

Result<std::string> JoinSite::Joining::revise(json::Node record) {
  api::NodeRecord node = api::read_node_record(record);
  TRY(check_token_is_new(node, given_));
  // The state is confirmed now; before, this server may not have seen the token's deletion.
  if (site_.gate_.find(given_.id).uid != given_.uid) return unknown_token();
  if (step_ == Step::kClaim || wish_.role == "agent") TRY(check_claim());
  node.name = wish_.node;
  node.hardware = wish_.hardware;
  node.device = device_;
  if (step_ == Step::kClaim) return node.text();
  node.identity = wish_.role == "agent" ? std::string_view(device_) : api::kServerIdentity;
  node.token = given_.id;
  return node.text();
}

void JoinSite::Joining::on_updated(Result<> outcome) {
  if (!outcome) return fail_with(outcome.error());
  step_ == Step::kClaim ? admit() : put_node();
}

void JoinSite::Joining::put_node() {
  step_ = Step::kNode;
  const bool agent = wish_.role == "agent";
  const api::ObjectRef stored = site_.client_.state().get(api::kNode, {}, wish_.node);
  if (stored && given_.id.empty()) return finish();
  const std::string identity = agent ? device_ : "";
  api::Call call;
  call.key = {&api::kNode, {}, wish_.node};
  call.verb = stored ? api::CallVerb::kMergePatch : api::CallVerb::kCreate;
  call.body = stored ? takeover_patch(identity, wish_.hardware)
                     : new_node_body(wish_.node, identity, wish_.taints);
  calls_ += site_.client_.submit(std::move(call), {this, &Joining::on_answer});
}

void JoinSite::Joining::on_answer(Result<api::ObjectRef> answer) {
  if (answer && step_ == Step::kGiveBack) return refuse(refusal_);
  if (answer) return step_ == Step::kCount ? claim_name() : finish();
  const Code code = answer.error().code;
  const bool raced =
      code == Code::kConflict || code == Code::kAlreadyExists || code == Code::kNotFound;
  if (!raced) return fail_with(answer.error());
  if (++attempts_ > kAttemptsMax) return fail_with(busy());
  if (step_ == Step::kGiveBack) return give_back(std::move(refusal_));
  return step_ == Step::kCount ? start() : put_node();
}

void JoinSite::Joining::finish() {
  json::Tree tree;
  const json::Node answer = tree.make_object();
  site_.add_terms(answer);
  if (wish_.role == "agent") {
    const Result<std::string> made =
        site_.issue(wish_.node, device_, wish_.public_key, request_.peer_address);
    if (!made) return fail_with(made.error());
    answer.set("certificate", std::string_view(*made));
    answer.set("cluster", std::to_string(site_.context_.store.membership().cluster()));
  } else {
    json::Tree more;
    const Result<json::Node> parsed = more.parse(for_server_);
    if (parsed) answer.set("server", *parsed);
  }
  LOG(kInfo, "daemon: a device joined", kv("node", wish_.node), kv("role", wish_.role),
      kv("from", request_.peer_address));
  response_->answer(200, "application/json", json::write(answer));
  site_.ended(*this);
}

void JoinSite::Joining::fail_with(const Error& error) {
  const bool counted = !token_.empty() && step_ != Step::kCount && step_ != Step::kGiveBack;
  if (counted) return give_back(error);
  refuse(step_ == Step::kGiveBack ? refusal_ : error);
}

void JoinSite::Joining::refuse(const Error& error) {
  if (!has_reason(error, kUseFallbackName))
    log_unreported("daemon: join request rejected",
                   {kv("node", wish_.node), kv("role", wish_.role),
                    kv("from", request_.peer_address), kv("error", error.message)});
  answer_status(*response_, error);
  site_.ended(*this);
}

// --- A token that this server may not have seen yet

class JoinSite::Confirmation final {
 public:
  Confirmation(JoinSite& site, http::Request request, http::Response& response)
      : site_(site),
        request_(std::move(request)),
        response_(response) {}

  void start() {
    confirmation_ = site_.context_.store.confirm({this, &Confirmation::on_confirmed});
    if (!confirmation_.is_pending()) on_confirmed({});
  }

  void on_confirmed(Result<> outcome) {
    const auto self = site_.confirming_.extract(&response_);
    static_cast<void>(place.try_resize(0));
    if (!outcome)
      return answer_status(response_, fail(Code::kUnavailable, outcome.error().message));
    site_.serve_token_request(request_, response_);
  }

  budget::Reservation place;  // among the joins of its address

 private:
  JoinSite& site_;
  const http::Request request_;
  http::Response& response_;
  Handle confirmation_;
};

bool JoinSite::names_unknown_token(const http::Request& request) const {
  std::string id;
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == "token" && id.empty()) id = value;
  }
  const std::string_view header = request.header("authorization");
  if (const auto token = pki::parse_join_token(header.substr(header.find(' ') + 1))) id = token->id;
  return !id.empty() && gate_.find(id).secret.empty();
}

// The device gives up after a refusal, so that must not come from a state that lags.
void JoinSite::confirm_then_serve(http::Request&& request, http::Response& response) {
  const budget::Owner owner = budget::address_owner(request.peer_address);
  auto made = std::make_unique<Confirmation>(*this, std::move(request), response);
  made->place.open(joins_, owner);
  if (!made->place.try_resize(1)) return answer_status(response, busy());
  Confirmation& confirmation = *(confirming_[&response] = std::move(made));
  confirmation.start();
}

void JoinSite::serve_token_request(const http::Request& request, http::Response& response) {
  if (request.path == kAuthority) return show_authority(request, response);
  begin_join(request, response);
}

// --- The site

JoinSite::JoinSite(http::Site& next,
                   api::Client& client,
                   const RecordContext& context,
                   budget::Pool& joins,
                   const Identity& identity,
                   JoinTerms terms)
    : next_(next),
      client_(client),
      context_(context),
      joins_(joins),
      identity_(identity),
      terms_(std::move(terms)),
      gate_(client, context.clock),
      instances_(client, context.clock) {}

JoinSite::~JoinSite() = default;

void JoinSite::on_request(http::Request&& request, http::Response& response) {
  if (!request.path.starts_with("/coracle/") || request.path == api::kHeartbeatPath) {
    if (const Result<> device = check_device(request); !device)
      return answer_status(response, device.error());
    return next_.on_request(std::move(request), response);
  }
  const bool get = request.path == kAuthority;
  if (!get && request.path != kJoin && request.path != kRenew && request.path != kKeysPath)
    return answer_status(response, fail(Code::kNotFound, "path not found"));
  if (request.method != (get ? "GET" : "POST"))
    return answer_status(response, fail(Code::kMethodNotAllowed, "method not allowed"));
  if (const Result<> open = gate_.check_patience(request.peer_address); !open)
    return answer_status(response, open.error());
  if (records_ != nullptr && records_->is_token_pending() &&
      (request.path == kJoin || !request.query.empty()))
    return answer_status(response, fail(Code::kUnavailable, "the server is starting"));
  if (!join_refusal_.empty() && (request.path == kJoin || !request.query.empty()))
    return answer_status(response, fail(Code::kUnavailable, join_refusal_));
  if (request.path == kRenew) return renew(request, response);
  if (request.path == kKeysPath)
    return KeyHandler(identity_, servers_, gate_, context_.random).handle(request, response);
  if (names_unknown_token(request)) return confirm_then_serve(std::move(request), response);
  serve_token_request(request, response);
}

// The authenticator refuses a device that was replaced or revoked; that one must not count as an
// instance of its node.
Result<> JoinSite::check_device(const http::Request& request) {
  const http::PeerIdentity& peer = request.peer;
  const std::string_view name = api::certified_node(peer.common_name);
  const std::string_view instance = request.header(kInstanceHeader);
  if (!peer.verified || name.empty() || instance.empty()) return {};
  const api::ObjectRef node = client_.state().get(api::kNode, {}, name);
  if (!node || node->text().find(instance) != std::string_view::npos) return {};
  TRY(api::check_node_certificate(client_.state(), peer.common_name, peer.organizations));
  return instances_.admit(*node, api::identity_of(peer.organizations), instance,
                          request.peer_address);
}

// A server whose store is damaged comes back without a token. It signs its request with the CA's
// key. One that has missed the start of a rotation has only the old key, which may have leaked:
// that counts only for a present member, from the address of that member.
bool JoinSite::is_a_server(const http::Request& request, std::string_view name) const {
  const auto is_signed_with = [&](const std::string& key) {
    const Result<std::string> claims = pki::verify_token(request.header(kServerProofHeader), key);
    return claims && *claims == server_proof_claims(request.body);
  };
  if (is_signed_with(identity_.newest_ca_key())) return true;
  if (!identity_.rotation || !is_signed_with(identity_.rotation->from.ca.key_pem)) return false;
  return std::ranges::any_of(
      context_.store.membership().members(), [&](const store::Member& member) {
        const Result<port::Endpoint> address = parse_server(member.api_address);
        return member.name == name && address && address->host == request.peer_address;
      });
}

// An agent's certificate is valid for serving under its name.
Result<> JoinSite::check_agent_name(std::string_view name) const {
  const auto& members = context_.store.membership().members();
  const api::ObjectRef node = context_.store.get(api::kNode, {}, name);
  if (std::ranges::any_of(members, [&](const store::Member& each) { return each.name == name; }) ||
      (node && is_node_of_member(*node, members)))
    return fail(Code::kConflict, join({"\"", name,
                                       "\" is the name of a server of this cluster; choose another "
                                       "with --node-name, or first run `coracle member remove ",
                                       name, "` on a server"}));
  if (!is_reserved_name(context_.store, terms_.server_names, name)) return {};
  return fail(Code::kConflict, join({"\"", name,
                                     "\" is reserved as a DNS name of the API servers or a "
                                     "Service; choose another with --node-name"}));
}

void JoinSite::on_drained(http::Response& response) {
  if (!joining_.contains(&response) && !confirming_.contains(&response)) next_.on_drained(response);
}

void JoinSite::on_gone(http::Response& response) {
  if (joining_.erase(&response) + confirming_.erase(&response) == 0) next_.on_gone(response);
}

void JoinSite::ended(Joining& joining) {
  for (auto at = joining_.begin(); at != joining_.end(); ++at) {
    if (at->second.get() != &joining) continue;
    joining_.erase(at);
    return;
  }
}

// The code lets the bearer of a token without a pin believe the authority; to others it says
// nothing.
void JoinSite::show_authority(const http::Request& request, http::Response& response) {
  json::Tree tree;
  const json::Node answer = tree.make_object();
  answer.set("authority", std::string_view(identity_.ca_pem));
  answer.set("time", rfc3339(context_.clock.trusted()));
  for (const auto& [name, id] : http::parse_query(request.query)) {
    if (name != "token") continue;
    if (const Result<> open = gate_.check_patience(request.peer_address); !open)
      return answer_status(response, open.error());
    const BootstrapToken token = gate_.find(id);
    if (token.secret.empty()) {
      gate_.count_failure(request.peer_address);
      continue;
    }
    answer.set("code", std::string_view(pki::authority_code(identity_.ca_pem, token.secret)));
    break;
  }
  response.answer(200, "application/json", json::write(answer));
}

void JoinSite::begin_join(const http::Request& request, http::Response& response) {
  json::Tree tree;
  const Result<json::Node> body = tree.parse(request.body);
  if (!body) return answer_status(response, body.error());
  Result<Wish> wish = read_wish(*body);
  if (!wish) return answer_status(response, wish.error());
  // Only release 0.1.0 lacks "release". The "version" of 0.2.0 says 0.1.0, too.
  const Result<> fits = check_release(
      wish->role == "server", (*body)["release"].string((*body)["version"].string()),
      is_known_server(context_.store, context_.store.membership().members(), wish->node));
  if (!fits) return answer_status(response, fits.error());
  if (wish->role == "server" && servers_ == nullptr)
    return answer_status(
        response, fail(Code::kUnavailable,
                       "this server does not accept new servers; use another address in --join"));
  auto joining = std::make_unique<Joining>(*this, response, request, std::move(*wish));
  Joining& started = *joining;
  joining_[&response] = std::move(joining);
  started.start();
}

Result<std::string> JoinSite::issue(std::string_view node,
                                    std::string_view identity,
                                    std::string_view public_key,
                                    std::string_view source) {
  pki::CertificateOptions options;
  options.common_name = join({"system:node:", node});
  options.organizations = {"system:nodes", join({api::kIdentityGroup, identity}),
                           std::string(api::kRestrictedLabelsGroup)};
  options.dns_names = {std::string(node)};
  options.addresses =
      serving_addresses(source, {context_.store, context_.store.membership().members(),
                                 identity_.server.certificate_pem, terms_});
  // Release 0.1.0 admitted agents under such names. They keep their access, but cannot serve.
  const bool reserved = is_reserved_name(context_.store, terms_.server_names, node);
  if (reserved)
    LOG(kWarn,
        "cluster: a node has a reserved name; logs and exec fail until it joins under another",
        kv("node", node));
  options.usage = reserved ? pki::Usage::kClient : pki::Usage::kServerAndClient;
  const Wall now = context_.clock.trusted();
  options.not_before = Wall{std::max<int64_t>(0, now.ns - kCertificateBackdate.ns)};
  options.not_after = now + terms_.certificate_life;
  return pki::certify(options, public_key, {identity_.ca_key_pem, identity_.ca_pem},
                      context_.random);
}

void JoinSite::add_terms(json::Node answer) const {
  answer.set("authority", std::string_view(identity_.ca_bundle));
  put_networks(answer, terms_);
  const json::Node servers = answer.array("servers");
  servers.append(std::string_view(terms_.own_address));
}

// --- The next certificate

Result<std::string> JoinSite::make_renewal(json::Node body, std::string_view source) {
  const std::string_view certificate = body["certificate"].string();
  TRY(pki::check_issued_by(certificate, identity_.ca_bundle));
  const pki::CertificateFacts facts = TRY(pki::read_certificate(certificate));
  const std::string_view name = api::certified_node(facts.common_name);
  const std::string_view identity = api::identity_of(facts.organizations);
  if (name.empty() || identity.empty())
    return fail(Code::kForbidden, "only agent certificates can be renewed");
  const std::string old_key = TRY(pki::certificate_public_key(certificate));
  const std::string claims = TRY(pki::verify_token(body["proof"].string(), old_key));
  json::Tree tree;
  const json::Node proof = TRY(tree.parse(claims));
  const std::string_view public_key = body["publicKey"].string();
  if (proof["publicKey"].string() != public_key)
    return fail(Code::kForbidden, "the proof of possession does not match the public key");
  const api::ObjectRef node = client_.state().get(api::kNode, {}, name);
  if (!node)
    return fail(Code::kForbidden, join({"node \"", name,
                                        "\" was removed from the cluster; join "
                                        "again with a token: ",
                                        kMakeToken}));
  TRY(api::check_node_certificate(client_.state(), facts.common_name, facts.organizations));
  if (!TRY(api::find_user_record(client_.state(), facts.common_name))
           .accepts(TRY(pki::serial_number(certificate)), context_.clock.trusted()))
    return fail(Code::kUnauthorized, "the certificate was revoked");
  // Whoever has the old CA's key can forge the certificate, but not the key that the identity is a
  // hash of.
  if (identity_.rotation && device_of({"agent", std::string(name), old_key}) != identity)
    return fail(Code::kForbidden, join({"the certificate is not for the key that the node joined "
                                        "with; join again with a token: ",
                                        kMakeToken}));
  return issue(name, identity, public_key, source);
}

void JoinSite::renew(const http::Request& request, http::Response& response) {
  json::Tree tree;
  const Result<json::Node> body = tree.parse(request.body);
  if (!body) return answer_status(response, body.error());
  const Result<std::string> made = make_renewal(*body, request.peer_address);
  if (!made) {
    gate_.count_failure(request.peer_address);
    log_unreported("daemon: certificate renewal request rejected",
                   {kv("from", request.peer_address), kv("error", made.error().message)});
    return answer_status(response, made.error());
  }
  json::Tree answer_tree;
  const json::Node answer = answer_tree.make_object();
  add_terms(answer);
  answer.set("certificate", std::string_view(*made));
  response.answer(200, "application/json", json::write(answer));
}

}  // namespace coracle::cluster
