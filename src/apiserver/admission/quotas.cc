// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/quotas.h"

#include <algorithm>
#include <set>

#include "api/guards.h"
#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "api/relations.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/consulted_objects.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

using api::QuotaUsage;

std::string text_of(json::Node amount) {
  return amount.is_string() ? std::string(amount.string()) : json::write(amount);
}

// "pods=1,requests.cpu=500m"
std::string listed(const QuotaUsage& amounts) {
  std::string text;
  for (const auto& [name, amount] : amounts)
    text += join({text.empty() ? "" : ",", name, "=", api::quota_quantity(name, amount)});
  return text;
}

// What `object` adds to what the quota counts, beyond what `old` did; only what the quota limits.
QuotaUsage added(const Request& request, json::Node quota) {
  QuotaUsage now;
  QuotaUsage before;
  json::Tree tree;
  json::Node object = request.object;
  if (request.subresource == api::Subresource::kResize) {
    // All that is asked for, whatever became of the resize before.
    object = tree.make_root(object);
    object["status"].remove("conditions");
  }
  if (api::quota_covers(quota, *request.kind, object))
    api::add_quota_usage(*request.kind, object, now);
  if (request.old && api::quota_covers(quota, *request.kind, request.old))
    api::add_quota_usage(*request.kind, request.old, before);
  QuotaUsage more;
  for (const auto& [name, amount] : now) {
    if (quota["spec"]["hard"][name] && amount > before[name]) more[name] = amount - before[name];
  }
  return more;
}

// kubernetes pkg/quota/v1/evaluator/core podEvaluator.Constraints: what is limited must be said.
std::string unsaid(json::Node pod, json::Node hard) {
  constexpr std::string_view kMustBeSaid[] = {"cpu",    "limits.cpu",   "limits.memory",
                                              "memory", "requests.cpu", "requests.memory"};
  std::string text;
  if (api::has_pod_resources(pod["spec"])) return text;
  for (std::string_view name : kMustBeSaid) {
    if (!hard[name]) continue;
    const size_t dot = name.find('.');
    const bool plain = dot == std::string_view::npos;
    const std::string_view which = plain ? "requests" : name.substr(0, dot);
    std::set<std::string_view> silent;
    for (std::string_view list : {"containers", "initContainers"}) {
      for (const json::Node container : pod["spec"][list]) {
        const json::Node said = container["resources"][which];
        if (!said[plain ? name : name.substr(dot + 1)]) silent.insert(container["name"].string());
      }
    }
    if (silent.empty()) continue;
    text += join({text.empty() ? "must specify " : "; ", name, " for: "});
    for (std::string_view container : silent)
      text += join({container == *silent.begin() ? "" : ",", container});
  }
  return text;
}

// What there is no room for, in the words of the answer; empty: there is.
std::string excess(json::Node hard, const QuotaUsage& more, const QuotaUsage& used) {
  QuotaUsage asked;
  QuotaUsage taken;
  std::string limited;
  for (const auto& [what, amount] : more) {
    const auto now = used.find(what);
    const int64_t has = now == used.end() ? 0 : now->second;
    const std::string limit = text_of(hard[what]);
    if (api::capped_sum(has, amount) <= api::quantity_millis(limit).value_or(INT64_MAX)) continue;
    asked[what] = amount;
    taken[what] = has;
    limited += join({limited.empty() ? "" : ",", what, "=", limit});
  }
  if (asked.empty()) return {};
  return join({"requested: ", listed(asked), ", used: ", listed(taken), ", limited: ", limited});
}

// What a quota that cannot be read refuses. Events report the damage, and a new quota repairs it.
bool may_use_more(const Request& request) {
  const api::Kind* kind = request.kind;
  if (!kind->namespaced || kind == &api::kResourceQuota || kind == &api::kEvent) return false;
  if (request.creating() || request.subresource == api::Subresource::kResize) return true;
  return kind != &api::kPod && api::quota_reads_content(*kind) &&
         !json::equal(request.object["spec"], request.old["spec"]);
}

