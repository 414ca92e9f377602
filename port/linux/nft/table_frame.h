// SPDX-License-Identifier: GPL-2.0-or-later
// The chains, sets and rules of the table "coracle" of a family. They depend on the shape of the
// services, never on their number: which numbers of backends are in use, which affinity timeouts
// and source ranges, whether there are node ports, and whether the inside is served in another way.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "port/linux/nft/nft_batch.h"
#include "port/linux/nft/nft_dump.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {

inline constexpr const char* kRefusedSet = "refused";        // ports without backends
inline constexpr const char* kAddressSet = "cluster_ips";    // refuse every port that is not served
inline constexpr const char* kHairpinSet = "hairpin";        // (backend, the same backend)
inline constexpr const char* kMasqueradeSet = "masquerade";  // ports whose clients are hidden
inline constexpr const char* kSlotMap = "slots";             // port and slot -> backend
// Ports at one address outside the Service network. They hide a node port of the same number.
inline constexpr const char* kOutsideSet = "outside_ports";
inline constexpr const char* kAffineMap = "affine";   // port -> chain of its timeout
inline constexpr const char* kClientMap = "clients";  // client and port -> backend
inline constexpr uint32_t kClientsMax = 65'536;       // what is beyond is served without affinity

struct Shape {
  std::set<uint32_t> counts;  // numbers of backends above 1
  std::map<port::VirtualPort, std::vector<Cidr>> sources;
  std::set<uint32_t> timeouts;  // seconds
  bool node_ports = false;
  bool inside = false;  // some services have backends of their own for it; implies node_ports

  // Counts that are missing can be added with add_count().
  bool covers(const Shape& needed) const;
  bool has_chains_for(const Shape& needed) const;  // whatever its counts and sources
};

Shape shape_of(std::span<const port::VirtualService> services);
bool is_node_port(const port::VirtualPort& at);
// Where the clients of new connections to this port are remembered.
std::string affinity_chain(const port::VirtualPort& at, uint32_t seconds);

// Empties the table, except for the remembered clients. The chains with a hook stay, if they are
// still needed.
void empty_frame(NftBatch& batch, const Shape& shape, const TableContent& content);
void add_count(NftBatch& batch, const Shape& shape, uint32_t count);
void add_frame(NftBatch& batch, const port::Ruleset& ruleset, const Shape& shape);

}  // namespace coracle::port_linux
