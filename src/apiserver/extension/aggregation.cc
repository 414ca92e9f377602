// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/aggregation.h"

#include <algorithm>

#include "api/certificate_signers.h"
#include "api/discovery/discovery.h"
#include "api/quarantine/quarantine.h"
#include "apiserver/extension/forward.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/pages.h"
#include "apiserver/pipeline.h"
#include "base/bytes.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kPatience = seconds(5);
constexpr Duration kAskEvery = seconds(30);
constexpr Duration kAskAgain = seconds(2);  // of one that did not answer

struct Priority {
  std::string_view group;
  int32_t priority;
};
// kubernetes pkg/controlplane/apiserver aggregator.go
constexpr Priority kPriorities[] = {{"", 18000},
                                    {"apps", 17800},
                                    {"events.k8s.io", 17750},
                                    {"authentication.k8s.io", 17700},
                                    {"authorization.k8s.io", 17600},
                                    {"autoscaling", 17500},
                                    {"batch", 17400},
                                    {"certificates.k8s.io", 17300},
                                    {"networking.k8s.io", 17200},
                                    {"policy", 17100},
                                    {"rbac.authorization.k8s.io", 17000},
                                    {"storage.k8s.io", 16800},
                                    {"apiextensions.k8s.io", 16700},
                                    {"admissionregistration.k8s.io", 16700},
                                    {"scheduling.k8s.io", 16600},
                                    {"coordination.k8s.io", 16500},
                                    {"node.k8s.io", 16300},
                                    {"discovery.k8s.io", 16200},
                                    {"resource.k8s.io", 16200},
                                    {"flowcontrol.apiserver.k8s.io", 16100},
                                    {"coracle.io", 16000}};

std::vector<http::Header> identity_of(const User& user) {
  std::vector<http::Header> headers = {{"x-remote-user", user.name}};
  if (!user.uid.empty()) headers.push_back({"x-remote-uid", user.uid});
  for (const std::string& group : user.groups)
    headers.push_back({"x-remote-group", group});
  for (const auto& [key, value] : user.all_extra())
    headers.push_back({join({"x-remote-extra-", http::percent_encode(key)}), value});
  return headers;
}

struct Finding {
  bool good = false;
  std::string_view reason;
  std::string message;
};

}  // namespace

class Aggregation::Remote final {
 public:
  Remote(Aggregation& owner, api::ObjectRef service);
  ~Remote();

  bool is_of(std::string_view name) const { return service_->name() == name; }
  // False: it is to be reached in another way now.
  bool keeps(const api::ObjectRef& service);
  Result<> find(Parts& parts, Callee& callee) const;
  void ask(Parts& parts);

  api::ForeignVersion shown;
  Mono due;
  bool asked = false;  // and answered, one way or the other

 private:
  class Note;
  Result<> send(const Callee& to, std::string path);
  void on_heard(Result<Heard> heard);
  void take_openapi(const Result<Heard>& heard);
  void settle(const Finding& finding);
  void note(const Finding& finding);

  Aggregation& owner_;
  api::ObjectRef service_;
  std::unique_ptr<Outbound::Question> question_;
  bool about_openapi_ = false;  // the question; else about its resources
  std::unique_ptr<Note> note_;
};

// The condition on its way into the store.
class Aggregation::Remote::Note final : public Exchange {
 public:
  Note(Pipeline& pipeline, Remote& owner) : Exchange(pipeline), owner_(owner) {}
  void reply(Reply) override { owner_.note_.reset(); }
  void fail(const Error&, std::string_view) override { owner_.note_.reset(); }  // noted next time
  void close() override {}

 private:
  Remote& owner_;
};

Aggregation::Remote::Remote(Aggregation& owner, api::ObjectRef service)
    : owner_(owner),
      service_(std::move(service)) {
  json::Tree tree;
  const json::Node spec = service_->parse(tree)["spec"];
  shown.group = std::string(spec["group"].string());
  shown.version = std::string(spec["version"].string());
  shown.current = false;
}

Aggregation::Remote::~Remote() = default;

bool Aggregation::Remote::keeps(const api::ObjectRef& service) {
  json::Tree before;
  json::Tree after;
  const bool same = json::equal(service_->parse(before)["spec"], service->parse(after)["spec"]);
  if (same) service_ = service;
  return same;
}

Result<> Aggregation::Remote::find(Parts& parts, Callee& callee) const {
  json::Tree tree;
  const json::Node spec = service_->parse(tree)["spec"];
  const json::Node service = spec["service"];
  callee.authority_pem = from_base64(spec["caBundle"].string()).value_or("");
  callee.unverified = spec["insecureSkipTLSVerify"].boolean();
  callee.proves = true;
  const std::string port = std::to_string(service["port"].integer(443));
  return find_service(parts, {service["namespace"].string(), service["name"].string(), port},
                      callee);
}

