// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/device/device_selector.h"

#include <algorithm>
#include <map>
#include <vector>

#include "api/crd/rules.h"
#include "api/crd/semver.h"
#include "base/bytes.h"
#include "cel/checker.h"
#include "cel/evaluation.h"

namespace coracle::api {
namespace {

cel::Value map_value(cel::Evaluation& evaluation, const std::vector<cel::Value>& pairs) {
  cel::Value* const items = evaluation.make(pairs.size());
  if (items == nullptr && !pairs.empty()) return cel::error(cel::kCostExceeded);
  std::copy(pairs.begin(), pairs.end(), items);
  cel::Value map = cel::list(items, pairs.size());
  map.type = cel::Type::kMap;
  return map;
}

// Calls quantity() or semver().
cel::Value convert_text(cel::Evaluation& evaluation, std::string_view function, json::Node text) {
  const cel::Function* const row = cel::find_function(function, kRuleFunctions);
  const cel::Value arguments[] = {cel::text(text.string()), {}};
  return row->run(evaluation, arguments, row->which());
}

// Of a DeviceAttribute or a DeviceCapacity.
cel::Value property_value(cel::Evaluation& evaluation, json::Node property) {
  if (property["value"]) return convert_text(evaluation, "quantity", property["value"]);
  if (property["version"]) return convert_text(evaluation, "semver", property["version"]);
  return evaluation.read(property.first());
}

// A name without a domain is in that of the driver.
cel::Value by_domain(cel::Evaluation& evaluation, std::string_view driver, json::Node properties) {
  std::map<std::string_view, std::vector<cel::Value>> domains;
  for (const json::Node property : properties) {
    const std::string_view key = property.key();
    const size_t slash = key.find('/');
    const bool is_qualified = slash != std::string_view::npos;
    std::vector<cel::Value>& pairs = domains[is_qualified ? key.substr(0, slash) : driver];
    pairs.push_back(cel::text(is_qualified ? key.substr(slash + 1) : key));
    pairs.push_back(property_value(evaluation, property));
  }
  std::vector<cel::Value> pairs;
  for (const auto& [domain, members] : domains) {
    pairs.push_back(cel::text(domain));
    pairs.push_back(map_value(evaluation, members));
  }
  cel::Value map = map_value(evaluation, pairs);
  map.form = cel::kDefaultsToEmptyMap;
  return map;
}

}  // namespace

Result<DeviceSelector> DeviceSelector::compile(std::string_view source) {
  Result<cel::Expression> expression = cel::Expression::parse(source, kRuleFunctions);
  cel::Declared device;
  device.type = cel::Type::kMap;
  device.names = " driver=+ attributes=+ capacity=+ allowMultipleAllocations=+";
  cel::Checker checker;
  checker.declare("device", device);
  const Result<cel::Type> type =
      expression ? checker.check(*expression) : Result<cel::Type>(expression.error());
  if (!type) return fail(Code::kInvalid, join({"compilation failed: ", type.error().message}));
  if (*type != cel::Type::kBool && *type != cel::Type::kAny) {
    return fail(Code::kInvalid,
                join({"must evaluate to bool or the unknown type, not ", cel::type_name(*type)}));
  }
  return DeviceSelector(std::move(*expression));
}

Result<bool> DeviceSelector::matches(std::string_view driver,
                                     json::Node device,
                                     int64_t& cost_left) const {
  constexpr size_t kBindingCost = 8;
  const int64_t cost_max = std::min(cost_left, cel::kCallCostMax);
  cel::Evaluation evaluation(cost_max);
  evaluation.charge(kBindingCost + device["attributes"].size() + device["capacity"].size());
  const std::vector<cel::Value> members = {cel::text("driver"),
                                           cel::text(driver),
                                           cel::text("attributes"),
                                           by_domain(evaluation, driver, device["attributes"]),
                                           cel::text("capacity"),
                                           by_domain(evaluation, driver, device["capacity"]),
                                           cel::text("allowMultipleAllocations"),
                                           cel::boolean(false)};
  evaluation.bind("device", map_value(evaluation, members));
  const cel::Value value = evaluation.run(expression_);
  cost_left -= cost_max - evaluation.cost_left();
  if (value.failed()) return fail(Code::kInvalid, join({"CEL runtime error: ", value.text()}));
  if (value.type == cel::Type::kBool) return value.is_true();
  return fail(Code::kInvalid, join({"CEL result of type ", cel::type_name(value.type),
                                    " could not be converted to bool"}));
}

bool is_semantic_version(std::string_view text) {
  cel::Evaluation evaluation;
  const cel::Value arguments[] = {cel::text(text), {}};
  return make_semver(evaluation, arguments, '?').is_true();
}

}  // namespace coracle::api
