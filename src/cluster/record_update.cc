// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/record_update.h"

#include "api/credential_records.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr uint32_t kAttemptsMax = 50;

std::string make_uid(port::Random& random) {
  char bytes[16];
  random.fill(bytes, sizeof bytes);
  std::string text = hex({bytes, sizeof bytes});
  for (const size_t at : {8u, 13u, 18u, 23u})
    text.insert(at, 1, '-');
  return text;
}

}  // namespace

std::string record_object_text(const api::ObjectRef& stored,
                               const std::string& name,
                               const std::string& document,
                               port::Random& random,
                               Wall now) {
  json::Tree tree;
  const json::Node object = stored ? stored->parse(tree) : tree.make_object();
  if (!stored) {
    object.set("kind", "ConfigMap");
    object.set("apiVersion", "v1");
    const json::Node metadata = object.object("metadata");
    metadata.set("name", name);
    metadata.set("namespace", api::kRecordNamespace);
    metadata.set("uid", make_uid(random));
    metadata.set("creationTimestamp", rfc3339(now));
  }
  object.object("data").set(api::kRecordKey, document);
  return api::normal_text(api::kConfigMap, object);
}

RecordUpdate::RecordUpdate(const RecordContext& context, Editor& editor)
    : context_(context),
      editor_(editor),
      timer_(context.clock.timer(*this)) {}

void RecordUpdate::start(std::string name) {
  ASSERT(!is_running());
  name_ = std::move(name);
  attempts_ = 0;
  timer_->arm(context_.clock.now());
}

void RecordUpdate::resume(const Result<>& outcome) {
  unlink();
  if (!outcome) return end(outcome);
  timer_->arm(context_.clock.now());
}

void RecordUpdate::on_alarm(port::Timer&) {
  if (outcome_) {
    name_.clear();
    return editor_.on_updated(*std::exchange(outcome_, std::nullopt));
  }
  confirmation_ = context_.store.confirm({this, &RecordUpdate::on_confirmed});
  if (!confirmation_.is_pending()) on_confirmed({});
}

void RecordUpdate::on_confirmed(Result<> outcome) {
  if (!outcome) return end(std::move(outcome));
  const Result<api::ObjectRef> found =
      context_.store.find(api::kConfigMap, api::kRecordNamespace, name_);
  if (!found) return end(found.error());
  const api::ObjectRef& stored = *found;
  json::Tree record_tree;
  const json::Node record = api::parse_record(stored, record_tree);
  const Result<std::string> revised = editor_.revise(record);
  if (linked()) return;
  if (!revised) return end(revised.error());
  if (revised->empty() || (record && *revised == json::write(record))) return end({});
  store::Proposal proposal;
  proposal.kind = &api::kConfigMap;
  proposal.ns = api::kRecordNamespace;
  proposal.name = name_;
  proposal.text =
      record_object_text(stored, name_, *revised, context_.random, context_.clock.wall());
  proposal.expected = stored ? stored->version() : 0;
  calls_ += context_.store.propose(std::move(proposal), {this, &RecordUpdate::on_outcome});
}

void RecordUpdate::on_outcome(Result<api::Change> outcome) {
  if (outcome) return end({});
  const Code code = outcome.error().code;
  if (code != Code::kConflict && code != Code::kAlreadyExists) return end(outcome.error());
  if (++attempts_ > kAttemptsMax)
    return end(fail(Code::kUnavailable,
                    "cannot update the credential record: too many conflicting writes; try again"));
  timer_->arm(context_.clock.now());
}

void RecordUpdate::end(Result<> outcome) {
  outcome_ = std::move(outcome);
  timer_->arm(context_.clock.now());
}

}  // namespace coracle::cluster
