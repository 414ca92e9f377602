// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/format.h"

#include <utility>
#include <vector>

#include "api/apply/unmanaged.h"
#include "api/crd/custom_kinds.h"
#include "api/crd/schema_cache.h"
#include "api/crd/structural.h"
#include "api/pod/network_view.h"
#include "api/protobuf/protobuf_answer.h"
#include "api/schema/processing.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/pieces.h"
#include "base/sort.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kMetaGroup = "meta.k8s.io";

struct Clause {
  std::string_view type;
  std::string_view as;
  std::string_view group;
  std::string_view version;
  double quality = 1;
  bool drops_managers = false;
};

double quality_of(std::string_view text) {
  // Only thousandths matter (RFC 9110); anything unreadable counts as 1.
  if (text.empty() || (text[0] != '0' && text[0] != '1')) return 1;
  if (text[0] == '1') return 1;
  double value = 0;
  double unit = 0.1;
  for (size_t at = 2; at < text.size() && at < 5; ++at, unit /= 10) {
    if (text[at] < '0' || text[at] > '9') break;
    value += unit * (text[at] - '0');
  }
  return value;
}

Clause read_clause(std::string_view text) {
  Clause clause;
  bool first = true;
  for (std::string_view part : Pieces(text, ';')) {
    part = trim(part);
    if (first) clause.type = part;
    first = false;
    const size_t equals = part.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string_view name = part.substr(0, equals);
    const std::string_view value = part.substr(equals + 1);
    if (name == "as") clause.as = value;
    if (name == "g") clause.group = value;
    if (name == "v") clause.version = value;
    if (name == "drop") clause.drops_managers = value == "metadata.managedFields";
    if (name == "q") clause.quality = quality_of(value);
  }
  return clause;
}

std::vector<Clause> read_accept(std::string_view header) {
  std::vector<Clause> clauses;
  if (trim(header).empty()) header = "*/*";
  for (std::string_view text : Pieces(header, ',')) {
    constexpr size_t kClausesMax = 256;
    // Clients list what they prefer first, and a wildcard last.
    if (clauses.size() == kClausesMax) clauses.pop_back();
    clauses.push_back(read_clause(text));
  }
  sort(clauses, [](const Clause& a, const Clause& b) { return a.quality > b.quality; });
  return clauses;
}

// All JSON is YAML.
bool is_json(std::string_view type) {
  return type == "application/json" || type == "*/*" || type == "application/*" || type == kYaml;
}

Error refuse(bool offers_protobuf = true) {
  return fail(
      Code::kNotAcceptable,
      join({"only the following media types are accepted: application/json, application/yaml",
            offers_protobuf ? ", application/vnd.kubernetes.protobuf" : ""}));
}

bool read_shape(const Clause& clause, Format& format) {
  if (clause.as.empty()) {
    format = {};
    return true;
  }
  if (clause.group != kMetaGroup) return false;
  if (clause.version != "v1" && clause.version != "v1beta1") return false;
  format.beta = clause.version == "v1beta1";
  if (clause.as == "Table") {
    format.shape = Shape::kTable;
  } else if (clause.as == "PartialObjectMetadata" || clause.as == "PartialObjectMetadataList") {
    format.shape = Shape::kPartial;
  } else {
    return false;
  }
  return true;
}

bool has_protobuf(const Request& request, Shape shape) {
  if (shape == Shape::kObject) return request.kind == nullptr || api::has_protobuf(*request.kind);
  const bool shows_object = request.subresource == api::Subresource::kNone ||
                            request.subresource == api::Subresource::kStatus;
  return shape == Shape::kPartial && request.target == Target::kObjects && shows_object;
}

std::optional<Format> preferred_format(const Request& request, bool offers_protobuf = true) {
  for (const Clause& clause : read_accept(request.http.header("accept"))) {
    Format format;
    if (!read_shape(clause, format)) continue;
    format.managers = !clause.drops_managers;
    format.protobuf =
        offers_protobuf && clause.type == kProtobuf && has_protobuf(request, format.shape);
    if (format.protobuf || is_json(clause.type)) return format;
  }
  return std::nullopt;
}

}  // namespace

