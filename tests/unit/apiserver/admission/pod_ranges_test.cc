// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/pod_ranges.h"

#include "apiserver/resources/network_claims.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class AddedPodRanges : public AdmissionFixture {
 protected:
  AddedPodRanges() { name = "kubernetes"; }
  void change(std::string_view from, std::string_view to, std::string_view refusal = {}) {
    const auto members = [](std::string_view ranges) {
      return join({"metadata: {annotations: {coracle.io/pod-cidrs: \"", ranges, "\"}}"});
    };
    updating(api::kServiceCIDR, members(from), members(to));
    expect(admit_pod_ranges, refusal);
  }
};

TEST_F(AddedPodRanges, RefusesMalformedLists) {
  change("", " 10.44.0.0/14,\\r\\n\\t10.80.0.0/24\\n");
  for (const char* text :
       {"10.44.0.0", ",", "10.44.0.0/16,", "10.44.0.0/33", "10.44.0.0/16 10.45.0.0/16", "\\0"})
    change("", text, "is not a CIDR");
  change("", std::string(100'000, '1'), "\"...\" is not a CIDR");
  change("", std::string(8, ','), "at most 8");
  change("", "10.45.0.0/14", "begins at 10.44.0.0");
  change("", "10.44.0.0/25", "too small");
  change("", "10.44.0.0/14,10.45.0.0/16", "10.45.0.0/16 overlaps 10.44.0.0/14");
  for (const char* text : {"0.0.0.0/0", "127.0.0.0/16", "240.0.0.0/8", "fe80::/48"})
    change("", text, "reserved range");
  change("", "198.18.0.0/15", "before they have joined");
  change("stored by an old server", "10.44.0.0/14");
  name = "other";
  change("", "10.44.0.0/14", "belongs on the ServiceCIDR kubernetes");
}

TEST_F(AddedPodRanges, RefusesAddressesInUse) {
  state.put(api::kServiceCIDR, "more", "spec: {cidrs: [10.50.1.0/24]}");
  state.put(api::kNode, "a", "status: {addresses: [{type: InternalIP, address: 10.51.0.1}]}");
  options.pool = *api::AddressPool::parse(std::vector<std::string>{"10.52.0.1"});
  change("", "fd44::/48", "is IPv6, which cluster-cidr lacks");
  change("", "10.42.8.0/24", "overlaps cluster-cidr");
  change("", "10.43.8.0/24", "overlaps service-cidr");
  change("", "10.50.0.0/16", "overlaps the ServiceCIDR more");
  change("", "10.51.0.0/16", "holds an address of node a");
  change("", "10.52.0.0/16", "overlaps load-balancer-pool");
  change("10.51.0.0/16", "10.51.0.0/16,10.53.0.0/16");
}

TEST_F(AddedPodRanges, KeepsThePartsOfNodes) {
  state.put(api::kNode, "a", "spec: {podCIDR: 10.44.1.0/24}");
  change("10.44.0.0/16", "10.44.0.0/14");
  change("10.44.0.0/16,10.80.0.0/16", "10.44.0.0/23");
  change("10.44.0.0/16", "10.44.0.0/24", "node a uses 10.44.1.0/24");
  expect(admit_service_cidr_delete, "holds the added Pod ranges");
}

TEST_F(AddedPodRanges, KeepsTunnelAddressesApartWithoutIp4) {
  options.pod_cidr = "10.42.0.0/16,fd42::/48";
  change("", "fd44::/48");
  options.pod_cidr = "fd42::/48";
  change("", "fd42:0:1::/48,fd42:0:2::/48");
  for (const char* text :
       {"fd44::/48", "fd40:0:2::/48", "fd44::/16", "fd42:0:1::/48,fd50:0:1::/48"})
    change("", text, "same tunnel addresses");
}

TEST_F(AddedPodRanges, ANodeCannotReturnToARemovedRange) {
  change("10.44.0.0/16", "10.44.0.0/16");
  user = {"system:node:a", {}, {"system:nodes"}, {}};
  creating(api::kNode, "spec: {podCIDR: 10.44.1.0/24}");
  expect(claim_pod_networks);
  creating(api::kNode, "spec: {podCIDR: 10.45.1.0/24}");
  expect(claim_pod_networks, "outside the cluster's Pod ranges");
}

}  // namespace
}  // namespace coracle::apiserver
