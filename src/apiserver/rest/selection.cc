// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/selection.h"

#include "apiserver/format.h"
#include "base/bytes.h"

namespace coracle::apiserver {

Result<Selection> Selection::read(const Request& request) {
  Selection selection;
  if (!request.options.label_selector.empty()) {
    selection.labels_ = TRY(api::LabelSelector::parse(request.options.label_selector));
  }
  const std::string& fields = request.options.field_selector;
  if (fields.empty()) return selection;
  selection.fields_ = TRY(api::FieldSelector::parse(request.spoken(), fields));
  selection.name_ = std::string(selection.fields_.required("metadata.name"));
  if (request.kind == &api::kPod) selection.node_ = selection.fields_.required("spec.nodeName");
  return selection;
}

bool Selection::matches_object(json::Node object) const {
  return labels_.matches(object["metadata"]["labels"]) && fields_.matches(object);
}

std::string_view Selection::parsed_part(std::string_view text) const {
  if (everything()) return {};
  return needs_object() || !node_.empty() ? text : metadata_text(text);
}

bool Selection::matches(std::string_view text) const {
  if (everything()) return true;
  json::Tree tree;
  const std::string_view part = parsed_part(text);
  const std::string partial = part.size() < text.size() ? join({"{\"metadata\":", part, "}"}) : "";
  const Result<json::Node> object = tree.parse(partial.empty() ? text : partial);
  return object && matches_object(*object);
}

}  // namespace coracle::apiserver
