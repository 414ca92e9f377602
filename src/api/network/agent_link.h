// SPDX-License-Identifier: GPL-2.0-or-later
// What agents and servers agree on beyond the Kubernetes API, to keep an idle agent's traffic low.
#pragma once

#include <string>
#include <string_view>

#include "base/time.h"
#include "json/tree.h"

namespace coracle::api {

// --- Heartbeats

// A POST to it stands for heartbeat_patch() on the Lease of the client's node.
inline constexpr std::string_view kHeartbeatPath = "/coracle/v1/heartbeat";
// The value of a node's Prefer header (RFC 7240): a successful write is answered with 204.
inline constexpr std::string_view kMinimalAnswer = "return=minimal";
// On the Node of an agent that offers a tunnel: the seconds between its heartbeats.
inline constexpr std::string_view kHeartbeatAnnotation = "coracle.io/heartbeat-seconds";
inline constexpr Duration kMeteredHeartbeat = seconds(120);
constexpr Duration agent_heartbeat(bool is_metered) {
  return is_metered ? kMeteredHeartbeat : seconds(15);
}

// A merge patch that leaves the Lease of a running node as it is.
std::string heartbeat_patch(std::string_view node);
// How long a node may be silent before it is NotReady.
Duration heartbeat_grace(json::Node node);

// --- Watches

// Marks an agent's watch. The value is the number of seconds between bookmarks; 0 means none.
inline constexpr std::string_view kAgentWatchHeader = "coracle-watch";
// With sendInitialEvents: object_digest() of each object that the agent has, as put_u64()
// appends them, in base64url. The server leaves these objects out.
inline constexpr std::string_view kKnownHeader = "coracle-known";
// On the bookmark that ends the initial events: one bit for each digest, in the request's order and
// lowest bit first, set if the object is unchanged. In base64url.
inline constexpr std::string_view kUnchangedAnnotation = "coracle.io/unchanged";
// Instead of thousands of digests, for a network view: the version up to which the agent has it.
// The server sends the later changes and ends the watch, or answers 410. Its last bookmark has the
// sum of all digests modulo 2^64, in decimal. If the agent's differs, it lists with digests.
inline constexpr std::string_view kSinceHeader = "coracle-since";
inline constexpr std::string_view kChecksumAnnotation = "coracle.io/checksum";
inline constexpr size_t kDigestBytes = 8;
inline constexpr size_t kKnownMax = 4096;  // their header must fit nghttp2's limit of 64 KiB

// Covers the content, because a server that was restored from an image reuses versions. `version`
// is 0 for a view, which stays the same while its object changes.
uint64_t object_digest(std::string_view normal_text, uint64_t version);

// What an agent needs of the Nodes of others, from and to the normal form. A change of a Node that
// leaves this the same is not sent.
std::string node_view(std::string_view text);
// Likewise of an EndpointSlice. It is a valid slice that means the same to a proxy.
std::string slice_view(std::string_view text);

// Whether the servers saw an agent's connection come from another address than its own.
bool is_behind_nat(json::Node node);
std::string_view seen_address(json::Node node);  // when the agent last started

}  // namespace coracle::api
