// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/volume_api.h"

#include "api/conditions.h"
#include "base/bytes.h"
#include "storage/api/volume_access.h"

namespace coracle::cli {
namespace {

std::string volume_path(std::string_view name) {
  return join({"/api/v1/persistentvolumes/", http::percent_encode(name)});
}

}  // namespace

std::string_view object_name(json::Node object) {
  return object["metadata"]["name"].string();
}

json::Node serving_node(json::Node nodes, json::Node volume) {
  json::Node found;
  for (const json::Node node : nodes["items"]) {
    if (!api::is_served_by(volume, node)) continue;
    if (api::replication_of(volume) || volume["spec"]["nfs"]) return node;
    if (found) return {};
    found = node;
  }
  return found;
}

bool is_node_ready(json::Node node) {
  return api::is_condition_true(node["status"], "Ready");
}

std::string volume_route(std::string_view node, std::string_view volume, std::string_view action) {
  return join({"/api/v1/nodes/", node, "/proxy", api::kVolumesPath, volume, "/", action});
}

Result<> VolumeApi::get(const std::string& path, Document& into) {
  const std::string text = TRY(session_.get(path));
  into = {std::make_unique<json::Tree>(), {}};
  into.root = TRY(into.tree->parse(text));
  return {};
}

Result<> VolumeApi::get_volume(std::string_view name, Document& into) {
  return get(volume_path(name), into);
}

Result<> VolumeApi::get_status(std::string_view node, std::string_view volume, Document& into) {
  Result<> got = get(volume_route(node, volume, "status"), into);
  if (got || session_.status() != 404) return std::move(got).with(join({"node ", node}));
  if (!session_.get(join({"/api/v1/nodes/", node})) && session_.status() == 404)
    return fail(Code::kNotFound, join({"node ", node, " was deleted"}));
  return std::move(got).with(join({"node ", node}));
}

// A Node's images are much of its text.
Result<> VolumeApi::get_nodes(Document& into) {
  into = {std::make_unique<json::Tree>(), {}};
  into.root = into.tree->make_object();
  const json::Node nodes = into.root.array("items");
  for (PagedList list(session_, {"/api/v1/nodes"}); TRY(list.next());) {
    for (const json::Node node : list.items()) {
      node["status"].remove("images");
      nodes.append(node);
    }
  }
  return {};
}

Result<> VolumeApi::post(const std::string& path, json::Node body) {
  http::Request request;
  request.method = "POST";
  request.path = path;
  request.headers.push_back({"content-type", "application/json"});
  if (body) request.body = json::write(body);
  TRY(session_.ask(request));
  return {};
}

Result<> VolumeApi::patch(const std::string& path, json::Node merge_patch) {
  http::Request request;
  request.method = "PATCH";
  request.path = path;
  request.headers.push_back({"content-type", "application/merge-patch+json"});
  request.body = json::write(merge_patch);
  TRY(session_.ask(request));
  return {};
}

Result<> VolumeApi::record(json::Node volume, const api::VolumeTransfer& transfer) {
  json::Tree tree;
  api::write_transfer(tree.make_object(), transfer);
  tree.root()["metadata"].set("resourceVersion", volume["metadata"]["resourceVersion"]);
  return patch(volume_path(object_name(volume)), tree.root());
}

bool VolumeApi::should_retry(size_t attempt) const {
  constexpr size_t kUpdateAttemptsMax = 10;
  return session_.status() == 409 && attempt < kUpdateAttemptsMax;
}

}  // namespace coracle::cli
