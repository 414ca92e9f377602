// SPDX-License-Identifier: GPL-2.0-or-later
// What a plan keeps of each object when it needs many at once, such as the Pods of a ReplicaSet or
// the Jobs of a CronJob, and the limit on all that it keeps.
#pragma once

#include <cstddef>
#include <vector>

#include "controllers/owners.h"

namespace coracle::controllers {

// A summary has the object's status and its metadata, without managedFields and with only the short
// annotations of Kubernetes itself. Of the spec it has `replicas`; for a Pod, what tells where it
// runs and which ports and requests it has. Its `ref` is a reference.
Parsed summarize(const api::Object& object);

// An object that has only the kind, name, uid and version of this one, and whether it is being
// deleted. It names the object in calls and Events, and must not be parsed.
api::ObjectRef reference_to(const api::Object& object);
bool is_reference(const api::Object& object);

// The object that was summarized in this turn. Its `ref` is null if it cannot be read.
Parsed read_whole(const api::State& state, const Parsed& summary);

// The memory of the objects that one plan holds. Once it is exceeded, lists are incomplete, and the
// runner discards the plan.
class PlanMemory {
 public:
  explicit PlanMemory(size_t limit) : limit_(limit) {}
  size_t limit() const { return limit_; }
  size_t used() const { return used_; }
  bool is_exceeded() const { return used_ > limit_; }
  void hold(Parsed object, std::vector<Parsed>& list);  // does nothing once it is exceeded

 private:
  size_t limit_;
  size_t used_ = 0;
};

// Adds the object to a list of the plan, within the plan's memory. False: that is exceeded.
bool hold(const Now& now, Parsed object, std::vector<Parsed>& list);

}  // namespace coracle::controllers
