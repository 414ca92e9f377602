// SPDX-License-Identifier: GPL-2.0-or-later
// The label and field selectors of a list, watch or deletecollection.
#pragma once

#include <string>
#include <string_view>

#include "api/selector.h"
#include "apiserver/request.h"
#include "base/result.h"

namespace coracle::apiserver {

class Selection {
 public:
  static Result<Selection> read(
      const Request& request);  // 400 for what is malformed or not offered
  bool everything() const { return labels_.empty() && fields_.empty(); }
  // The one name that can match; empty if it is not fixed.
  std::string_view name() const { return name_; }
  std::string_view node() const { return node_; }    // likewise, for Pods
  bool matches(std::string_view normal_text) const;  // parses only as much as it needs
  std::string_view parsed_part(std::string_view normal_text) const;  // by matches()
  bool matches_object(json::Node object) const;
  const api::LabelSelector& labels() const { return labels_; }
  // Whether it asks for more than name(), node() and labels().
  bool needs_object() const { return fields_.size() > size_t{!name_.empty()} + !node_.empty(); }

 private:
  api::LabelSelector labels_;
  api::FieldSelector fields_;
  std::string name_;
  std::string node_;
};

}  // namespace coracle::apiserver
