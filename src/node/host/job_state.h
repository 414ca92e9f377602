// SPDX-License-Identifier: GPL-2.0-or-later
// The API's objects as a job reads them. The job waits while the loop copies each one, so it holds
// only what it uses. Once the job is cancelled, there are no objects.
#pragma once

#include "api/client.h"
#include "port/jobs.h"

namespace coracle::node {

class JobState final : public api::State {
 public:
  JobState(port::Job& job, const api::State& source) : job_(job), source_(source) {}

  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  uint64_t version() const override;

 private:
  template <class List>
  void visit_copies(List list, api::Visitor& visitor) const;

  port::Job& job_;
  const api::State& source_;  // used only on the loop
};

}  // namespace coracle::node