// A change as what a quota counts less and more of; parsed when the first quota looks at it.
class Difference {
 public:
  explicit Difference(const api::Change& change) : change_(change) {}

  // False: `used` must be counted anew, as nothing can be taken from a sum that was capped.
  bool apply(json::Node quota, QuotaUsage& used) {
    const api::Kind& kind = change_.after->kind();
    if (!api::quota_counts(quota["spec"]["hard"], kind)) return true;
    parse();
    QuotaUsage gone;
    if (now_ && api::quota_covers(quota, kind, now_)) api::add_quota_usage(kind, now_, used);
    if (before_ && api::quota_covers(quota, kind, before_))
      api::add_quota_usage(kind, before_, gone);
    for (const auto& [what, amount] : gone) {
      if (used[what] == INT64_MAX) return false;
      used[what] -= amount;
    }
    return true;
  }

 private:
  void parse() {
    if (parsed_) return;
    parsed_ = true;
    if (change_.type == api::ChangeType::kDeleted) {
      before_ = change_.after->parse(trees_[0]);
      return;
    }
    now_ = change_.after->parse(trees_[1]);
    if (change_.before) before_ = change_.before->parse(trees_[0]);
  }

  const api::Change& change_;
  json::Tree trees_[2];
  json::Node before_;
  json::Node now_;
  bool parsed_ = false;
};

}  // namespace

void Quotas::start() {
  const Result<uint64_t> stored = store_.count(api::storage_prefix(api::kResourceQuota), {});
  // The count leaves out those that damage has removed.
  may_have_quotas_ = !stored || *stored > 0 ||
                     !api::for_each(store_, api::kResourceQuota, {}, [](const api::ObjectRef&) {});
  subscription_ += store_.subscribe({this, &Quotas::on_change});
}

// False if it is unknown which quotas the namespace has.
bool Quotas::load(std::string_view ns) {
  if (namespaces_.contains(ns)) return true;
  is_listed_ = true;
  store_.list(api::kResourceQuota, ns, *this);
  if (!is_listed_) namespaces_.erase(std::string(ns));
  return is_listed_;
}

bool Quotas::visit(const api::ObjectRef& quota) {
  namespaces_[std::string(quota->ns())][std::string(quota->name())];
  return true;
}

void Quotas::on_unreadable(std::string_view key) {
  const api::StoredName quota = api::parse_storage_key(key);
  if (quota.kind == nullptr)
    is_listed_ = false;
  else
    namespaces_[std::string(quota.ns)][std::string(quota.name)];
}

void Quotas::on_quota(const api::Change& change) {
  const api::Object& quota = *change.after;
  const auto found = namespaces_.find(quota.ns());
  may_have_quotas_ = true;
  if (found == namespaces_.end()) return;
  if (change.type == api::ChangeType::kDeleted) {
    found->second.erase(std::string(quota.name()));
    if (found->second.empty()) namespaces_.erase(found);
    return;
  }
  Count& count = found->second[std::string(quota.name())];
  if (!change.before) return;
  json::Tree now;
  json::Tree before;
  const bool same = json::equal(quota.parse(now)["spec"], change.before->parse(before)["spec"]);
  if (!same) count.known = false;
}

void Quotas::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const auto found = namespaces_.find(object.ns());
  if (found != namespaces_.end()) {
    Difference difference(change);
    for (auto& [name, count] : found->second) {
      if (!count.known || change.version <= count.counted_at) continue;
      const api::ObjectRef quota = store_.get(api::kResourceQuota, object.ns(), name);
      json::Tree tree;
      count.known = quota && difference.apply(quota->parse(tree), count.used);
    }
  }
  if (&object.kind() == &api::kResourceQuota) on_quota(change);
}

