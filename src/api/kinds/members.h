// SPDX-License-Identifier: GPL-2.0-or-later
// What the strict rules of a type (Message::strict_rules) are written with.
#pragma once

#include <string>
#include <string_view>

#include "api/schema/errors.h"
#include "api/schema/schema.h"
#include "json/tree.h"

namespace coracle::api {

// The members of one object. `names` are separated by '|'. An absent object breaks no rule.
class Members {
 public:
  Members(json::Node object, std::string path, Errors& errors)
      : object_(object),
        path_(std::move(path)),
        errors_(errors) {}

  json::Node operator[](std::string_view name) const { return object_[name]; }
  Members below(std::string_view name) const;
  Members item_of(std::string_view list, size_t index, json::Node value) const;
  Members entry_of(std::string_view map, json::Node value) const;

  void require(std::string_view names) const;
  // These pass over what is absent, and check each item of a list and each value of a map.
  void check(std::string_view names, FieldCheck rule) const;
  void one_of(std::string_view name, std::string_view values) const;
  void check_keys(std::string_view names) const;  // as qualified names

  void invalid(std::string_view name, std::string_view detail) const;
  void forbid(std::string_view name, std::string_view detail) const;  // if it is present

 private:
  json::Node object_;
  std::string path_;
  Errors& errors_;
};

void start_with_empty_status(json::Node object, json::Node old);  // for Kind::prepare

// For Members::check, beside those of api/kinds/checks.h.
void check_path_segment(json::Node value, std::string_view path, Errors& errors);
void check_label_value(json::Node value, std::string_view path, Errors& errors);
void check_amount(json::Node quantity, std::string_view path, Errors& errors);      // not negative
void check_prefixed_path(json::Node value, std::string_view path, Errors& errors);  // a.org/b

// Checks and strict rules that several types share.
void check_scale_target(const Members& spec);
void check_byte_range(json::Node value, std::string_view path, Errors& errors);
void check_app_protocol(const Members& port);
void check_kind_word(json::Node name, std::string_view path, Errors& errors);
void check_policy_name(const Members& binding);
void check_service_reference(const Members& of);

}  // namespace coracle::api
