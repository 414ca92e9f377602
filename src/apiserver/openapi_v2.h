// SPDX-License-Identifier: GPL-2.0-or-later
// /openapi/v2: all definitions, and in protobuf (gnostic openapiv2.Document), which kubectl asks
// for, also which kinds take the parameters dryRun and fieldValidation. What else a path has is in
// /openapi/v3.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/discovery/openapi.h"
#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Asked for with an @ that no Content-Type may carry; this is how upstream spells its answer.
inline constexpr std::string_view kOpenapiV2Type =
    "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

bool accepts_openapi_v2(const Request& request);

// The document on its way: definition by definition, as it would take a megabyte.
class OpenapiV2Stream final : public Stream {
 public:
  OpenapiV2Stream(Exchange& exchange, bool protobuf);
  void run(std::vector<http::Header> headers);
  void on_drained() override;

 private:
  Exchange& exchange_;
  const bool protobuf_;
  api::OpenApiDefinitions definitions_;
};

}  // namespace coracle::apiserver
