// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/ip6_defaults.h"

#include <algorithm>

#include "base/bytes.h"
#include "config/option_values.h"

namespace coracle {

namespace {

constexpr std::string_view kPodRange6 = "fd42::/48";
constexpr std::string_view kServiceRange6 = "fd43::/112";
constexpr std::string_view kClusterDns6 = "fd43::a";

}  // namespace

NamedFamily named_family(const Config& config) {
  static constexpr std::pair<std::string_view, std::string Config::*> kOptions[] = {
      {"cluster-cidr", &Config::cluster_cidr},
      {"service-cidr", &Config::service_cidr},
      {"node-cidr", &Config::node_cidr},
      {"cluster-dns", &Config::cluster_dns},
      {"node-ip", &Config::node_ip},
      {"bind-address", &Config::bind_address},
      {"api-vip", &Config::api_vip}};
  for (const auto& [option, member] : kOptions) {
    const std::string_view text = config.*member;
    const Ip first = parse_ip(text.substr(0, text.find_first_of(",/"))).value_or(Ip());
    if (is_given(config, option) && !first.is_any())
      return first.is_ip6() ? NamedFamily::kIp6 : NamedFamily::kIp4;
  }
  return NamedFamily::kNone;
}

void use_ip6_defaults(Config& config) {
  if (!is_given(config, "cluster-cidr")) config.cluster_cidr = kPodRange6;
  if (!is_given(config, "service-cidr")) config.service_cidr = kServiceRange6;
  const std::optional<Networks> services = parse_networks(config.service_cidr);
  if (services && !is_given(config, "cluster-dns"))
    config.cluster_dns = services->primary().nth(10).text();
}

bool is_ip6_default(std::string_view value) {
  return value == kPodRange6 || value == kServiceRange6 || value == kClusterDns6;
}

}  // namespace coracle
