// SPDX-License-Identifier: GPL-2.0-or-later
// Upstream makes one for each address of a Service. Here the server itself knows which are taken:
// a second write to flash for every Service would tell nobody anything new.
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_parent_reference(const Members& of) {
  of.check("resource|namespace|name", check_path_segment);
}

constexpr Field kParentReferenceFields[] = {
    text("group", 1),
    text("resource", 2).required(),
    text("namespace", 3),
    text("name", 4).required(),
};
constexpr Message kParentReference =
    Message{"io.k8s.api.networking.v1.ParentReference", kParentReferenceFields}.with_strict_rules(
        check_parent_reference);

constexpr Field kIPAddressSpecFields[] = {
    object("parentRef", 1, kParentReference).required().about("The object that has the address."),
};
constexpr Message kIPAddressSpec{"io.k8s.api.networking.v1.IPAddressSpec", kIPAddressSpecFields};

constexpr Field kIPAddressFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kIPAddressSpec).listed().about("Whose address it is."),
};
constexpr Message kIPAddressMessage{"io.k8s.api.networking.v1.IPAddress", kIPAddressFields,
                                    "IPAddress records the owner of the address in its name."};

void parent_cell(json::Node address, Wall, json::Writer& out) {
  const json::Node parent = address["spec"]["parentRef"];
  if (!parent) return out.value("<none>");
  const std::string_view group = parent["group"].string();
  const std::string_view ns = parent["namespace"].string();
  out.value(join({parent["resource"].string(), group.empty() ? "" : ".", group, "/", ns,
                  ns.empty() ? "" : "/", parent["name"].string()}));
}

constexpr Column kColumns[] = {text_column("ParentRef", parent_cell), kAgeColumn};

void validate(json::Node address, Errors& errors) {
  if (const json::Node name = address["metadata"]["name"]; name)
    check_canonical_ip(name, "metadata.name", errors);
  const json::Node parent = address["spec"]["parentRef"];
  if (!address["spec"]) errors.required("spec.parentRef");
  if (!parent["group"].string().empty())
    check_subdomain_name(parent["group"], "spec.parentRef.group", errors);
}

void validate_update(json::Node address, json::Node old, Errors& errors) {
  check_immutable(address["spec"]["parentRef"], old["spec"]["parentRef"], "spec.parentRef", errors);
}

void warn(json::Node address, std::string& out) {
  warn_of_storage(address, "uses it only to keep the address from Services", out);
}

}  // namespace

constinit const Kind kIPAddress{.group = "networking.k8s.io",
                                .version = "v1",
                                .name = "IPAddress",
                                .plural = "ipaddresses",
                                .singular = "ipaddress",
                                .short_names = "ip",
                                .namespaced = false,
                                .message = &kIPAddressMessage,
                                .columns = kColumns,
                                .name_rule = NameRule::kPathSegment,
                                .validate = validate,
                                .validate_update = validate_update,
                                .warn = warn};

}  // namespace coracle::api
