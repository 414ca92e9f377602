// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares a Pod's volumes before it gets a sandbox, and updates them while it runs. Jobs do the
// work on the data disk.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/eviction/footprint.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_mounts.h"
#include "node/pod/setup_jobs.h"
#include "storage/node/local/local_storage.h"
#include "storage/node/local/volume_owner.h"
#include "storage/node/volumes/tokens.h"

namespace coracle::node {

class PodVolumes final {
 public:
  PodVolumes(PodContext& context, NodeVolumes& volumes, LocalStorage& storage);

  // Without a result, either is_preparing() is true or the record says when to try again.
  std::optional<PreparedVolumes> prepare(json::Node pod);
  bool is_preparing() const { return is_preparing_; }
  bool has_jobs() const { return is_preparing_ || owner_.is_walking(); }
  void isolate_jobs(json::Node pod);  // of an adopted Pod
  bool has_result() const { return prepared_.has_value(); }
  void drop_result() { prepared_.reset(); }  // It is valid for one step.

  void on_pod_changed() { is_dirty_ = true; }  // Labels and annotations may be files.
  void on_source_changed();
  void refresh(json::Node pod);  // in each step

  PodMounts& mounts() { return mounts_; }
  const PodMounts& mounts() const { return mounts_; }
  SetupRequest setup_request(json::Node pod) const;
  Tokens& tokens() { return tokens_; }
  const Tokens& tokens() const { return tokens_; }

 private:
  void submit_job(json::Node pod);
  bool are_ready(const PreparedVolumes& volumes, json::Node pod);
  bool ensure_room(json::Node pod);
  void update_files(json::Node pod);
  void on_volumes_prepared(PreparedVolumes volumes);
  void on_tokens(bool ok, std::string_view why);
  void on_owned(const std::string& volume, const Result<>& outcome);
  void on_footprints(const Footprints& footprints);

  PodContext& context_;
  NodeVolumes& node_volumes_;
  LocalStorage& local_storage_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  Tokens tokens_;
  PodMounts mounts_{context_, node_volumes_, tokens_};
  VolumeOwner owner_;
  port::JobHandle counts_;  // of the volumes with a quota
  bool has_room_ = false;   // in them, at the last count
  bool is_preparing_ = false;
  std::optional<PreparedVolumes> prepared_;
  bool is_dirty_ = false;
  Mono update_not_before_;    // after a failure
  std::string update_error_;  // as in the last Event
};

}  // namespace coracle::node
