// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/managed_versions.h"

#include "api/crd/custom_kinds.h"
#include "apiserver/extension/conversion.h"
#include "apiserver/pipeline.h"

namespace coracle::apiserver {
namespace {

// The version that an entry was noted in, if a webhook stands between it and the request's.
const api::Kind* version_of(const api::ManagedEntry& entry, const api::Kind& spoken) {
  for (const api::CustomKind* each : api::custom_versions(spoken.group, spoken.plural)) {
    if (api::same_resource(*each, spoken) && api::group_version(*each) == entry.api_version)
      return is_converted(*each, spoken) ? each : nullptr;
  }
  return nullptr;
}

class Translation final : public Pending {
 public:
  Translation(Parts& parts, Exchange& exchange, api::ObjectRef stored)
      : parts_(parts),
        exchange_(exchange),
        stored_(std::move(stored)) {}

  // False: there is nothing to ask.
  bool begin() {
    json::Tree tree;
    Arena& arena = exchange_.request.owners;
    for (api::ManagedEntry& entry : api::read_managed(arena, stored_->parse(tree)["metadata"])) {
      const api::Kind* version = version_of(entry, spoken_);
      if (version == nullptr) continue;
      const bool known = version == &stored_->kind();
      entries_.push_back({std::move(entry), version, std::string(known ? stored_->text() : "")});
    }
    if (entries_.empty()) return false;
    ask();
    return true;
  }

 private:
  // First for the object in every version that is needed, then for what is left of it.
  void ask() {
    for (const TranslatedEntry& each : entries_) {
      wanted_ = each.version;
      if (each.object.empty()) return convert({std::string(stored_->text())});
    }
    wanted_ = &spoken_;
    Texts rests;
    for (const TranslatedEntry& each : entries_) {
      json::Tree tree;
      const json::Node rest = *tree.parse(each.object);
      api::prune_fields(api::object_type(*each.version), rest, each.stored.fields, {});
      rests.push_back(api::normal_text(*each.version, rest));
    }
    convert(std::move(rests));
  }

  void convert(Texts texts) {
    conversion_ = std::make_unique<Conversion>(parts_, *wanted_,
                                               Conversion::Done(this, &Translation::on_converted));
    conversion_->ask(std::move(texts));
  }

  void on_converted(Texts& texts, const Error* why) {
    const std::unique_ptr<Conversion> over = std::move(conversion_);
    if (why != nullptr) return give_up(*why);
    if (wanted_ == &spoken_) {
      take(texts);
      return parts_.pipeline.go_on(exchange_, {});
    }
    for (TranslatedEntry& each : entries_) {
      if (each.version == wanted_) each.object = texts.front();
    }
    ask();
  }

  // As upstream: without an answer nothing can be applied, but everything else is written.
  void give_up(const Error& why) {
    entries_.clear();
    const std::string_view type = exchange_.request.http.header("content-type");
    const bool applies = type.find("apply-patch") != std::string_view::npos;
    parts_.pipeline.go_on(exchange_, applies ? Result<>(why) : Result<>());
  }

  void take(const Texts& rests) {
    const api::ObjectRef& recalled = exchange_.request.recalled;
    json::Tree tree;
    const api::FieldType type = api::object_type(spoken_);
    const json::Node object = (recalled ? recalled : stored_)->parse(tree);
    for (size_t at = 0; at < entries_.size(); ++at) {
      json::Tree rest;
      entries_[at].fields =
          api::fields_changed(exchange_.request.owners, type, object, *rest.parse(rests[at]));
    }
  }

  Parts& parts_;
  Exchange& exchange_;
  const api::ObjectRef stored_;
  const api::Kind& spoken_ = *exchange_.request.kind;
  std::vector<TranslatedEntry>& entries_ = exchange_.request.translated;
  const api::Kind* wanted_ = nullptr;
  std::unique_ptr<Conversion> conversion_;
};

}  // namespace

Result<Next> translate_owners(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  request.translated.clear();
  const bool writes = request.verb == Verb::kPatch || request.verb == Verb::kUpdate;
  const api::CustomKind* kind = request.kind == nullptr ? nullptr : api::custom(*request.kind);
  if (!writes || kind == nullptr || kind->converter.empty() || exchange.response() == nullptr)
    return Next::kGoOn;
  api::ObjectRef stored = parts.store.get(*request.kind, request.ns, request.name);
  if (!stored) return Next::kGoOn;
  auto translation = std::make_unique<Translation>(parts, exchange, std::move(stored));
  if (!translation->begin()) return Next::kGoOn;
  exchange.pending = std::move(translation);
  return Next::kDone;
}

}  // namespace coracle::apiserver
