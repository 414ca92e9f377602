// SPDX-License-Identifier: GPL-2.0-or-later
// A container's own restart policy (kubernetes validateContainerRestartPolicy).
#include "api/kinds/checks.h"
#include "api/kinds/pod/pod_validation.h"

namespace coracle::api {
namespace {

constexpr size_t kRestartRulesMax = 20;
constexpr size_t kRuleExitCodesMax = 255;

void check_rule_word(json::Node parent,
                     std::string_view name,
                     std::string_view words,
                     std::string_view path,
                     Errors& errors) {
  if (is_one_of(parent[name].string(), words)) return;
  json::Tree tree;
  errors.not_supported(field(path, name), tree.make_object().set(name, parent[name].string()),
                       words);
}

}  // namespace

void check_restart_rules(json::Node container, std::string_view path, Errors& errors) {
  const json::Node rules = container["restartPolicyRules"];
  if (says_something(container["restartPolicy"]))
    check_rule_word(container, "restartPolicy", "Always|Never|OnFailure", path, errors);
  else if (rules.size() > 0)
    errors.required(field(path, "restartPolicy"),
                    "must specify restartPolicy when restart rules are used");
  if (rules.size() > kRestartRulesMax)
    return errors.too_many(field(path, "restartPolicyRules"), rules.size(), kRestartRulesMax);
  size_t index = 0;
  for (const json::Node rule : rules) {
    const std::string at = item(field(path, "restartPolicyRules"), index++);
    check_rule_word(rule, "action", "Restart|RestartAllContainers", at, errors);
    const json::Node codes = rule["exitCodes"];
    if (!codes) {
      errors.required(field(at, "exitCodes"), "must be specified");
      continue;
    }
    check_rule_word(codes, "operator", "In|NotIn", field(at, "exitCodes"), errors);
    if (codes["values"].size() > kRuleExitCodesMax)
      errors.too_many(field(at, "exitCodes.values"), codes["values"].size(), kRuleExitCodesMax);
  }
}

}  // namespace coracle::api
