// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/node_encryption.h"

#include "api/network/pod_encryption.h"
#include "apiserver/admission/admission.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

bool changes_entry(const Request& request, std::string_view map, std::string_view key) {
  return !json::equal(request.object["metadata"][map][key], request.old["metadata"][map][key]);
}

Result<> check_choice_label(const Request& request,
                            std::string_view key,
                            std::string_view choices) {
  const json::Node value = request.object["metadata"]["labels"][key];
  if (!value || !changes_entry(request, "labels", key) || has_word(choices, '|', value.string()))
    return {};
  return forbidden(request, join({"the label ", key, " must be one of ", choices}));
}

// WireGuard names a peer by its key, so a copy would divert the traffic of the key's owner.
Result<> check_published_key(const api::State& state,
                             const Request& request,
                             std::string_view text) {
  const std::optional<api::WireGuardRecord> record = api::parse_wireguard_record(text);
  if (!record)
    return forbidden(request,
                     join({"the annotation ", api::kWireGuardAnnotation, " is malformed"}));
  const auto old = api::parse_wireguard_record(
      request.old["metadata"]["annotations"][api::kWireGuardAnnotation].string());
  if (old && old->public_key == record->public_key) return {};
  bool is_taken = false;
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    const auto other = api::wireguard_record(*node);
    is_taken = is_taken ||
               (other && other->public_key == record->public_key && node->name() != request.name);
  });
  return is_taken ? forbidden(request, "another node has this WireGuard key") : Result<>();
}

// A node can ask for encryption, but not for clear text.
Result<> assign_first_role(const api::State& state, json::Node node) {
  using Role = api::EncryptionRole;
  const json::Node metadata = node["metadata"];
  Role role = TRY(api::wanted_encryption_role(state, node));
  if (role == Role::kNone && api::encryption_role(node) != Role::kNone &&
      !metadata["labels"][api::kEncryptionLabel]) {
    metadata.object("labels").set(api::kEncryptionLabel, "wireguard");
    role = TRY(api::wanted_encryption_role(state, node));
  }
  metadata["annotations"].remove(api::kWireGuardAnnotation);
  metadata["annotations"].remove(api::kEncryptionAnnotation);
  if (role != Role::kNone)
    metadata.object("annotations").set(api::kEncryptionAnnotation, api::annotation_value(role));
  return {};
}

}  // namespace

Result<> admit_node_encryption(Parts& parts, Request& request) {
  TRY(check_choice_label(request, api::kEncryptionLabel, "wireguard|none"));
  TRY(check_choice_label(request, api::kRelayLabel, "true|false"));
  const json::Node metadata = request.object["metadata"];
  if (request.creating()) return assign_first_role(parts.store, request.object);
  const bool is_controller =
      request.http.path.empty() && request.user.name == "system:kube-controller-manager";
  if (is_controller) return {};
  if (changes_entry(request, "annotations", api::kEncryptionAnnotation))
    return forbidden(request,
                     join({"only the servers write the annotation ", api::kEncryptionAnnotation,
                           "; set the label ", api::kEncryptionLabel}));
  if (!changes_entry(request, "annotations", api::kWireGuardAnnotation)) return {};
  if (request.user.node() != request.name)
    return forbidden(
        request, join({"only the node itself writes the annotation ", api::kWireGuardAnnotation}));
  return check_published_key(parts.store, request,
                             metadata["annotations"][api::kWireGuardAnnotation].string());
}

}  // namespace coracle::apiserver
