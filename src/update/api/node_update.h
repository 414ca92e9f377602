// SPDX-License-Identifier: GPL-2.0-or-later
// The two annotations of a Node that hold all state of its update, as JSON. Only the controller
// writes the order, and only the node the report. src/update/README.md has the protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::api {

inline constexpr std::string_view kUpdateOrderAnnotation = "coracle.io/update-order";
inline constexpr std::string_view kUpdateReportAnnotation = "coracle.io/update-report";

struct UpdateAttempt {
  std::string plan_uid;
  std::string digest;
  int64_t retry = 0;

  bool has_bundle_of(const UpdateAttempt& other) const {
    return plan_uid == other.plan_uid && digest == other.digest;
  }
  friend bool operator==(const UpdateAttempt&, const UpdateAttempt&) = default;
};

enum class UpdateStep : uint8_t {
  kNone,
  kHold,
  kDownload,
  kInstall,
  kDrain,
  kReboot,
  kFailed,
  kUpdated,  // The node keeps the bundle for its neighbours.
  kDone,
};

struct UpdateOrder {
  UpdateStep step = UpdateStep::kNone;
  UpdateAttempt attempt;
  std::string source;  // a URL, or the reference of an artifact
  // The controller's own notes:
  bool has_cordoned = false;
  std::string since;    // when this step of the node's turn began
  std::string pods;     // to evict: hashes of UIDs, each followed by a space
  std::string failure;  // of kFailed

  bool is_turn() const { return step >= UpdateStep::kInstall && step <= UpdateStep::kReboot; }
  bool wants_bundle() const { return step == UpdateStep::kDownload || is_turn(); }
  std::string text() const;  // empty for kNone
  // What cannot be read, such as a step of a later release, is kHold.
  static UpdateOrder parse(std::string_view text);
};

enum class UpdateState : uint8_t {
  kNone,
  kUnsupported,
  kDownloading,
  kDownloaded,
  kInstalling,
  kInstalled,
  kCancelling,
  kRebooting,
  kVerifying,
  kUpdated,
  kFailed,
};
std::string_view update_state_name(UpdateState state);

struct UpdateReport {
  UpdateState state = UpdateState::kNone;
  UpdateAttempt attempt;
  std::string problem;  // text() and parse() shorten it to one printable line.
  int64_t received_mib = 0;
  std::string boot_id;  // in which the installation began
  std::string slot;     // that was running then

  bool is_changing_slots() const {
    return state >= UpdateState::kInstalling && state <= UpdateState::kVerifying;
  }
  std::string text() const;                          // empty for kNone
  static UpdateReport parse(std::string_view text);  // What cannot be read is kNone.
};

std::string update_annotation(const Object& node, std::string_view key);  // empty: there is none
// A patch that applies only to this version of the Node. An empty text removes the annotation.
Call update_annotation_call(const Object& node,
                            std::string_view key,
                            std::string_view text,
                            std::optional<bool> unschedulable = {});

}  // namespace coracle::api
