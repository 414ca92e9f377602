// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/metadata.h"

#include "api/crd/structural.h"
#include "api/schema/errors.h"
#include "api/schema/zero_values.h"
#include "apiserver/auth/tokens.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kGeneratedBaseMax = 58;

std::string resource_of(const Request& request) {
  return qualified_resource(request.group, request.resource);
}

// Fields that only the server sets: an update keeps the stored ones.
constexpr std::string_view kSystemFields[] = {"uid", "creationTimestamp", "deletionTimestamp",
                                              "deletionGracePeriodSeconds", "generation"};

// A write through /status keeps all that is not status, and who owns the object; that of a
// Deployment keeps the labels, too (apps/deployment/strategy.go), that of a custom resource all
// metadata (apiextensions-apiserver customresource/status_strategy.go).
void carry_all_but_status(const api::Kind& kind, json::Node object, json::Node old) {
  const auto stays = [](json::Node child) {
    return !api::is_frame(child.key()) && child.key() != "status";
  };
  for (const json::Node child : object) {
    if (stays(child) && !old[child.key()]) object.remove_child(child);
  }
  for (const json::Node child : old) {  // hardly ever another one: comparing is half of copying
    if (stays(child) && !json::equal(child, object[child.key()])) object.set(child.key(), child);
  }
  constexpr std::string_view kKept[] = {"ownerReferences", "labels", "annotations", "finalizers"};
  const size_t kept = kind.is_custom ? 4 : &kind == &api::kDeployment ? 2 : 1;
  for (std::string_view name : std::span(kKept).first(kept))
    object["metadata"].set(name, old["metadata"][name]);
}

Result<> check_version(Request& request, json::Node metadata) {
  const std::string_view given = metadata["resourceVersion"].string();
  if (!given.empty() && given != "0") {
    if (parse_unsigned(given) == request.stored->version()) return {};
    if (!parse_unsigned(given)) {
      api::Errors errors;
      errors.invalid("metadata.resourceVersion", given, "must be an unsigned integer");
      return errors.to_error(api::group_kind(*request.kind), request.name);
    }
    return conflict(resource_of(request), request.name, kObjectModified);
  }
  if (request.verb == Verb::kUpdate && request.kind->needs_version_on_update &&
      request.expected_version == 0) {
    api::Errors errors;
    errors.invalid("metadata.resourceVersion", int64_t{0}, "must be specified for an update");
    return errors.to_error(api::group_kind(*request.kind), request.name);
  }
  request.unconditional = true;
  return {};
}

}  // namespace

std::string generated_suffix(port::Random& random) {
  constexpr std::string_view kLetters = "bcdfghjklmnpqrstvwxz2456789";
  std::string suffix;
  for (int at = 0; at < 5; ++at)
    suffix += kLetters[static_cast<size_t>(random.next() % kLetters.size())];
  return suffix;
}

void identify_created(Parts& parts, Request& request) {
  const json::Node metadata = request.object["metadata"];
  const std::string_view base = metadata["generateName"].string();
  request.generated_name = metadata["name"].string().empty() && !base.empty();
  if (request.generated_name) {
    metadata.set("name", join({base.substr(0, kGeneratedBaseMax), generated_suffix(parts.random)}));
  }
  request.name = std::string(metadata["name"].string());
  metadata.set("uid", make_uuid(parts.random));
  metadata.set("creationTimestamp", rfc3339(parts.clock.wall()));
  if (request.kind->bumps_generation) metadata.set("generation", 1);
}

Result<> settle_create(Request& request) {
  const json::Node object = request.object;
  const json::Node metadata = object["metadata"];
  const std::string_view version = metadata["resourceVersion"].string();
  request.creates_with_version =
      !version.empty() && version != "0" && request.verb == Verb::kCreate;
  request.creates_without_labels = metadata["labels"].size() == 0;
  for (const char* gone :
       {"deletionTimestamp", "deletionGracePeriodSeconds", "managedFields", "selfLink",
        "resourceVersion", "generation", "uid", "creationTimestamp"}) {
    metadata.remove(gone);
  }
  request.name = std::string(metadata["name"].string());
  // A kubelet registers its Node with status in one write (registry/core/node/strategy.go); nothing
  // else does.
  if (request.kind->has_status && request.kind != &api::kNode) object.remove("status");
  request.success_code = 201;
  return {};
}

Result<> settle_update(Request& request) {
  const json::Node object = request.object;
  const json::Node metadata = object["metadata"];
  const json::Node old = request.old["metadata"];
  if (const std::string_view uid = metadata["uid"].string();
      !uid.empty() && uid != request.stored->uid()) {
    return conflict(resource_of(request), request.name,
                    join({"Precondition failed: UID in precondition: ", uid,
                          ", UID in object meta: ", request.stored->uid()}));
  }
  TRY(check_version(request, metadata));
  for (const std::string_view name : kSystemFields)
    metadata.set(name, old[name]);
  metadata.remove("managedFields");
  metadata.remove("selfLink");
  metadata.remove("resourceVersion");
  if (request.writes_status()) {
    metadata.set("generateName", old["generateName"]);
    carry_all_but_status(*request.kind, object, request.old);
  } else if (request.kind->has_status) {
    object.set("status", request.old["status"]);
  }
  request.success_code = 200;
  return {};
}

namespace {

// Of a custom resource all but metadata and status is desired state.
bool same_but_meta(const Request& request) {
  const auto differs = [&request](json::Node one, json::Node other) {
    for (const json::Node child : one) {
      const bool counts = child.key() != "metadata" && child.key() != "apiVersion" &&
                          !(child.key() == "status" && request.kind->has_status);
      if (counts && !json::equal(child, other[child.key()])) return true;
    }
    return false;
  };
  return !differs(request.object, request.old) && !differs(request.old, request.object);
}

// A Deployment hands its annotations on to its ReplicaSet (registry/apps/deployment/strategy.go).
bool wants_otherwise(const Request& request) {
  if (request.kind->is_custom) return !same_but_meta(request);
  if (!json::equal(request.object["spec"], request.old["spec"])) return true;
  if (request.kind != &api::kDeployment) return false;
  const json::Node notes = request.object["metadata"]["annotations"];
  const json::Node before = request.old["metadata"]["annotations"];
  return notes.size() + before.size() > 0 && !json::equal(notes, before);
}

}  // namespace

// Coracle's components copy stored templates, which must stay as they are, and compare what they
// wrote with what is stored.
void settle_zero_values(const Request& request, json::Node object) {
  if ((request.applied || !request.http.path.empty()) && request.user.node().empty())
    api::settle_zero_values(*request.kind->message, object, request.old);
}

// Upstream's default makes both one map, until a webhook's patch has the object decoded again.
void settle_job_labels(const Request& request) {
  if (request.kind != &api::kJob || !request.creating()) return;
  const json::Node labels = request.object["spec"]["template"]["metadata"]["labels"];
  const json::Node metadata = request.object["metadata"];
  if (request.creates_without_labels && !request.patched && labels) metadata.set("labels", labels);
}

void settle_generation(Request& request) {
  if (!request.kind->bumps_generation || request.creating() || request.writes_status()) return;
  if (!wants_otherwise(request)) return;
  const json::Node metadata = request.object["metadata"];
  metadata.set("generation", request.old["metadata"]["generation"].integer() + 1);
}

}  // namespace coracle::apiserver
