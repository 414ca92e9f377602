// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/claim_backups.h"

#include <optional>
#include <utility>

#include "api/conditions.h"
#include "api/pod/volume_transfer.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "client/answer.h"
#include "cluster/offsite/backup_name.h"
#include "http/client.h"

namespace coracle::nodeapi {

namespace {

constexpr size_t kArchiveBufferBytes = 128 * 1024;
constexpr Duration kSourceCheckAfter = seconds(10);  // of silence

bool is_node_lost(const api::State& state, std::string_view name) {
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  json::Tree tree;
  return !node ||
         api::find_condition(node->parse(tree)["status"], "Ready")["status"].string() == "Unknown";
}

// An archive is complete only with the last chunk of the response.
class ArchiveDownload final : public cluster::BackupSource, http::ClientEvents {
 public:
  ArchiveDownload(const api::State& state,
                  std::string node,
                  port::Clock& clock,
                  port::Network& network,
                  const streams::Agent& agent,
                  std::string_view volume)
      : state_(state),
        node_(std::move(node)),
        clock_(clock),
        client_(clock, network, agent.endpoint, agent.tls) {
    http::Request request;
    request.method = "GET";
    request.path = join({api::kVolumesPath, volume, "/archive"});
    client_.send(request, *this);
  }

  Result<bool> next(std::string& chunk) override {
    if (outcome_ && !*outcome_) return outcome_->error();
    if (!buffer_.empty() || outcome_) last_data_ = clock_.now();
    if (clock_.now() - last_data_ > kSourceCheckAfter && is_node_lost(state_, node_))
      return fail(Code::kUnavailable,
                  join({"cannot read it from its node: ", node_, " is not ready"}));
    if (status_ != 200) return true;
    chunk.swap(buffer_);
    if (outcome_) return !chunk.empty();
    if (chunk.size() >= kArchiveBufferBytes) client_.pause(false);
    return true;
  }

 private:
  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override {
    buffer_ += bytes;
    if (buffer_.size() >= kArchiveBufferBytes) client_.pause(true);
  }
  void on_end() override {
    outcome_ = status_ == 200 ? Result<>() : client::read_error(status_, buffer_);
  }
  void on_failed(std::string_view why) override {
    outcome_ = fail(Code::kUnavailable, join({"cannot read it from its node: ", why}));
  }

  const api::State& state_;
  const std::string node_;
  port::Clock& clock_;
  Mono last_data_ = clock_.now();
  int status_ = 0;
  std::string buffer_;
  std::optional<Result<>> outcome_;
  http::Client client_;
};

bool has_backup_label(const api::Object& claim) {
  return api::skim(claim.text(), {"metadata", "labels", api::kBackupLabel}) == "true";
}

Result<std::string> node_with_files(const api::State& state, json::Node volume) {
  if (const std::string_view type = api::unsupported_volume_type(volume); !type.empty())
    return fail(Code::kBadRequest, join({type, " volumes cannot be exported; remove the label"}));
  if (api::transfer_of(volume).locks_volume())
    return fail(Code::kUnavailable, "it is being moved or imported");
  std::string name;
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    json::Tree tree;
    if (name.empty() && api::is_served_by(volume, node->parse(tree))) name = node->name();
  });
  if (name.empty()) return fail(Code::kUnavailable, "no Node has its volume");
  return name;
}

}  // namespace

// A claim that is Pending has no data, and may name the volume of another claim.
std::vector<cluster::BackupItem> ClaimBackups::items() {
  std::vector<cluster::BackupItem> items;
  api::for_each(state_, api::kPersistentVolumeClaim, {}, [&](const api::ObjectRef& claim) {
    if (!has_backup_label(*claim) ||
        !has_word("Bound Lost", ' ', api::skim(claim->text(), {"status", "phase"})))
      return;
    items.push_back({cluster::claim_series(claim->ns(), claim->name()), std::string(claim->ns()),
                     std::string(claim->name()), std::string(claim->uid())});
  });
  return items;
}

// A new claim is still empty, so it waits for the next round.
bool ClaimBackups::changes_items(const api::Change& change) const {
  if (&change.after->kind() != &api::kPersistentVolumeClaim || !change.before) return false;
  return has_backup_label(*change.before) !=
         (change.type != api::ChangeType::kDeleted && has_backup_label(*change.after));
}

Result<std::unique_ptr<cluster::BackupSource>> ClaimBackups::open(const cluster::BackupItem& item) {
  const api::ObjectRef claim = state_.get(api::kPersistentVolumeClaim, item.ns, item.name);
  if (!claim) return fail(Code::kNotFound, "it was deleted");
  const api::ObjectRef volume =
      state_.get(api::kPersistentVolume, {}, api::skim(claim->text(), {"spec", "volumeName"}));
  if (!volume || api::skim(volume->text(), {"spec", "claimRef", "uid"}) != item.uid)
    return fail(Code::kNotFound, "no PersistentVolume is bound to it");
  json::Tree tree;
  const std::string node = TRY(node_with_files(state_, volume->parse(tree)));
  const streams::Agent agent = TRY(agents_.agent_at(node));
  return std::unique_ptr<cluster::BackupSource>(std::make_unique<ArchiveDownload>(
      state_, node, clock_, agents_.network_to(node), agent, volume->name()));
}

}  // namespace coracle::nodeapi
