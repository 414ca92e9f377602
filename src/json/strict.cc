// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/strict.h"

#include "base/bytes.h"

namespace coracle::json {

namespace {

// What `value` should have been; empty if it has the type.
std::string_view unmet_type(Node value, char type) {
  if (type == 's' && !value.is_string()) return "a string";
  if (type == 'o' && !value.is_object()) return "a mapping";
  if (type == 'u' && (!value.is_integer() || value.integer() < 0 || value.integer() > UINT32_MAX))
    return "a number from 0 to 4294967295";
  return {};
}

Result<> check_field_type(Node member, char type) {
  const bool is_list = type < 'a';
  std::string_view expected = is_list && !member.is_array() ? "a list" : unmet_type(member, type);
  if (!expected.empty())
    return fail(Code::kBadRequest, join({member.key(), " must be ", expected}));
  for (const Node item : is_list ? member : Node()) {
    expected = unmet_type(item, static_cast<char>(type - 'A' + 'a'));
    if (!expected.empty())
      return fail(Code::kBadRequest, join({"each item of ", member.key(), " must be ", expected}));
  }
  return {};
}

}  // namespace

Result<Node> parse_strict(Tree& tree, std::string_view text) {
  ParseNotes notes;
  Result<Node> root = tree.parse(text, &notes);
  if (!root) root = tree.parse_yaml(text, &notes);
  if (!root) return root;
  if (!notes.duplicates.empty())
    return fail(Code::kBadRequest, join({"the field ", notes.duplicates[0], " is given twice"}));
  if (!root->is_object()) return fail(Code::kBadRequest, "expected a mapping in YAML or JSON");
  return root;
}

Result<> check_fields(Node object, std::string_view fields) {
  const std::vector<std::string_view> known = split(fields, ' ');
  for (const Node member : object) {
    char type = 0;
    for (const std::string_view field : known) {
      if (field.substr(0, field.size() - 2) == member.key()) type = field.back();
    }
    if (type == 0)
      return fail(Code::kBadRequest,
                  join({"the field \"", member.key().substr(0, 64), "\" is not supported"}));
    if (!member.is_null()) TRY(check_field_type(member, type));
  }
  return {};
}

}  // namespace coracle::json