void Aggregation::Remote::ask(Parts& parts) {
  due = parts.clock.now() + kAskAgain;
  if (question_) return;
  Callee to;
  if (const Result<> found = find(parts, to); !found) {
    const bool absent = found.error().code == Code::kNotFound;
    return settle({false, absent ? "ServiceNotFound" : "MissingEndpoints", found.error().message});
  }
  about_openapi_ = false;
  if (const Result<> sent = send(to, join({"/apis/", shown.group, "/", shown.version})); !sent)
    settle({false, "FailedDiscoveryCheck", sent.error().message});
}

Result<> Aggregation::Remote::send(const Callee& to, std::string path) {
  http::Request request;
  request.method = "GET";
  request.path = std::move(path);
  request.headers = identity_of({"system:kube-aggregator", "", {"system:masters"}, {}});
  request.headers.push_back({"accept", "application/json"});
  question_ =
      TRY(owner_.parts_->outbound.ask(budget::user_owner("system:kube-aggregator"), to,
                                      std::move(request), kPatience, {this, &Remote::on_heard}));
  return {};
}

// Its own index of documents says where ours is; one that has none is not asked for any.
void Aggregation::Remote::take_openapi(const Result<Heard>& heard) {
  json::Tree tree;
  std::string url;
  if (heard && heard->status == 200) {
    const Result<json::Node> index = tree.parse(heard->body);
    const std::string path = join({"apis/", shown.group, "/", shown.version});
    if (index) url = std::string((*index)["paths"][path]["serverRelativeURL"].string());
  }
  if (url == shown.openapi) return;
  shown.openapi = std::move(url);
  owner_.tell_discovery();
}

void Aggregation::Remote::on_heard(Result<Heard> heard) {
  question_.reset();
  if (about_openapi_) return take_openapi(heard);
  json::Tree tree;
  std::string why;
  if (!heard) {
    why = heard.error().message;
  } else if (heard->status != 200) {
    why = join({"bad status: ", std::to_string(heard->status)});
  } else if (const Result<json::Node> list = tree.parse(heard->body); !list) {
    why = list.error().message;
  } else {
    std::string resources = api::aggregated_resources((*list)["resources"]);
    const bool news = resources != shown.resources;
    shown.resources = std::move(resources);
    due = owner_.parts_->clock.now() + kAskEvery;
    settle({true, "Passed", "all checks passed"});
    if (news) owner_.tell_discovery();
    Callee to;
    about_openapi_ = true;
    // Not to be had: asked for again with the next round.
    if (find(*owner_.parts_, to)) static_cast<void>(send(to, "/openapi/v3"));
    return;
  }
  settle({false, "FailedDiscoveryCheck",
          join({"failing or missing response from ", shown.group, "/", shown.version, ": ", why})});
}

void Aggregation::Remote::settle(const Finding& finding) {
  const bool news = !asked || shown.current != finding.good;
  asked = true;
  shown.current = finding.good;
  if (news) owner_.tell_discovery();
  note(finding);
}

void Aggregation::Remote::note(const Finding& finding) {
  Parts& parts = *owner_.parts_;
  if (note_ || !parts.store.membership().standing().leading) return;
  json::Tree tree;
  const std::string_view status = finding.good ? "True" : "False";
  const json::Node known = service_->parse(tree)["status"]["conditions"].at(0);
  const bool same = known["status"].string() == status;
  if (same && known["reason"].string() == finding.reason) return;
  const std::string now = rfc3339(parts.clock.wall());
  json::Tree patch;
  const json::Node condition =
      patch.make_object().object("status").array("conditions").append_object();
  condition.set("type", "Available");
  condition.set("status", status);
  condition.set("lastTransitionTime", same ? known["lastTransitionTime"].string() : now);
  condition.set("reason", finding.reason);
  condition.set("message", std::string_view(finding.message));
  note_ = std::make_unique<Note>(parts.pipeline, *this);
  Request& request = note_->request;
  request.target = Target::kObjects;
  request.verb = Verb::kPatch;
  request.patch_type = PatchType::kMerge;
  request.kind = &api::kAPIService;
  request.group = std::string(api::kAPIService.group);
  request.version = std::string(api::kAPIService.version);
  request.resource = std::string(api::kAPIService.plural);
  request.subresource = api::Subresource::kStatus;
  request.subresource_text = "status";
  request.name = std::string(service_->name());
  request.http.body = json::write(patch.root());
  request.user = {"system:apiserver", "", {"system:masters"}, {}};
  parts.pipeline.start_trusted(*note_);
}

Aggregation::Aggregation(store::Store& store) : store_(store) {}

Aggregation::~Aggregation() = default;

void Aggregation::start(Parts& parts) {
  parts_ = &parts;
  api::for_each(store_, api::kAPIService, {}, [this](const api::ObjectRef& each) { take(each); });
  subscription_ += store_.subscribe({this, &Aggregation::on_change});
}

