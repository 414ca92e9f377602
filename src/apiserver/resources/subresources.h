// SPDX-License-Identifier: GPL-2.0-or-later
// From the subresource enum of api to the functions that serve it. The main resource is the row
// kNone.
#pragma once

#include <string_view>

#include "apiserver/exchange.h"

namespace coracle::apiserver {

struct Subresource {
  api::Subresource which;
  std::string_view verbs;  // comma-separated; of kNone: not looked at
  // GET, if it does not show the object itself.
  Result<Next> (*read)(Parts& parts, Exchange& exchange);
  // Body to request.object (the object that is to be written), or to request.body.
  Result<> (*decode)(Parts& parts, Request& request);
  // Instead of a write of request.object. May be null.
  Result<Next> (*act)(Parts& parts, Exchange& exchange);
  // The answer, if it is not the object itself. May be null.
  Reply (*show)(Parts& parts, const Request& request, api::ObjectRef object);
  // Instead of the kind's rules for updates. May be null.
  Result<> (*validate)(const Request& request) = nullptr;
  // Drops from request.object what the subresource does not write. May be null.
  void (*narrow)(Request& request) = nullptr;
  // Checks and completes request.body, between mutating and validating admission. May be null.
  Result<> (*check_body)(Parts& parts, Request& request) = nullptr;
  // Makes a write or a deletion of the admitted request.body. May be null.
  Result<> (*use_body)(Parts& parts, Request& request) = nullptr;
};

const Subresource& subresource_row(api::Subresource which);
Result<> check_subresource_verb(const Request& request);  // 405

}  // namespace coracle::apiserver
