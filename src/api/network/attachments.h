// SPDX-License-Identifier: GPL-2.0-or-later
// NetworkAttachmentDefinitions, and the annotations by which a Pod selects them, as Multus has
// them. The kind is an ordinary custom resource, so earlier releases store and serve its objects
// too.
#pragma once

#include <string_view>
#include <vector>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::api {

inline constexpr std::string_view kAttachmentGroup = "k8s.cni.cncf.io";
inline constexpr std::string_view kAttachmentPlural = "network-attachment-definitions";
inline constexpr std::string_view kAttachmentCrdName =
    "network-attachment-definitions.k8s.cni.cncf.io";
std::string_view attachment_crd();

inline constexpr std::string_view kNetworksAnnotation = "k8s.v1.cni.cncf.io/networks";
inline constexpr std::string_view kNetworkStatusAnnotation = "k8s.v1.cni.cncf.io/network-status";
inline constexpr std::string_view kSharedNetworkAnnotation =
    "coracle.io/shared";  // of a definition
inline constexpr std::string_view kNetworksIgnoredOnHost =
    "the annotation k8s.v1.cni.cncf.io/networks has no effect with hostNetwork";

const Kind* attachment_kind();  // null if the limit of custom kinds is reached
bool is_attachment_kind(const Kind& kind);

bool asks_for_networks(json::Node pod);
// The annotation in its JSON form, checked. Each element has a name, a namespace and an interface.
// `ignored` gets the keys that have no effect, each quoted after a space.
Result<json::Node> selected_networks(json::Node pod,
                                     json::Tree& tree,
                                     std::string* ignored = nullptr);
std::vector<Key> attachments_of(json::Node pod);  // none if the annotation is invalid

// spec.config as a CNI configuration list with a name, checked.
Result<json::Node> plugin_list(json::Node definition, json::Tree& tree);

}  // namespace coracle::api