void Aggregation::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kAPIService) return;
  if (change.type == api::ChangeType::kDeleted) return drop(change.after->name());
  take(change.after);
}

void Aggregation::take(const api::ObjectRef& service) {
  const api::ObjectWork work("apiserver", *service);
  if (work.is_quarantined()) return;
  json::Tree tree;
  if (!service->parse(tree)["spec"]["service"]) return drop(service->name());
  for (const std::unique_ptr<Remote>& each : remotes_) {
    if (each->is_of(service->name()) && each->keeps(service)) return;
  }
  drop(service->name());
  remotes_.push_back(std::make_unique<Remote>(*this, service));
  remotes_.back()->due = parts_->clock.now();
  wake(parts_->clock.now());
}

void Aggregation::drop(std::string_view name) {
  if (std::erase_if(remotes_, [&](const auto& each) { return each->is_of(name); }) == 0) return;
  tell_discovery();
  if (remotes_.empty()) timer_.reset();
}

void Aggregation::wake(Mono at) {
  if (timer_ == nullptr) timer_ = parts_->clock.timer(*this);
  timer_->arm(at);
}

void Aggregation::on_alarm(port::Timer&) {
  const Mono now = parts_->clock.now();
  Mono next = now + kAskEvery;
  for (const std::unique_ptr<Remote>& each : remotes_) {
    if (each->due <= now) each->ask(*parts_);
    next = std::min(next, each->due);
  }
  wake(next);
}

void Aggregation::tell_discovery() {
  std::vector<api::ForeignVersion> foreign;
  for (const std::unique_ptr<Remote>& each : remotes_)
    foreign.push_back(each->shown);
  parts_->pages.use_foreign(std::move(foreign));
}

Aggregation::Remote* Aggregation::find(std::string_view path) const {
  constexpr std::string_view kOpenapi = "/openapi/v3";
  if (remotes_.empty()) return nullptr;
  if (path.starts_with(kOpenapi)) path.remove_prefix(kOpenapi.size());
  if (!path.starts_with("/apis/")) return nullptr;
  const std::vector<std::string_view> steps = split(path, '/');
  if (steps.size() < 4) return nullptr;
  for (const std::unique_ptr<Remote>& each : remotes_) {
    if (each->shown.group == steps[2] && each->shown.version == steps[3]) return each.get();
  }
  return nullptr;
}

// kube-aggregator pkg/apiserver/handler_proxy.go
Result<Next> Aggregation::forward(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  const Remote* remote = find(request.http.path);
  if (remote == nullptr || (remote->asked && !remote->shown.current)) {
    exchange.reply({503, {}, "service unavailable\n", "text/plain; charset=utf-8"});
    return Next::kDone;
  }
  Forwarding forwarding;
  TRY(remote->find(parts, forwarding.callee));
  forwarding.path = encode_path(request.http.path);
  forwarding.headers = identity_of(request.user);
  return apiserver::forward(parts, exchange, forwarding);
}

std::string local_api_service(std::string_view group, std::string_view version) {
  int32_t priority = 1000;
  for (const Priority& each : kPriorities) {
    if (each.group == group) priority = each.priority;
  }
  const int64_t among = group.empty() ? 1 : version == "v2" ? 30 : 15;
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIService");
  out.member("apiVersion", "apiregistration.k8s.io/v1");
  out.key("metadata");
  out.begin_object();
  out.member("name", join({version, ".", group}));
  out.key("labels");
  out.raw("{\"kube-aggregator.kubernetes.io/automanaged\":\"onstart\"}");
  out.end_object();
  out.key("spec");
  out.begin_object();
  if (!group.empty()) out.member("group", group);
  out.member("version", version);
  out.member("groupPriorityMinimum", int64_t{priority});
  out.member("versionPriority", among);
  out.end_object();
  out.end_object();
  return text;
}

std::string authentication_map(std::string_view authority_pem) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "ConfigMap");
  out.member("apiVersion", "v1");
  out.key("metadata");
  out.raw("{\"name\":\"extension-apiserver-authentication\"}");
  out.key("data");
  out.begin_object();
  out.member("client-ca-file", authority_pem);
  out.member("requestheader-client-ca-file", authority_pem);
  // Only this name may speak for others, whatever else the authority has signed.
  out.member("requestheader-allowed-names", join({"[\"", api::kServersAsClient, "\"]"}));
  out.member("requestheader-extra-headers-prefix", "[\"X-Remote-Extra-\"]");
  out.member("requestheader-group-headers", "[\"X-Remote-Group\"]");
  out.member("requestheader-uid-headers", "[\"X-Remote-Uid\"]");
  out.member("requestheader-username-headers", "[\"X-Remote-User\"]");
  out.end_object();
  out.end_object();
  return text;
}

}  // namespace coracle::apiserver
