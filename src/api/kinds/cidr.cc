// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/cidr.h"

#include "api/kinds/checks.h"
#include "api/schema/place.h"

namespace coracle::api {
namespace {

constexpr std::string_view kRangeFields = "cidr|cidrs|except|podCIDRs";

bool holds(json::Node within, std::string_view text) {
  if (within.is_string()) return within.string() == text;
  for (const json::Node child : within) {
    if (holds(child, text)) return true;
  }
  return false;
}

// networking/validation ValidateNetworkPolicyUpdate: a list may have been changed in any way, so a
// range is known wherever it stood.
class Ranges {
 public:
  Ranges(json::Node old, Errors& errors) : old_(old), errors_(errors) {}

  void look(json::Node value, const Place& place, bool is_range) {
    if (value.is_string() && is_range) return judge(value, place);
    size_t index = 0;
    for (const json::Node child : value) {
      if (value.is_array()) {
        look(child, Place::item(&place, index++), is_range);
      } else {
        look(child, Place::field(&place, child.key()), is_one_of(child.key(), kRangeFields));
      }
    }
  }

 private:
  void judge(json::Node value, const Place& place) {
    const std::optional<Cidr> cidr = parse_cidr(value.string());
    if (!cidr || cidr->network() == cidr->address || holds(old_, value.string())) return;
    errors_.invalid(place.path(), value, "must not have bits set beyond the prefix length");
  }

  const json::Node old_;
  Errors& errors_;
};

}  // namespace

// apimachinery pkg/util/validation parseCIDR
std::optional<Cidr> check_cidr(json::Node value, std::string_view path, Errors& errors) {
  const std::optional<Cidr> cidr = parse_cidr(value.string());
  if (!cidr)
    errors.invalid(path, value, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
  return cidr;
}

bool check_cidrs(json::Node list, std::string_view path, Errors& errors) {
  size_t count[2] = {0, 0};
  size_t index = 0;
  for (const json::Node each : list) {
    const std::optional<Cidr> cidr = check_cidr(each, item(path, index++), errors);
    if (cidr) ++count[cidr->is_ip6()];
  }
  return count[0] < 2 && count[1] < 2;
}

void check_ranges(json::Node object, json::Node old, Errors& errors) {
  Ranges(old["spec"], errors).look(object["spec"], Place::field(nullptr, "spec"), false);
}

}  // namespace coracle::api
