// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "base/ip.h"

namespace coracle::api {
namespace {

constexpr Field kEndpointAddressFields[] = {
    text("ip", 1).required().about("The address."),
    object("targetRef", 2, kObjectReference).about("The object behind the address, mostly a Pod."),
    text("hostname", 3).about("Host name of this endpoint."),
    text("nodeName", 4).about("Node that the endpoint runs on."),
};
constexpr Message kEndpointAddress{"io.k8s.api.core.v1.EndpointAddress", kEndpointAddressFields,
                                   "EndpointAddress is one IP address."};

constexpr Field kEndpointPortFields[] = {
    text("name", 1).about(
        "Name of the Service port it belongs to; may be empty if there is one port only."),
    int32("port", 2).listed().must(is_port).about("Port number."),
    text("protocol", 3).otherwise("\"TCP\"").one_of("SCTP|TCP|UDP").about("TCP, UDP or SCTP."),
    text("appProtocol", 4).about("Application protocol, as a hint."),
};
constexpr Message kEndpointPort = Message{"io.k8s.api.core.v1.EndpointPort", kEndpointPortFields,
                                          "EndpointPort is one port of a subset."}
                                      .with_strict_rules(check_app_protocol);

constexpr Field kEndpointSubsetFields[] = {
    list("addresses", 1, kEndpointAddress).about("Addresses that are ready to serve."),
    list("notReadyAddresses", 2, kEndpointAddress).about("Addresses that are not, or not yet."),
    list("ports", 3, kEndpointPort).about("Ports of all the addresses."),
};
constexpr Message kEndpointSubset{"io.k8s.api.core.v1.EndpointSubset", kEndpointSubsetFields,
                                  "EndpointSubset is every address combined with every port."};

constexpr Field kEndpointsFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    list("subsets", 2, kEndpointSubset).about("Sets of addresses with the ports that they share."),
};
constexpr Message kEndpointsMessage{
    "io.k8s.api.core.v1.Endpoints", kEndpointsFields,
    "Endpoints lists the addresses behind a Service; EndpointSlice is its successor."};

// At most three "address:port" pairs, and how many there are.
class Listing {
 public:
  void add(json::Node addresses, std::string_view port) {
    size_t shown = count_;
    for (json::Node each = addresses.first(); each && shown++ < kShownMax; each = each.next()) {
      const std::string_view address = each["ip"].string();
      add_listed(text_, port.empty() ? std::string(address) : host_and_port(address, port));
    }
    count_ += addresses.size();
  }
  std::string text() const { return count_ == 0 ? "" : shown_and_more(text_, count_, kShownMax); }

 private:
  std::string text_;
  size_t count_ = 0;
};

void list_subset(json::Node subset, Listing& listing) {
  for (json::Node port : subset["ports"])
    listing.add(subset["addresses"], std::to_string(port["port"].integer()));
  if (subset["ports"].size() == 0) listing.add(subset["addresses"], {});
}

void endpoints_cell(json::Node object, Wall, json::Writer& out) {
  if (object["subsets"].size() == 0) return out.value("<none>");
  Listing listing;
  for (json::Node subset : object["subsets"])
    list_subset(subset, listing);
  out.value(listing.text());
}

constexpr Column kColumns[] = {
    {.name = "Endpoints", .cell = endpoints_cell, .description = "Addresses that are ready."},
    kAgeColumn,
};

void check_addresses(json::Node object,
                     json::Node addresses,
                     std::string_view path,
                     Errors& errors) {
  size_t index = 0;
  for (json::Node address : addresses) {
    const std::string at = item(path, index++);
    if (says_something(address["ip"]))
      check_endpoint_ip(object, address["ip"], field(at, "ip"), errors);
    if (address["hostname"]) check_label_name(address["hostname"], field(at, "hostname"), errors);
    if (address["nodeName"])
      check_subdomain_name(address["nodeName"], field(at, "nodeName"), errors);
  }
}

void check_ports(json::Node ports, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (json::Node port : ports) {
    const std::string at = item(path, index++);
    const json::Node name = port["name"];
    if (!name.string().empty()) check_label_name(name, field(at, "name"), errors);
    if (name.string().empty() && ports.size() > 1) errors.required(field(at, "name"));
    if (!port["port"])
      errors.invalid(field(at, "port"), int64_t{0}, "must be between 1 and 65535, inclusive");
  }
}

void validate(json::Node object, Errors& errors) {
  size_t index = 0;
  for (json::Node subset : object["subsets"]) {
    const std::string path = item("subsets", index++);
    if (subset["addresses"].size() + subset["notReadyAddresses"].size() == 0)
      errors.required(path, "must specify `addresses` or `notReadyAddresses`");
    check_addresses(object, subset["addresses"], field(path, "addresses"), errors);
    check_addresses(object, subset["notReadyAddresses"], field(path, "notReadyAddresses"), errors);
    check_ports(subset["ports"], field(path, "ports"), errors);
  }
}

}  // namespace

constinit const Kind kEndpoints{.group = "",
                                .version = "v1",
                                .name = "Endpoints",
                                .plural = "endpoints",
                                .singular = "endpoints",
                                .short_names = "ep",
                                .message = &kEndpointsMessage,
                                .columns = kColumns,
                                .allow_create_on_update = true,
                                .validate = validate};

}  // namespace coracle::api