bool watches_network_view(const Request& request) {
  return request.verb == Verb::kWatch && request.http.header("accept") == api::kNetworkViewType &&
         (request.kind == &api::kPod || request.kind == &api::kNamespace);
}

Result<Format> negotiate(const Request& request, bool offers_protobuf) {
  if (watches_network_view(request)) return Format{Shape::kNetworkView};
  const std::optional<Format> preferred = preferred_format(request, offers_protobuf);
  if (!preferred) return refuse(offers_protobuf && has_protobuf(request, Shape::kObject));
  Format format = *preferred;
  format.managers = format.managers && request.user.node().empty();
  if (format.shape != Shape::kTable) return format;
  const std::string& include = request.options.include_object;
  if (include == "Object") {
    format.include = Include::kObject;
  } else if (include == "None") {
    format.include = Include::kNone;
  } else if (!include.empty() && include != "Metadata") {
    return fail(Code::kBadRequest, "unrecognized includeObject value: " + include);
  }
  return format;
}

Result<> accept_json(const Request& request) {
  for (const Clause& clause : read_accept(request.http.header("accept"))) {
    if ((is_json(clause.type) || clause.type == kProtobuf) && clause.as.empty()) return {};
  }
  return refuse();
}

bool wants_protobuf(const Request& request) {
  const std::string_view accept = request.http.header("accept");
  if (accept.find(kProtobuf) == std::string_view::npos) return false;
  return preferred_format(request).value_or(Format()).protobuf;
}

std::string_view text_type(const Request& request) {
  for (const Clause& clause : read_accept(request.http.header("accept"))) {
    if (is_json(clause.type)) return clause.type == kYaml ? kYaml : kJson;
  }
  return kJson;
}

bool accepts_aggregated_discovery(const Request& request) {
  for (const Clause& clause : read_accept(request.http.header("accept"))) {
    if (!is_json(clause.type)) continue;
    if (clause.as.empty()) return false;
    if (clause.as == "APIGroupDiscoveryList" && clause.group == "apidiscovery.k8s.io" &&
        clause.version == "v2") {
      return true;
    }
  }
  return false;
}

std::string_view metadata_text(std::string_view text) {
  api::Skimmer skimmer(text);
  return skimmer.enter("metadata") ? skimmer.take_value() : "{}";
}

std::string_view version_in(std::string_view text) {
  constexpr std::string_view kMark = "\"apiVersion\":\"";
  const size_t mark = text.find(kMark);
  if (mark == std::string_view::npos) return text.substr(0, 0);
  const size_t begin = mark + kMark.size();
  return text.substr(begin, text.find('"', begin) - begin);
}

std::string renamed(std::string_view text, const api::Kind& as) {
  const std::string_view version = version_in(text);
  const auto begin = static_cast<size_t>(version.data() - text.data());
  return join({text.substr(0, begin), api::group_version(as), text.substr(begin + version.size())});
}

namespace {

void append_text(std::string& out, std::string_view text, uint64_t version) {
  if (version == 0) {
    out.append(text);
  } else {
    api::splice_version(out, text, version);
  }
}

void append_twin(std::string& out, const View& view) {
  json::Tree tree;
  const Result<json::Node> object = tree.parse(view.text);
  if (!object) return out.append("null"), void();
  view.kind->from_stored(*object);
  append_text(out, api::normal_text(*view.kind, *object), view.version);
}

void append_as(std::string& out, const View& view) {
  if (version_in(view.text) == api::group_version(*view.kind))
    return append_text(out, view.text, view.version);
  append_text(out, renamed(view.text, *view.kind), view.version);
}

// A custom resource is shown with the defaults of now, also if it was stored before there were any.
// Empty: it has them.
std::string completed(const View& view) {
  const api::CustomKind* kind = api::custom(*view.kind);
  if (kind == nullptr || view.version == 0 || view.version >= kind->defaults_since) return {};
  json::Tree tree;
  const Result<json::Node> object = tree.parse(view.text);
  if (!object) return {};
  api::default_custom(api::parsed_schema(*kind), *object);
  return api::normal_text(*kind, *object);
}

}  // namespace

