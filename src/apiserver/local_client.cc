// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/local_client.h"

#include "apiserver/exchange.h"
#include "apiserver/pipeline.h"
#include "apiserver/route.h"
#include "base/list.h"
#include "client/answers.h"

namespace coracle::apiserver {
namespace {

Verb verb_of(api::CallVerb verb) {
  switch (verb) {
    case api::CallVerb::kCreate:
      return Verb::kCreate;
    case api::CallVerb::kUpdate:
      return Verb::kUpdate;
    case api::CallVerb::kDelete:
      return Verb::kDelete;
    case api::CallVerb::kJsonPatch:
    case api::CallVerb::kMergePatch:
    case api::CallVerb::kStrategicMergePatch:
      break;
  }
  return Verb::kPatch;
}

PatchType patch_of(api::CallVerb verb) {
  if (verb == api::CallVerb::kJsonPatch) return PatchType::kJson;
  return verb == api::CallVerb::kStrategicMergePatch ? PatchType::kStrategic : PatchType::kMerge;
}

std::string_view propagation_of(api::Propagation propagation) {
  constexpr std::string_view kNames[] = {"", "Background", "Foreground", "Orphan"};
  return kNames[static_cast<size_t>(propagation)];
}

void fill_request(Request& request, api::Call&& call) {
  request.target = Target::kObjects;
  request.verb = verb_of(call.verb);
  request.patch_type = patch_of(call.verb);
  request.kind = call.key.kind;
  request.group = std::string(call.key.kind->group);
  request.version = std::string(call.key.kind->version);
  request.resource = std::string(call.key.kind->plural);
  if (find_review(request.group, request.version, request.resource) != nullptr)
    request.target = Target::kReview;
  request.subresource = call.subresource;
  request.subresource_text = std::string(api::subresource_name(call.subresource));
  request.ns = std::move(call.key.ns);
  request.name = std::move(call.key.name);
  request.options.field_validation = FieldValidation::kIgnore;
  request.expected_version = call.expected_version;
  request.expected_uid = call.expected_uid;
  if (call.verb != api::CallVerb::kDelete) {
    request.http.body = std::move(call.body);
    return;
  }
  request.deletion.grace_seconds = call.grace_seconds;
  request.deletion.propagation = std::string(propagation_of(call.propagation));
  request.deletion.uid = std::move(call.expected_uid);
}

void make_apply(Request& request, std::string field_manager) {
  request.verb = Verb::kPatch;
  request.patch_type = PatchType::kApply;
  request.options.field_manager = std::move(field_manager);
  request.options.force = true;
  if (request.kind->stored_as == nullptr) return;
  request.twin = request.kind;
  request.kind = request.kind->stored_as;
}

}  // namespace

class LocalClient::Calls final {
 public:
  Calls(ApiServer& server, LocalUser user) : parts_(server.parts()), for_leader_(user.for_leader) {
    user_.name = std::move(user.name);
    user_.groups = std::move(user.groups);
    user_.groups.emplace_back("system:authenticated");
  }
  ~Calls();

  Parts& parts() { return parts_; }
  // `adapt` changes the request before it starts.
  template <class Adapt>
  Handle submit(api::Call call, api::AnswerCallback done, Adapt adapt);

 private:
  class InProcess;
  void answer(InProcess& exchange, Result<api::ObjectRef> result);

  Parts& parts_;
  const bool for_leader_;
  User user_;
  List<InProcess> running_;
  client::Answers answers_{parts_.clock};
};

class LocalClient::Calls::InProcess final : public Exchange, public Link<InProcess> {
 public:
  InProcess(Calls& calls, api::AnswerCallback on_answer)
      : Exchange(calls.parts_.pipeline),
        done(std::move(on_answer)),
        calls_(calls) {}

  void reply(Reply reply) override {
    api::ObjectRef object = reply.object ? std::move(reply.object) : std::move(reply.in_process);
    calls_.answer(*this, std::move(object));
  }
  void fail(const Error& error, std::string_view) override { calls_.answer(*this, error); }
  void close() override { calls_.answer(*this, api::ObjectRef()); }

  api::AnswerCallback done;

 private:
  Calls& calls_;
};

LocalClient::Calls::~Calls() {
  while (InProcess* exchange = running_.front())
    delete exchange;
}

template <class Adapt>
Handle LocalClient::Calls::submit(api::Call call, api::AnswerCallback done, Adapt adapt) {
  Handle handle = done.handle();
  auto* exchange = new InProcess(*this, std::move(done));
  running_.push_back(*exchange);
  exchange->request.user = user_;
  exchange->request.for_leader = for_leader_;
  fill_request(exchange->request, std::move(call));
  adapt(exchange->request);
  parts_.pipeline.start_trusted(*exchange);
  return handle;
}

void LocalClient::Calls::answer(InProcess& exchange, Result<api::ObjectRef> result) {
  answers_.add(std::move(exchange.done), std::move(result));
  delete &exchange;
}

LocalClient::LocalClient(ApiServer& server, LocalUser user)
    : calls_(std::make_unique<Calls>(server, std::move(user))) {}
LocalClient::~LocalClient() = default;

void LocalClient::show_only_pods_of(std::string node) {
  node_state_.emplace(calls_->parts().store, std::move(node));
}

const api::State& LocalClient::state() const {
  if (node_state_) return *node_state_;
  return calls_->parts().store;
}
Handle LocalClient::subscribe(api::ChangeCallback on_change) {
  return calls_->parts().store.subscribe(std::move(on_change));
}
Handle LocalClient::submit(api::Call call, api::AnswerCallback done) {
  return calls_->submit(std::move(call), std::move(done), [](Request&) {});
}
Handle LocalClient::apply(api::Call call, std::string field_manager, api::AnswerCallback done) {
  return calls_->submit(std::move(call), std::move(done),
                        [&](Request& request) { make_apply(request, std::move(field_manager)); });
}

Handle LocalClient::try_replacement(api::Call call, api::AnswerCallback done) {
  call.verb = api::CallVerb::kCreate;
  return calls_->submit(std::move(call), std::move(done), [](Request& request) {
    request.options.dry_run = request.replaces = true;
  });
}
}  // namespace coracle::apiserver
