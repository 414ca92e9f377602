// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/list.h"

#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/node_pods.h"
#include "apiserver/options.h"
#include "apiserver/rest/list_stream.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

Error expired_continue() {
  return fail(Code::kExpired,
              "The provided continue parameter is too old to display a consistent list result. You "
              "can start a new list without the continue parameter, or use the continue token in "
              "this response to retrieve the remainder of the results. Continuing with the "
              "provided token results in an inconsistent list - objects that were created, "
              "modified, or deleted between the time the first chunk was returned and now may "
              "show up in the list.");
}

// Upstream compacts what is older than five minutes, and its clients count on being told so.
bool is_expired(const ContinueToken& token, const ListPlan& plan) {
  const int64_t age = plan.began - token.began;
  return token.version > 0 && token.server == plan.server && age >= limits::kRingAgeMin.seconds();
}

Result<> plan_version(const Request& request, uint64_t newest, ListPlan& plan) {
  const Options& options = request.options;
  if (!options.continue_token.empty()) {
    if (!options.resource_version.empty() && options.resource_version != "0") {
      return fail(Code::kBadRequest,
                  "specifying resource version is not allowed when using continue");
    }
    const ContinueToken token = TRY(decode_continue(options.continue_token));
    plan.continued = true;
    plan.remaining = token.remaining;
    plan.after = TRY(continued_key(request, token));
    if (is_expired(token, plan)) return fail(Code::kExpired, {});
    if (token.version > 0 && token.server == plan.server) plan.began = token.began;
    plan.at = token.version > 0 ? static_cast<uint64_t>(token.version) : 0;
    return check_not_in_future(plan.at, newest);
  }
  const uint64_t wanted = parse_unsigned(options.resource_version).value_or(0);
  if (wanted == 0) return {};
  TRY(check_not_in_future(wanted, newest));
  const bool exact = options.resource_version_match == "Exact" ||
                     (options.resource_version_match.empty() && options.limit > 0);
  if (exact) plan.at = wanted;
  return {};
}

// A list of a few objects that were read by name.
class HeldRows final : public store::Rows {
 public:
  HeldRows(std::vector<api::ObjectRef> objects, uint64_t version)
      : objects_(std::move(objects)),
        version_(version) {}
  Result<bool> next(Row& row) override {
    if (next_ == objects_.size()) return false;
    const api::Object& object = *objects_[next_++];
    key_ = object.key();
    row = {key_, object.text(), object.version()};
    return true;
  }
  uint64_t version() const override { return version_; }

 private:
  const std::vector<api::ObjectRef> objects_;
  const uint64_t version_;
  std::string key_;
  size_t next_ = 0;
};

Result<std::unique_ptr<store::Rows>> open_rows(Parts& parts,
                                               const Request& request,
                                               const ListPlan& plan) {
  if (plan.at == 0 && !plan.continued) {
    return newest_rows(parts, request, plan.selection);
  }
  return parts.store.rows(plan.prefix, plan.after, plan.at);
}

}  // namespace

std::string prefix_of(const Request& request) {
  std::string prefix = api::storage_prefix(*request.kind);
  if (!request.ns.empty()) prefix += request.ns + "/";
  return prefix;
}

Result<std::unique_ptr<store::Rows>> newest_rows(Parts& parts,
                                                 const Request& request,
                                                 const Selection& selection) {
  const bool placed = !request.kind->namespaced || !request.ns.empty();
  store::Store& store = parts.store;
  std::optional<std::vector<api::ObjectRef>> few;
  if (!selection.name().empty() && placed) {
    few.emplace();
    if (api::ObjectRef object = store.get(*request.kind, request.ns, selection.name()))
      few->push_back(std::move(object));
  } else if (!selection.node().empty() && request.ns.empty() &&
             selection.node() == request.user.node()) {
    few = parts.authorizer.node_pods().read(selection.node());
  }
  if (few)
    return std::unique_ptr<store::Rows>(
        std::make_unique<HeldRows>(std::move(*few), store.version()));
  return store.rows(prefix_of(request), {}, 0);
}

Result<> check_not_in_future(uint64_t version, uint64_t newest) {
  if (version <= newest) return {};
  Error error = fail(Code::kTimeout, join({"Too large resource version: ", std::to_string(version),
                                           ", current: ", std::to_string(newest)}));
  error.causes.push_back({"ResourceVersionTooLarge", "Too large resource version", ""});
  error.retry_after_s = 1;
  return error;
}

std::string encode_continue(const ContinueToken& token) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("v", "meta.k8s.io/v1");
  out.member("rv", token.version);
  out.key("start");
  // Upstream marks "after this key" by a NUL, which the JSON reader here does not take from
  // anybody.
  out.value(std::string_view(token.after + "!"));
  out.member("server", token.server);
  out.member("began", token.began);
  if (token.remaining > 0) out.member("remaining", token.remaining);
  out.end_object();
  return base64url(text);
}

Result<std::string> continued_key(const Request& request, const ContinueToken& token) {
  std::string key = api::storage_prefix(*request.kind) + token.after;
  if (key.starts_with(prefix_of(request))) return key;
  return fail(Code::kBadRequest, "continue key is not valid: it was issued for another list");
}

std::string newest_from(const api::Kind& kind, std::string_view after) {
  return encode_continue({-1, std::string(after.substr(api::storage_prefix(kind).size()))});
}

Result<ContinueToken> decode_continue(std::string_view text) {
  const auto refused = [](std::string_view why) {
    return fail(Code::kBadRequest, join({"continue key is not valid: ", why}));
  };
  const std::optional<std::string> decoded = from_base64url(text);
  if (!decoded) return refused("illegal base64 data");
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(*decoded);
  if (!parsed || !parsed->is_object()) return refused("invalid JSON");
  if ((*parsed)["v"].string() != "meta.k8s.io/v1") {
    return refused("server does not recognize this encoded version");
  }
  const std::string_view start = (*parsed)["start"].string();
  const int64_t version = (*parsed)["rv"].integer();
  if (version == 0 || version < -1) return refused("incorrect encoded start resourceVersion");
  if (start.size() < 2 || !start.ends_with('!')) return refused("encoded start key is not valid");
  return ContinueToken{version, std::string(start.substr(0, start.size() - 1)),
                       (*parsed)["server"].integer(), (*parsed)["began"].integer(),
                       (*parsed)["remaining"].integer()};
}

Result<Next> list_objects(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  TRY(check_list_options(request));
  ListPlan plan;
  plan.format = TRY(negotiate(request));
  plan.selection = TRY(Selection::read(request));
  plan.prefix = prefix_of(request);
  plan.server = static_cast<int64_t>(parts.store.membership().standing().self);
  plan.began = parts.clock.now().ns / seconds(1).ns;
  const Result<> planned = plan_version(request, parts.store.version(), plan);
  if (!planned && planned.error().code != Code::kExpired) return planned.error();
  Result<std::unique_ptr<store::Rows>> rows =
      planned ? open_rows(parts, request, plan) : planned.error();
  if (!rows) {
    if (!plan.continued || rows.error().code != Code::kExpired || request.verb != Verb::kList)
      return std::move(rows).error();
    exchange.fail(expired_continue(), newest_from(*request.kind, plan.after));
    return Next::kDone;
  }
  auto stream =
      std::make_unique<ListStream>(parts, exchange, std::move(plan), std::move(rows).value());
  ListStream& list = *stream;
  exchange.stream = std::move(stream);
  list.run();
  return Next::kDone;
}

}  // namespace coracle::apiserver
