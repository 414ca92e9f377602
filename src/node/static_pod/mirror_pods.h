// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps one mirror Pod in the API for each static Pod of this node, with its status, and deletes
// the node's other mirror Pods. Each request has a precondition, so an outdated state does no harm.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "api/client.h"
#include "api/writer.h"
#include "node/api/static_manifests.h"
#include "port/clock.h"

namespace coracle::node {

// The UID of the static Pod that `pod` mirrors; empty if it is no mirror Pod of this node.
std::string_view mirrored_uid(const api::Object& pod, std::string_view node);
bool is_mirror_of_node(const api::Object& pod, std::string_view node);

class MirrorPods final {
 public:
  class Source {
   public:
    virtual api::ObjectRef static_pod(const PodName& name) const = 0;  // may be null
    virtual void on_mirror_refused(const std::string& message) = 0;

   protected:
    ~Source() = default;
  };

  MirrorPods(api::Client& client, port::Clock& clock, std::string node_name, Source& source);
  MirrorPods(const MirrorPods&) = delete;
  MirrorPods& operator=(const MirrorPods&) = delete;

  void check(const PodName& name);  // the static Pod or the API's Pod of that name has changed
  void retry_now();                 // what a refused mirror lacked may exist now

 private:
  struct Entry {
    Entry(MirrorPods& owner, const PodName& name);

    api::Writer writer;
    Backoff refusal_backoff{milliseconds(100), minutes(5)};
    bool is_due = false;
    bool is_deleted_by_user = false;  // The call under way completes that.
    std::string refusal;              // as last reported
    std::string patch;                // the last one, and the version that it made
    uint64_t patched_version = 0;
  };

  void reconcile(const PodName& name);
  void on_answer(const PodName& name, const Result<api::ObjectRef>& answer);
  std::optional<api::Call> next_call(const PodName& name, Entry& entry);
  void refuse(const PodName& name, Entry& entry, std::string_view why);

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  Source& source_;
  std::map<PodName, Entry> entries_;
};

}  // namespace coracle::node
