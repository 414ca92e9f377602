// SPDX-License-Identifier: GPL-2.0-or-later
// One OpenAPI v3 document for a group version: what kubectl needs for apply, create, edit, diff and
// explain. Of OpenAPI v2, which some clients still read, all definitions; paths are in v3.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/discovery/resources.h"
#include "json/writer.h"

namespace coracle::api {

inline constexpr std::string_view kOpenApiSchemas = "#/components/schemas/";

std::string openapi_document(GroupVersion gv);

// Its parts: the value of components.schemas, and an entry of x-kubernetes-group-version-kind.
void write_openapi_schemas(json::Writer& out, const std::vector<ServedResource>& resources);
void write_openapi_type(json::Writer& out, const ServedType& served, std::string_view suffix);

// The definitions of v2, one by one: together they are too large to be held.
class OpenApiDefinitions {
 public:
  OpenApiDefinitions();
  ~OpenApiDefinitions();
  OpenApiDefinitions(const OpenApiDefinitions&) = delete;
  OpenApiDefinitions& operator=(const OpenApiDefinitions&) = delete;

  // The next member of the object "definitions", behind a comma unless it is the first. Empty:
  // there are no more. Good until the next call.
  std::string_view next();

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace coracle::api
