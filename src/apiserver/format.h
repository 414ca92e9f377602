// SPDX-License-Identifier: GPL-2.0-or-later
// How a client wants objects shown: as they are, as rows of a Table, or as metadata only
// (meta.k8s.io/v1).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/kind.h"
#include "api/object.h"
#include "apiserver/request.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::apiserver {

enum class Shape : uint8_t { kObject, kTable, kPartial, kNetworkView };
enum class Include : uint8_t { kMetadata, kObject, kNone };  // of a Table row

struct Format {
  Shape shape = Shape::kObject;
  Include include = Include::kMetadata;
  bool beta = false;      // meta.k8s.io/v1beta1 was asked for
  bool managers = true;   // metadata.managedFields; nodes, whose uplink may be metered, get none
  bool protobuf = false;  // The functions below write JSON, which the caller then encodes.
  friend bool operator==(Format, Format) = default;
  bool needs_tree() const { return shape == Shape::kTable || shape == Shape::kNetworkView; }
  uint32_t number() const {  // small and distinct, for caches
    return static_cast<uint32_t>(shape) * 6 + static_cast<uint32_t>(include) * 2 +
           (beta ? 1u : 0u) + (managers ? 0u : 24u) + (protobuf ? 48u : 0u);
  }
  static constexpr uint32_t kNumbers = 96;
};

// The first choice of the Accept header that is served, or 406. Tables and custom resources have no
// protobuf, but the metadata of any object has.
Result<Format> negotiate(const Request& request, bool offers_protobuf = true);
// A watch that asks for nothing but api::network_view(), which negotiate() then chooses.
bool watches_network_view(const Request& request);
// Where only plain JSON is served (reviews, subresources without objects).
Result<> accept_json(const Request& request);
bool wants_protobuf(const Request& request);
inline constexpr std::string_view kProtobuf = "application/vnd.kubernetes.protobuf";
// What JSON is called in the answer: who takes YAML alone reads it as such.
std::string_view text_type(const Request& request);
inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kYaml = "application/yaml";
// True if the client prefers aggregated discovery (apidiscovery.k8s.io/v2, APIGroupDiscoveryList).
bool accepts_aggregated_discovery(const Request& request);

// One object as the store or the ring holds it.
struct View {
  const api::Kind* kind = nullptr;
  std::string_view text;  // normal form
  uint64_t version = 0;   // 0: not stored (dry run), left out
};

void append_object(std::string& out, const View& view);
void append_partial(std::string& out, const View& view, bool beta);
void append_row(std::string& out, const View& view, Format format, Wall now);
// {"kind":"Table",...,"columnDefinitions":[...],"rows":[  -- the caller ends it with ]}. `metadata`
// is JSON; empty: left out.
struct TableHead {
  const api::Kind* kind = nullptr;
  bool beta = false;
  std::string_view metadata;
  bool columns = true;
};
void append_table_head(std::string& out, const TableHead& head);
std::string list_metadata(uint64_t version);  // {"resourceVersion":"7"}
std::string_view meta_version(bool beta);     // "meta.k8s.io/v1"
// A whole answer, or the object of one watch event.
void append_formatted(
    std::string& out, const View& view, Format format, Wall now, bool columns = true);
// One event of a watch, as a line of JSON or a frame of protobuf.
std::string watch_event(std::string_view type, std::string_view object_json, Format format);

std::string_view metadata_text(std::string_view normal_text);  // {...} of metadata
std::string_view version_in(std::string_view normal_text);     // its apiVersion
// As another version of a custom resource that differs by its name only.
std::string renamed(std::string_view normal_text, const api::Kind& as);

}  // namespace coracle::apiserver
