// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/openapi_v2.h"

#include "api/crd/custom_kinds.h"
#include "api/kind.h"
#include "api/protobuf/wire.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "json/tree.h"

namespace coracle::apiserver {
namespace {

// Field numbers of google/gnostic openapiv2/OpenAPIv2.proto.
enum : uint32_t {
  kDocumentSwagger = 1,
  kDocumentInfo = 2,
  kDocumentPaths = 8,
  kDocumentDefinitions = 9,
  kInfoTitle = 1,
  kInfoVersion = 2,
  kPathsPath = 2,
  kNamedName = 1,
  kNamedValue = 2,
  kPathItemPatch = 8,
  kOperationParameters = 8,
  kOperationExtension = 13,
  kParametersItemParameter = 1,
  kParameterNonBody = 2,
  kNonBodyQuery = 3,
  kQueryIn = 2,
  kQueryName = 4,
  kQueryType = 6,
  kAnyYaml = 2,
  kMapEntry = 1,
  kSchemaShape = 21,  // from here on: additionalProperties, type, items, allOf, properties
  kSchemaExtension = 31,
  kChoiceSchema = 1,
  kChoiceBoolean = 2,
};

std::string field(uint32_t number, std::string_view content) {
  std::string out;
  api::put_bytes(out, number, content);
  return out;
}

std::string parameter(std::string_view name) {
  const std::string query =
      field(kQueryIn, "query") + field(kQueryName, name) + field(kQueryType, "string");
  const std::string item = field(kParameterNonBody, field(kNonBodyQuery, query));
  return field(kOperationParameters, field(kParametersItemParameter, item));
}

std::string patch_of(const api::Kind& kind) {
  const std::string yaml =
      join({"group: \"", kind.group, "\"\nkind: ", kind.name, "\nversion: ", kind.version, "\n"});
  const std::string extension = field(kNamedName, "x-kubernetes-group-version-kind") +
                                field(kNamedValue, field(kAnyYaml, yaml));
  return parameter("dryRun") + parameter("fieldValidation") + field(kOperationExtension, extension);
}

std::string path_of(const api::Kind& kind) {
  const std::string version = api::group_version(kind);
  return join({kind.group.empty() ? "/api/" : "/apis/", version,
               kind.namespaced ? "/namespaces/{namespace}/" : "/", kind.plural, "/{name}"});
}

// How the keywords of a schema lie in openapiv2.Schema: those that clients read. Bounds are left
// out, which no client checks by this document.
enum class Form : uint8_t { kText, kTexts, kTextInside, kAny, kAnys, kSchemas, kChoice, kMap };
struct Keyword {
  std::string_view name;
  uint8_t number;
  Form form;
};
constexpr Keyword kKeywords[] = {{"$ref", 1, Form::kText},
                                 {"format", 2, Form::kText},
                                 {"title", 3, Form::kText},
                                 {"description", 4, Form::kText},
                                 {"default", 5, Form::kAny},
                                 {"pattern", 13, Form::kText},
                                 {"required", 19, Form::kTexts},
                                 {"enum", 20, Form::kAnys},
                                 {"additionalProperties", 21, Form::kChoice},
                                 {"type", 22, Form::kTextInside},
                                 {"items", 23, Form::kChoice},
                                 {"allOf", 24, Form::kSchemas},
                                 {"properties", 25, Form::kMap}};

std::string any(json::Node value) {
  return field(kAnyYaml, json::write(value));  // JSON is YAML
}

std::string schema(json::Node node);

std::string choice(json::Node value) {
  if (value.is_object()) return field(kChoiceSchema, schema(value));
  std::string out;
  api::put_number(out, kChoiceBoolean, value.boolean() ? 1 : 0);
  return out;
}

std::string named(json::Node entry, std::string_view value) {
  return field(kNamedName, entry.key()) + field(kNamedValue, value);
}

std::string map(json::Node entries) {
  std::string out;
  for (const json::Node entry : entries)
    api::put_bytes(out, kMapEntry, named(entry, schema(entry)));
  return out;
}

void put_keyword(std::string& out, const Keyword& keyword, json::Node value) {
  switch (keyword.form) {
    case Form::kText:
      return api::put_bytes(out, keyword.number, value.string());
    case Form::kTextInside:
      return api::put_bytes(out, keyword.number, field(1, value.string()));
    case Form::kAny:
      return api::put_bytes(out, keyword.number, any(value));
    case Form::kChoice:
      return api::put_bytes(out, keyword.number, choice(value));
    case Form::kMap:
      return api::put_bytes(out, keyword.number, map(value));
    default:
      break;
  }
  for (const json::Node each : value) {
    if (keyword.form == Form::kTexts) api::put_bytes(out, keyword.number, each.string());
    if (keyword.form == Form::kAnys) api::put_bytes(out, keyword.number, any(each));
    if (keyword.form == Form::kSchemas) api::put_bytes(out, keyword.number, schema(each));
  }
}

// kubectl refuses null and whatever a schema does not name, so one that lets such in tells no shape
// (apiextensions-apiserver controller/openapi/v2).
std::string schema(json::Node node) {
  const bool shapeless =
      node["nullable"].boolean() || node["x-kubernetes-preserve-unknown-fields"].boolean();
  std::string out;
  for (const json::Node value : node) {
    if (value.key().starts_with("x-"))
      api::put_bytes(out, kSchemaExtension, named(value, any(value)));
    for (const Keyword& keyword : kKeywords) {
      const bool told = !shapeless || keyword.number < kSchemaShape;
      if (told && keyword.name == value.key()) put_keyword(out, keyword, value);
    }
  }
  return out;
}

// A message may lie in pieces, which readers put together: each definition is a piece of
// Definitions.
std::string definition(std::string_view text) {
  if (text.starts_with(',')) text.remove_prefix(1);
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(join({"{", text, "}"}));
  return parsed ? field(kDocumentDefinitions, map(*parsed)) : std::string();
}

// Each gets the path of its PATCH. From it kubectl learns whether there are dry runs and
// validation.
std::vector<const api::Kind*> patched_kinds() {
  std::vector<const api::Kind*> kinds(api::twin_kinds().begin(), api::twin_kinds().end());
  for (const api::Kind* kind : api::all_kinds()) {
    if (!kind->is_custom) kinds.push_back(kind);
  }
  for (const api::CustomKind* kind : api::custom_kinds()) {
    if (kind->served) kinds.push_back(kind);
  }
  return kinds;
}

std::string json_head() {
  std::string text =
      R"({"swagger":"2.0","info":{"title":"Kubernetes","version":"v1.36.2"},"paths":{)";
  for (const api::Kind* kind : patched_kinds()) {
    text += join({text.ends_with('{') ? "\"" : ",\"", path_of(*kind),
                  R"(":{"patch":{"parameters":[{"name":"dryRun","in":"query","type":"string"},)"
                  R"({"name":"fieldValidation","in":"query","type":"string"}],)"
                  R"("responses":{"200":{"description":"OK"}},)"
                  R"("x-kubernetes-group-version-kind":{"group":")",
                  kind->group, R"(","kind":")", kind->name, R"(","version":")", kind->version,
                  "\"}}}"});
  }
  return text + R"(},"definitions":{)";
}

std::string head() {
  std::string paths;
  for (const api::Kind* kind : patched_kinds()) {
    const std::string item = field(kPathItemPatch, patch_of(*kind));
    paths += field(kPathsPath, field(kNamedName, path_of(*kind)) + field(kNamedValue, item));
  }
  const std::string info = field(kInfoTitle, "Kubernetes") + field(kInfoVersion, "v1.36.2");
  return field(kDocumentSwagger, "2.0") + field(kDocumentInfo, info) + field(kDocumentPaths, paths);
}

}  // namespace

bool accepts_openapi_v2(const Request& request) {
  return request.http.header("accept").find("proto-openapi.spec.v2") != std::string_view::npos;
}

OpenapiV2Stream::OpenapiV2Stream(Exchange& exchange, bool protobuf)
    : exchange_(exchange),
      protobuf_(protobuf) {}

void OpenapiV2Stream::run(std::vector<http::Header> headers) {
  headers.push_back({"content-type", std::string(protobuf_ ? kOpenapiV2Type : "application/json")});
  exchange_.response()->start(200, headers);
  exchange_.response()->write(protobuf_ ? head() : json_head());
  on_drained();
}

void OpenapiV2Stream::on_drained() {
  http::Response& response = *exchange_.response();
  while (response.backlog() < limits::kSendBufferBytesMax) {
    const std::string_view text = definitions_.next();
    if (text.empty()) {
      if (!protobuf_) response.write("}}");
      response.finish();
      return exchange_.close();
    }
    if (protobuf_) {
      response.write(definition(text));
    } else {
      response.write(text);
    }
  }
}

}  // namespace coracle::apiserver
