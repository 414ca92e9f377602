// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/watch_events.h"

#include "apiserver/status.h"
#include "base/bytes.h"

namespace coracle::apiserver {

void start_watch_response(http::Response& response, bool is_protobuf) {
  const std::string protobuf = join({kProtobuf, ";stream=watch"});
  const http::Header headers[] = {{"content-type", is_protobuf ? protobuf : "application/json"},
                                  {"cache-control", "no-cache, private"}};
  response.start(200, headers);
}

void append_plain_event(std::string& out,
                        std::string_view type,
                        std::string_view normal_text,
                        uint64_t version) {
  out.append(R"({"type":")").append(type).append(R"(","object":)");
  api::splice_version(out, normal_text, version);
  out.append("}\n");
}

std::string error_event(const Error& error, Format format) {
  return watch_event("ERROR", failure_status({}, error), format);
}

std::string bookmark_object(const api::Kind& kind,
                            uint64_t version,
                            std::string_view annotations,
                            Format format) {
  const bool plain = format.shape == Shape::kObject;
  const std::string api_version =
      plain ? api::group_version(kind) : std::string(meta_version(format.beta));
  const std::string_view name = plain ? kind.name : "PartialObjectMetadata";
  return join({"{\"kind\":\"", name, "\",\"apiVersion\":\"", api_version,
               "\",\"metadata\":{\"resourceVersion\":\"", std::to_string(version),
               "\",\"creationTimestamp\":null", annotations, "}}"});
}

std::string initial_end_annotations(std::string_view key, std::string_view value) {
  std::string text = R"(,"annotations":{"k8s.io/initial-events-end":"true")";
  if (!value.empty()) text += join({",\"", key, "\":\"", value, "\""});
  return text + "}";
}

Error too_old(uint64_t wanted, uint64_t newest) {
  return fail(Code::kExpired, join({"too old resource version: ", std::to_string(wanted), " (",
                                    std::to_string(newest), ")"}));
}

}  // namespace coracle::apiserver
