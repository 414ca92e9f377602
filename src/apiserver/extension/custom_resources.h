// SPDX-License-Identifier: GPL-2.0-or-later
// Serves what CustomResourceDefinitions declare: keeps the registry of custom kinds as the stored
// definitions say, and judges their names.
#pragma once

#include <string>
#include <vector>

#include "api/client.h"
#include "api/crd/custom_kinds.h"
#include "api/crd/schema_cache.h"
#include "apiserver/exchange.h"
#include "apiserver/extension/accepted_names.h"

namespace coracle::apiserver {

// Holds a definition until its objects are deleted.
inline constexpr std::string_view kDefinitionFinalizer =
    "customresourcecleanup.apiextensions.k8s.io";

class CustomResources final {
 public:
  CustomResources(store::Store& store, Pages& pages, port::Clock& clock)
      : store_(store),
        pages_(pages),
        schemas_(clock) {}
  ~CustomResources();
  CustomResources(const CustomResources&) = delete;
  CustomResources& operator=(const CustomResources&) = delete;

  void start();  // takes in what is stored
  const AcceptedNames& names() const { return names_; }

 private:
  void on_change(const api::Change& change);
  void take(json::Node definition, const api::Object& object);
  void retire(std::string_view group, std::string_view plural);

  store::Store& store_;
  Pages& pages_;
  api::SchemaCache schemas_;
  AcceptedNames names_;
  std::vector<api::CustomKind*> served_;  // at some time
  Handle subscription_;
};

// Names that are taken make a definition that is not established; others are in use at once.
Result<> admit_definition(Parts& parts, Request& request);
// Nothing new of a kind whose definition is on its way out.
Result<> admit_custom(Parts& parts, Request& request);

}  // namespace coracle::apiserver
