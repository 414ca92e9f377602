// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/members.h"

#include "api/kinds/checks.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kKeyBytesShown = 64;  // each path below it has a copy

}  // namespace

Members Members::below(std::string_view name) const {
  return {object_[name], field(path_, name), errors_};
}

Members Members::item_of(std::string_view list, size_t index, json::Node value) const {
  return {value, item(field(path_, list), index), errors_};
}

Members Members::entry_of(std::string_view map, json::Node value) const {
  return {value, entry(field(path_, map), value.key().substr(0, kKeyBytesShown)), errors_};
}

void Members::require(std::string_view names) const {
  if (!object_) return;
  for (const std::string_view name : split(names, '|')) {
    if (!says_something(object_[name])) errors_.required(field(path_, name));
  }
}

void Members::check(std::string_view names, FieldCheck rule) const {
  for (const std::string_view name : split(names, '|')) {
    const json::Node value = object_[name];
    if (!value) continue;
    const std::string path = field(path_, name);
    if (!value.is_array() && !value.is_object()) rule(value, path, errors_);
    size_t index = 0;
    for (const json::Node each : value)
      rule(each, value.is_array() ? item(path, index++) : entry(path, each.key()), errors_);
  }
}

void Members::one_of(std::string_view name, std::string_view values) const {
  const auto check_one = [&](json::Node value) {
    if (!is_one_of(value.string(), values))
      errors_.not_supported(field(path_, name), value, values);
  };
  if (object_[name].is_string()) check_one(object_[name]);
  for (const json::Node each : object_[name])
    check_one(each);
}

void Members::check_keys(std::string_view names) const {
  for (const std::string_view name : split(names, '|')) {
    for (const json::Node each : object_[name])
      check_qualified_name_text(each.key(), entry(field(path_, name), each.key()), errors_);
  }
}

void Members::invalid(std::string_view name, std::string_view detail) const {
  if (object_[name]) return errors_.invalid(field(path_, name), object_[name], detail);
  errors_.invalid(field(path_, name), "", detail);
}

void Members::forbid(std::string_view name, std::string_view detail) const {
  if (object_[name]) errors_.forbidden(field(path_, name), detail);
}

void start_with_empty_status(json::Node object, json::Node old) {
  if (!old) object.object("status").clear();
}

void check_path_segment(json::Node value, std::string_view path, Errors& errors) {
  const std::string_view name = value.string();
  if (name == "." || name == "..") errors.invalid(path, value, join({"may not be '", name, "'"}));
  for (const std::string_view bad : {"/", "%"}) {
    if (name.find(bad) != std::string_view::npos)
      errors.invalid(path, value, join({"may not contain '", bad, "'"}));
  }
}

void check_label_value(json::Node value, std::string_view path, Errors& errors) {
  const std::string problem = label_value_problem(value.string());
  if (!problem.empty()) errors.invalid(path, value, problem);
}

void check_amount(json::Node quantity, std::string_view path, Errors& errors) {
  if (quantity.string().starts_with('-'))
    errors.invalid(path, quantity, "must be greater than or equal to 0");
}

void check_prefixed_path(json::Node value, std::string_view path, Errors& errors) {
  const std::string_view text = value.string();
  if (text.empty()) return errors.required(path);
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == text.size())
    return errors.invalid(path, value, "must be a domain-prefixed path (such as \"acme.io/foo\")");
  const std::string problem = dns1123_subdomain_problem(text.substr(0, slash));
  if (!problem.empty()) errors.invalid(path, text.substr(0, slash), problem);
}

void check_scale_target(const Members& spec) {
  const Members target = spec.below("scaleTargetRef");
  const bool has_group = target["apiVersion"].string().find('/') != std::string_view::npos;
  if (!has_group && target["kind"].string() != "ReplicationController")
    target.invalid("apiVersion", "apiVersion must specify API group");
}

// Of a LUN or a partition.
void check_byte_range(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 0 || value.integer() > 255)
    errors.invalid(path, value, "must be between 0 and 255, inclusive");
}

void check_app_protocol(const Members& port) {
  port.check("appProtocol", check_qualified_name);
}

void check_kind_word(json::Node name, std::string_view path, Errors& errors) {
  const std::string problem = dns1035_label_problem(lower_case(name.string()));
  if (!problem.empty())
    errors.invalid(path, name, "may have mixed case, but should otherwise match: " + problem);
}

void check_policy_name(const Members& binding) {
  binding.check("policyName", check_subdomain_name);
}

void check_service_reference(const Members& of) {
  of.check("port", is_port);
}

}  // namespace coracle::api
