// SPDX-License-Identifier: GPL-2.0-or-later
// Who wrote what: an Event of audit.k8s.io/v1 for every write that came over HTTP and every stream
// into a Pod, at level Metadata (never a body). Leases and Events are left out, as in the policies
// upstream ships: they are the pulse of the cluster, and flash wears out.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/request.h"
#include "base/time.h"
#include "budget/owner.h"
#include "port/random.h"

namespace coracle::apiserver {

class AuditSink {
 public:
  // `line` is JSON, with its newline.
  virtual void on_audit(std::string_view line, const budget::Owner& owner) = 0;

 protected:
  ~AuditSink() = default;
};

bool is_audited(const Request& request);

struct AuditFacts {
  int code = 200;
  Wall received;
  Wall now;
};
std::string audit_line(const Request& request, const AuditFacts& facts, port::Random& random);

}  // namespace coracle::apiserver
