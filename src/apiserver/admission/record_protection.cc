// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/record_protection.h"

#include "api/credential_records.h"
#include "apiserver/admission/admission.h"

namespace coracle::apiserver {

Result<> protect_records(Parts&, Request& request) {
  if (request.kind == nullptr) return {};
  const std::string_view name = request.object["metadata"]["name"].string(request.name);
  if (!api::is_record(*request.kind, request.ns, name)) return {};
  return forbidden(request,
                   "only the servers write credential records; see `coracle credential --help`");
}

}  // namespace coracle::apiserver
