// SPDX-License-Identifier: GPL-2.0-or-later
// The last resort against a stored object that kills the daemon. A component notes which object it
// works on, in memory that outlives the process. After two deaths at one object, that component
// skips it until it is changed, so that the API serves and the object can be deleted.
//
// Like the log, this belongs to the process. Without attach_quarantine() nothing is noted or
// skipped.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"

namespace coracle::api {

size_t quarantine_bytes();
// `memory` is zeroed, or as an earlier process left it. That process's death counts only if it
// crashed, or if the kernel's count of OOM kills has changed or is unknown. A kill from outside
// says nothing about an object, and neither does a power cut.
void attach_quarantine(std::span<char> memory,
                       std::string_view boot_id,
                       std::optional<uint64_t> oom_kills);
void note_crash();  // async-signal-safe
void detach_quarantine();

// While it lives, a death of the process counts against the object. Of nested ones the outer
// counts.
class ObjectWork {
 public:
  ObjectWork(std::string_view component, const Object& object);
  ObjectWork(std::string_view component, const State& state, const Key& key);
  ObjectWork(std::string_view component, const Change& change);  // A deletion is never skipped.
  // For a job that prepares a Pod, which the loop has decided not to skip. Of concurrent ones the
  // first counts.
  ObjectWork(std::string_view component, std::string_view pod_namespace, std::string_view pod_name);
  ~ObjectWork();
  ObjectWork(const ObjectWork&) = delete;
  ObjectWork& operator=(const ObjectWork&) = delete;

  bool is_quarantined() const { return is_quarantined_; }  // The work must then be left out.

 private:
  struct Subject;
  void begin(std::string_view component, const Subject& subject);

  volatile bool* is_marked_ = nullptr;
  bool is_quarantined_ = false;
  bool has_job_mark_ = false;
};

struct QuarantinedObject {
  ObjectRef object;
  std::string components;  // separated by spaces
};
// Forgets those that were deleted or replaced, and leaves out those that were changed.
std::vector<QuarantinedObject> quarantined_objects(const State& state);
bool has_quarantine_records();
void forget_single_deaths();  // The daemon has run for a while, so these were not the objects'
                              // fault.

// Does nothing. The test build replaces it, to kill the daemon.
void before_object_work(std::string_view component, std::string_view name);

}  // namespace coracle::api