void append_object(std::string& out, const View& view) {
  if (view.kind != nullptr && view.kind->is_custom) {
    const std::string whole = completed(view);
    return append_as(out, {view.kind, whole.empty() ? view.text : whole, view.version});
  }
  if (view.kind != nullptr && view.kind->stored_as != nullptr) return append_twin(out, view);
  append_text(out, view.text, view.version);
}

void append_partial(std::string& out, const View& view, bool beta) {
  const std::string text =
      join({"{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"", meta_version(beta),
            "\",\"metadata\":", metadata_text(view.text), "}"});
  append_object(out, {nullptr, text, view.version});  // of meta.k8s.io, whatever the kind
}

void append_row(std::string& out, const View& stored, Format format, Wall now) {
  const std::string whole = completed(stored);
  const std::string_view text = whole.empty() ? stored.text : whole;
  const std::string bare = format.managers ? std::string() : api::without_managers(text);
  const View view{stored.kind, bare.empty() ? text : bare, stored.version};
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(view.text);
  const json::Node object = parsed ? *parsed : json::Node();
  out.append("{\"cells\":");
  json::Writer writer(out);
  api::write_table_cells(*view.kind, object, now, writer);
  if (format.include == Include::kObject) {
    out.append(",\"object\":");
    view.kind->is_custom ? append_as(out, view) : append_object(out, view);
  } else if (format.include == Include::kMetadata) {
    out.append(",\"object\":");
    append_partial(out, view, format.beta);
  }
  out.push_back('}');
}

void append_table_head(std::string& out, const TableHead& head) {
  out += join({"{\"kind\":\"Table\",\"apiVersion\":\"", meta_version(head.beta), "\","});
  if (!head.metadata.empty()) out += join({"\"metadata\":", head.metadata, ","});
  out += "\"columnDefinitions\":";
  if (head.columns) {
    json::Writer writer(out);
    api::write_table_columns(*head.kind, writer);
  } else {
    out += "null";
  }
  out += ",\"rows\":[";
}

std::string list_metadata(uint64_t version) {
  if (version == 0) return "{}";
  return join({"{\"resourceVersion\":\"", std::to_string(version), "\"}"});
}

std::string_view meta_version(bool beta) {
  return beta ? "meta.k8s.io/v1beta1" : "meta.k8s.io/v1";
}

void append_formatted(std::string& out, const View& view, Format format, Wall now, bool columns) {
  if (!std::exchange(format.managers, true)) {
    const std::string text = api::without_managers(view.text);
    const View bare{view.kind, text, view.version};
    return append_formatted(out, text.empty() ? view : bare, format, now, columns);
  }
  switch (format.shape) {
    case Shape::kObject:
      return append_object(out, view);
    case Shape::kNetworkView:
      return append_text(out, api::network_view(*view.kind, view.text), view.version);
    case Shape::kPartial:
      return append_partial(out, view, format.beta);
    case Shape::kTable:
      append_table_head(out, {view.kind, format.beta, list_metadata(view.version), columns});
      append_row(out, view, format, now);
      out.append("]}");
      return;
  }
}

std::string watch_event(std::string_view type, std::string_view object_json, Format format) {
  if (!format.protobuf) return join({R"({"type":")", type, R"(","object":)", object_json, "}\n"});
  std::string frame;
  const std::string_view omitted = api::append_protobuf_event(frame, type, object_json);
  static bool has_warned = false;  // or each event would write a line
  if (!omitted.empty() && !std::exchange(has_warned, true)) {
    LOG(kWarn, "apiserver: a watch in protobuf omits a field that this release does not know",
        kv("kind", api::skim(object_json, {"kind"})), kv("field", omitted.substr(0, 100)));
  }
  return frame;
}

}  // namespace coracle::apiserver
