// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/token_gate.h"

#include "base/bytes.h"
#include "budget/refusals.h"
#include "cluster/tokens/first_token_window.h"
#include "pki/digest.h"
#include "pki/join_token.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kBearer = "Bearer ";
constexpr size_t kDevicesBytesMax = 1024;

BootstrapToken read(const api::ObjectRef& secret) {
  json::Tree tree;
  if (!secret) return {};
  BootstrapToken token = read_token_secret(secret->parse(tree));
  token.uid = secret->uid();
  return token;
}

}  // namespace

Error unknown_token() {
  return fail(
      Code::kUnauthorized,
      join(
          {"this cluster does not know the token: it is mistyped, revoked or for another cluster; ",
           kMakeToken}));
}

Result<> TokenGate::check_patience(std::string_view address) {
  if (failures_.allows(address, clock_.now())) return {};
  budget::count_refusal("join_attempts", budget::Tier::kUnauthenticated, address);
  return fail(
      Code::kTooManyRequests,
      "too many invalid tokens from this address (the limit is 10 a minute); try again later");
}

void TokenGate::count_failure(std::string_view address) {
  failures_.spend(address, clock_.now());
}

api::ObjectRef TokenGate::secret_of(std::string_view id) const {
  return client_.state().get(api::kSecret, kTokenNamespace, token_secret_name(id));
}

BootstrapToken TokenGate::find(std::string_view id) const {
  return read(secret_of(id));
}

Result<BootstrapToken> TokenGate::check(const http::Request& request,
                                        std::string_view role,
                                        std::string_view device) {
  const std::string_view header = request.header("authorization");
  const Result<pki::JoinToken> given = pki::parse_join_token(
      header.starts_with(kBearer) ? header.substr(kBearer.size()) : std::string_view());
  if (!given) return fail(Code::kUnauthorized, given.error().message);
  BootstrapToken token = find(given->id);
  if (token.secret.empty() ||
      !pki::equal_in_constant_time(pki::sha256(token.secret), pki::sha256(given->secret))) {
    count_failure(request.peer_address);
    return unknown_token();
  }
  if (token.expires && *token.expires <= clock_.trusted()) {
    clock_.note_expiry(*token.expires);
    return fail(Code::kUnauthorized,
                join({"the token expired at ", rfc3339(*token.expires), " (the cluster time is ",
                      rfc3339(clock_.trusted()), "); ", kMakeToken}));
  }
  if (!device.empty() && token.devices.find(device) != std::string::npos) token.uses.reset();
  if (token.uses && *token.uses <= 0)
    return fail(Code::kUnauthorized, join({"the token has reached its use limit; ", kMakeToken}));
  if (role == "server" && token.role != "server")
    return fail(Code::kForbidden,
                join({"the token is valid for agents only",
                      token.description == kFirstTokenDescription
                          ? " (that of the first server admits servers only on the first day)"
                          : "",
                      "; create one for a server with `coracle token create --role server`"}));
  return token;
}

std::optional<api::Call> TokenGate::counting(std::string_view id,
                                             std::string_view device,
                                             int64_t uses) const {
  const api::ObjectRef secret = secret_of(id);
  BootstrapToken token = read(secret);
  if (!token.uses) return std::nullopt;
  std::string& devices = token.devices;
  if (const size_t at = devices.find(device); at != std::string::npos)
    devices.erase(at, device.size());
  if (uses < 0) devices += device;
  if (devices.size() > kDevicesBytesMax) devices.erase(0, device.size());
  json::Tree tree;
  const json::Node data = tree.make_object().object("data");
  data.set("coracle-uses", std::string_view(base64(std::to_string(*token.uses + uses))));
  data.set("coracle-devices", std::string_view(base64(devices)));
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kSecret, std::string(kTokenNamespace), std::string(secret->name())};
  call.body = json::write(tree.root());
  call.expected_version = secret->version();
  return call;
}

}  // namespace coracle::cluster
