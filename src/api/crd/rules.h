// SPDX-License-Identifier: GPL-2.0-or-later
// x-kubernetes-validations: rules in CEL inside structural schemas, as apiextensions-apiserver
// judges and evaluates them. Programs are made for each write and forgotten: an idle server holds
// none.
#pragma once

#include <string>
#include <string_view>

#include "api/schema/errors.h"
#include "cel/function.h"
#include "json/tree.h"

namespace coracle::api {

// Whether the rules of a definition can be evaluated; `path` is that of the schema.
void check_rules(json::Node schema, std::string_view path, Errors& errors);
// `old` is what is stored: oldSelf in transition rules; a null Node at creation.
void validate_rules(json::Node schema, json::Node object, json::Node old, Errors& errors);

// What is said when a rule does not hold: what its messageExpression came to, if that is one line,
// else its message, else `otherwise` and the rule itself.
std::string failure_message(const cel::Value& made,
                            json::Node rule,
                            std::string_view otherwise,
                            std::string_view source);

// Finds the items of a list as it was by the keys that its schema names (list-type map).
class Correlation {
 public:
  Correlation(json::Node schema, json::Node old) : keys_(schema["x-kubernetes-list-map-keys"]) {
    if (schema["x-kubernetes-list-type"].string() == "map") old_ = old;
    next_ = old_.first();
  }
  json::Node find(json::Node item);  // a null Node if there is none

 private:
  bool same(json::Node a, json::Node b) const;

  json::Node keys_;
  json::Node old_;
  json::Node next_;                 // behind the last one found: items mostly keep their order
  size_t comparisons_ = 1'000'000;  // then nothing is found any more
};

// quantity() and format.*, which need what this room knows.
extern const cel::Functions kRuleFunctions;
// Whether the text is what the format of a schema says. Unknown formats say nothing.
bool has_format(std::string_view text, std::string_view format);
bool is_known_format(std::string_view format);

}  // namespace coracle::api