void Quotas::count(json::Node quota, std::string_view ns, Count& count) const {
  count.used.clear();
  for (const api::Kind* kind : api::all_kinds()) {
    if (!kind->namespaced || !api::quota_counts(quota["spec"]["hard"], *kind)) continue;
    if (!api::quota_reads_content(*kind)) {  // The store counts without decoding objects.
      const Result<uint64_t> number = store_.count(join({api::storage_prefix(*kind), ns, "/"}), {});
      if (number) {
        QuotaUsage one;
        if (api::quota_covers(quota, *kind, {})) api::add_quota_usage(*kind, {}, one);
        for (const auto& [name, amount] : one)
          count.used[name] += amount * static_cast<int64_t>(*number);
        continue;
      }
    }
    api::for_each(store_, *kind, ns, [&](const api::ObjectRef& each) {
      json::Tree tree;
      const json::Node object = each->parse(tree);
      if (api::quota_covers(quota, *kind, object)) api::add_quota_usage(*kind, object, count.used);
    });
  }
  count.known = true;
  count.counted_at = store_.version();
}

// Changes do not tell when a pod is lost: this is asked only before one is refused for want of
// room.
void Quotas::forget_lost(json::Node quota, std::string_view ns, QuotaUsage& used) const {
  QuotaUsage lost;
  const api::Related deleting = api::related(api::Relation::kDeletingPod, {ns});
  api::for_each_related(store_, deleting, [&](const api::ObjectRef& object) {
    if (!object->deleting() || object->ns() != ns) return;
    json::Tree tree;
    const json::Node pod = object->parse(tree);
    const std::optional<Wall> end = api::quota_lets_go(pod);
    if (end && *end <= clock_.wall() && api::quota_covers(quota, api::kPod, pod))
      api::add_quota_usage(api::kPod, pod, lost);
  });
  lost.erase("count/pods");
  for (const auto& [what, amount] : lost)
    used[what] -= amount;
}

Result<> Quotas::check(Request& request, json::Node quota, Count& counted) const {
  const json::Node hard = quota["spec"]["hard"];
  const std::string name(quota["metadata"]["name"].string());
  if (!api::quota_counts(hard, *request.kind)) return {};
  if (!api::quota_covers(quota, *request.kind, request.object)) return {};
  if (request.kind == &api::kPod && request.creating()) {
    const std::string missing = unsaid(request.object, hard);
    if (!missing.empty()) return forbidden(request, join({"failed quota: ", name, ": ", missing}));
  }
  const QuotaUsage more = added(request, quota);
  if (more.empty()) return {};
  if (!counted.known) count(quota, request.ns, counted);
  QuotaUsage all = counted.used;
  std::string beyond = excess(hard, more, all);
  if (!beyond.empty() && request.kind == &api::kPod) {
    forget_lost(quota, request.ns, all);
    beyond = excess(hard, more, all);
  }
  if (!beyond.empty()) return forbidden(request, join({"exceeded quota: ", name, ", ", beyond}));
  const uint64_t since = std::max(counted.counted_at, store_.delivered_version());
  for (const auto& [what, amount] : more) {
    const int64_t limit = api::quantity_millis(text_of(hard[what])).value_or(INT64_MAX);
    request.claims.push_back({join({"quota/", request.ns, "/", name, "/", what}), amount,
                              limit - std::max<int64_t>(all[what], 0), since});
  }
  return {};
}

Result<> Quotas::admit(const Parts& parts, Request& request) {
  if (!may_have_quotas_ || request.ns.empty()) return {};
  if (!load(request.ns) && may_use_more(request))
    return forbidden(request, api::damaged_guard(api::kResourceQuota, {}).message);
  const auto found = namespaces_.find(request.ns);
  const bool counts = request.subresource == api::Subresource::kNone ||
                      request.subresource == api::Subresource::kResize;
  if (found == namespaces_.end() || !counts) return {};
  for (auto& [name, count] : found->second) {
    const Result<api::ObjectRef> stored =
        api::find_guard(store_, api::kResourceQuota, request.ns, name);
    if (!stored && may_use_more(request)) return forbidden(request, stored.error().message);
    if (!stored || !*stored) continue;
    ConsultedObject consulted;
    const Result<json::Node> quota = consulted.parse(parts, request, **stored);
    if (!quota && (request.creating() || may_use_more(request))) return quota.error();
    if (quota) TRY(check(request, *quota, count));
  }
  return {};
}

}  // namespace coracle::apiserver
