// SPDX-License-Identifier: GPL-2.0-or-later
// What the servers agree on about one manifest file: a ConfigMap in kube-system. A server changes
// the version in force only when its own file changes, or when no server has that version any more.
// Servers with different files therefore settle, whoever leads.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::cluster {

struct ManifestObjectId {
  std::string group;
  std::string kind;
  std::string ns;  // as in the file
  std::string name;
  friend auto operator<=>(const ManifestObjectId&, const ManifestObjectId&) = default;
};

struct ManifestRecord {
  std::string file;
  std::string digest;       // of the version in force; empty: the last server has removed the file
  uint64_t generation = 0;  // grows whenever the objects must be applied again
  bool is_applied = false;  // and pruned
  std::map<std::string, std::string> servers;  // the digest that each one has
  std::set<ManifestObjectId> objects;          // of this version, and those still to be pruned
  uint64_t version = 0;                        // of the ConfigMap; 0: there is none yet

  void apply_again() {
    ++generation;
    is_applied = false;
  }
  friend bool operator==(const ManifestRecord&, const ManifestRecord&) = default;
};

using ManifestRecords = std::map<std::string, ManifestRecord>;  // by file

bool is_manifest_record(const api::Object& object);
ManifestRecords read_manifest_records(const api::State& state);
// With an empty digest and version 0 if there is none.
ManifestRecord read_manifest_record(const api::State& state, const std::string& file);
// Creates, updates or, once a removed file is pruned, deletes it, unless it has changed since.
api::Call write_manifest_record(const ManifestRecord& record);

struct ManifestServers {
  std::string self;
  std::set<std::string> members;
};

// The record after this server has stated its `digest`; empty: it does not have the file.
ManifestRecord with_own_digest(ManifestRecord record,
                               const std::string& digest,
                               const ManifestServers& servers);

}  // namespace coracle::cluster
