// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_requests.h"

#include "base/bytes.h"
#include "node/api/source_objects.h"
#include "node/host/users.h"
#include "storage/node/csi/csi_paths.h"
#include "storage/node/volumes/tokens.h"

namespace coracle::node {
namespace {

constexpr size_t kCsiTokensMax = 64;

void add_entries(json::Node map, uint32_t field, grpc::Writer& out) {
  for (const json::Node entry : map)
    out.entry(field, entry.key(), entry.string());
}

}  // namespace

CsiRequests::CsiRequests(const api::State& state,
                         const VolumeMount& mount,
                         const MountRequest& request,
                         const CsiPluginInfo& plugin)
    : state_(state),
      mount_(mount),
      request_(request),
      plugin_(plugin) {
  if (const api::ObjectRef driver = state.get(api::kCSIDriver, {}, mount.driver))
    driver_ = driver->parse(driver_tree_)["spec"];
}

Result<> CsiRequests::check_lifecycle_mode() const {
  const std::string_view mode = mount_.is_inline ? "Ephemeral" : "Persistent";
  if (!driver_ && !mount_.is_inline) return {};
  for (const json::Node supported : driver_["volumeLifecycleModes"]) {
    if (supported.string() == mode) return {};
  }
  return fail(Code::kBadRequest, join({"volume mode \"", mode, "\" not supported by driver ",
                                       mount_.driver, driver_ ? "" : " (no CSIDriver object)"}));
}

Result<> CsiRequests::read_attachment(std::string_view node_name) {
  const api::CsiVolumeId id{mount_.driver, mount_.handle};
  const std::string name = id.attachment_name(node_name);
  const api::ObjectRef own = state_.get(api::kNode, {}, node_name);
  const api::ObjectRef attachment = state_.get(api::kVolumeAttachment, {}, name);
  if (own && attachment && !attachment->deleting() && !request_.is_offline) {
    json::Tree tree;
    const json::Node node = own->parse(tree);
    const json::Node status = attachment->parse(attachment_tree_)["status"];
    publish_context_ = status["attachmentMetadata"];
    if (status["attached"].boolean() && api::find_attached_volume(node, id.unique_name()) &&
        api::find_volume_in_use(node, id.unique_name()))
      return {};
  }
  return waiting_for("VolumeAttachment " + name);
}

bool CsiRequests::needs_staging() const {
  return !mount_.is_inline && plugin_.can(csi::NodeCapability::kStage);
}

bool CsiRequests::needs_fs_group() const {
  const std::string_view policy = driver_["fsGroupPolicy"].string();
  if (mount_.is_block || policy == "None" || plugin_.can(csi::NodeCapability::kMountGroup))
    return false;
  if (policy == "File") return true;
  return !spec_["csi"]["fsType"].string().empty() &&
         (mount_.is_inline || api::has_access_mode(spec_, "ReadWriteOnce") ||
          api::has_access_mode(spec_, "ReadWriteOncePod"));
}

int64_t CsiRequests::access_mode() const {
  const std::string_view mode = spec_["accessModes"].first().string();
  if (mode == "ReadOnlyMany") return csi::AccessMode::kMultiNodeReader;
  if (mode == "ReadWriteMany") return csi::AccessMode::kMultiNodeMultiWriter;
  if (!plugin_.can(csi::NodeCapability::kSingleNodeMultiWriter))
    return csi::AccessMode::kSingleNodeWriter;
  return mode == "ReadWriteOncePod" ? csi::AccessMode::kSingleNodeSingleWriter
                                    : csi::AccessMode::kSingleNodeMultiWriter;
}

grpc::Writer CsiRequests::capability() const {
  grpc::Writer out;
  out.message(csi::VolumeCapability::kAccessMode,
              grpc::Writer().number(csi::AccessMode::kMode, access_mode()));
  if (mount_.is_block) return out.message(csi::VolumeCapability::kBlock, {});
  grpc::Writer mount;
  mount.text(csi::MountVolume::kFsType, spec_["csi"]["fsType"].string());
  for (const json::Node option : spec_["mountOptions"])
    mount.item(csi::MountVolume::kMountFlags, option.string());
  if (const auto group = fs_group(request_.pod);
      group && plugin_.can(csi::NodeCapability::kMountGroup))
    mount.text(csi::MountVolume::kMountGroup, std::to_string(*group));
  return out.message(csi::VolumeCapability::kMount, mount);
}

Result<> CsiRequests::add_secret(std::string_view reference,
                                 uint32_t field,
                                 grpc::Writer& out) const {
  const json::Node named = spec_["csi"][reference];
  if (!named) return {};
  const std::string_view ns =
      (mount_.is_inline ? request_.pod["metadata"] : named)["namespace"].string();
  SourceObjects sources(state_, ns);
  const json::Node secret = TRY(sources.find(api::kSecret, named["name"].string()));
  if (!secret)
    return fail(Code::kNotFound,
                join({reference, ": secret ", ns, "/", named["name"].string(), " not found"}));
  for (const json::Node entry : secret["data"])
    out.entry(field, entry.key(), from_base64(entry.string()).value_or(""));
  return {};
}

Result<> CsiRequests::add_tokens(grpc::Writer& out) const {
  const json::Node requests = driver_["tokenRequests"];
  if (requests.size() == 0) return {};
  if (requests.size() > kCsiTokensMax)
    return fail(Code::kTooLarge, "the CSIDriver exceeds the limit of 64 tokenRequests");
  json::Tree tree;
  const json::Node tokens = tree.make_object();
  bool is_complete = true;
  for (const json::Node request : requests) {
    const TokenText& token = request_.tokens->want(
        {std::string(request["audience"].string()), request["expirationSeconds"].integer(3600)});
    is_complete = is_complete && token.expires.ns != 0;
    const json::Node row = tokens.object(token.wanted.audience);
    row.set("token", token.text);
    row.set("expirationTimestamp", rfc3339(token.expires));
  }
  request_.tokens->ensure(request_.pod);
  if (!is_complete) return waiting_for("the ServiceAccount tokens of the driver");
  out.entry(driver_["serviceAccountTokenInSecrets"].boolean() ? csi::PublishRequest::kSecrets
                                                              : csi::PublishRequest::kVolumeContext,
            "csi.storage.k8s.io/serviceAccount.tokens", json::write(tokens));
  return {};
}

Result<grpc::Writer> CsiRequests::stage() const {
  using Field = csi::StageRequest;
  grpc::Writer out;
  out.text(Field::kVolumeId, mount_.handle)
      .text(Field::kStagingPath, staging_path(mount_))
      .message(Field::kCapability, capability());
  add_entries(publish_context_, Field::kPublishContext, out);
  add_entries(spec_["csi"]["volumeAttributes"], Field::kVolumeContext, out);
  TRY(add_secret("nodeStageSecretRef", Field::kSecrets, out));
  return out;
}

// Of two entries with one key the last counts, so a Pod cannot forge what the node says about it.
Result<grpc::Writer> CsiRequests::publish() const {
  using Field = csi::PublishRequest;
  grpc::Writer out;
  out.text(Field::kVolumeId, mount_.handle)
      .text(Field::kTargetPath, target_path(mount_))
      .message(Field::kCapability, capability());
  out.flag(Field::kReadOnly, request_.source.is_read_only());
  if (needs_staging()) out.text(Field::kStagingPath, staging_path(mount_));
  add_entries(publish_context_, Field::kPublishContext, out);
  add_entries(spec_["csi"]["volumeAttributes"], Field::kVolumeContext, out);
  if (driver_["podInfoOnMount"].boolean()) {
    for (const std::string_view key : {"name", "namespace", "uid"})
      out.entry(Field::kVolumeContext, join({"csi.storage.k8s.io/pod.", key}),
                request_.pod["metadata"][key].string());
    out.entry(Field::kVolumeContext, "csi.storage.k8s.io/serviceAccount.name",
              request_.pod["spec"]["serviceAccountName"].string());
    out.entry(Field::kVolumeContext, "csi.storage.k8s.io/ephemeral",
              mount_.is_inline ? "true" : "false");
  }
  TRY(add_secret("nodePublishSecretRef", Field::kSecrets, out));
  TRY(add_tokens(out));
  return out;
}

Result<grpc::Writer> CsiRequests::expand(int64_t bytes) const {
  using Field = csi::ExpandRequest;
  grpc::Writer out;
  out.text(Field::kVolumeId, mount_.handle)
      .text(Field::kVolumePath, target_path(mount_))
      .message(Field::kCapability, capability());
  out.message(Field::kCapacityRange,
              grpc::Writer().number(csi::CapacityRange::kRequiredBytes, bytes));
  if (needs_staging()) out.text(Field::kStagingPath, staging_path(mount_));
  TRY(add_secret("nodeExpandSecretRef", Field::kSecrets, out));
  return out;
}

}  // namespace coracle::node
