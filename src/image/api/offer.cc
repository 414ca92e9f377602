// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/offer.h"

#include "image/api/string_list.h"
#include "json/tree.h"

namespace coracle::node {

std::string offer_text(const ImageOffer& offer) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  for (const std::string& layer : offer.layers)
    root.array("layers").append(std::string_view(layer));
  if (offer.is_loaded) root.set("loadedBytes", static_cast<int64_t>(offer.image_bytes));
  if (!offer.pulled_id.empty()) {
    const json::Node pulled = root.object("pulled");
    pulled.set("id", std::string_view(offer.pulled_id));
    pulled.set("bytes", static_cast<int64_t>(offer.image_bytes));
    for (const std::string& key : offer.grant_keys)
      pulled.array("grants").append(std::string_view(key));
  }
  root.set("platform", std::string_view(offer.platform));
  if (offer.role == PullRole::kNone) return json::write(root);
  root.set("role", std::string_view(offer.role == PullRole::kLeader ? "leader" : "candidate"));
  root.set("layersDone", static_cast<int64_t>(offer.layers_done));
  root.set("bytesDone", static_cast<int64_t>(offer.bytes_done));
  return json::write(root);
}

Result<ImageOffer> parse_offer(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text));
  ImageOffer offer;
  offer.layers = strings_of(root["layers"]);
  offer.is_loaded = root["loadedBytes"].is_integer();
  const json::Node pulled = root["pulled"];
  offer.image_bytes = static_cast<uint64_t>(root["loadedBytes"].integer(pulled["bytes"].integer()));
  offer.pulled_id = pulled["id"].string();
  offer.grant_keys = strings_of(pulled["grants"]);
  offer.platform = root["platform"].string();
  if (root["role"].string() == "leader") offer.role = PullRole::kLeader;
  if (root["role"].string() == "candidate") offer.role = PullRole::kCandidate;
  offer.layers_done = static_cast<uint64_t>(root["layersDone"].integer());
  offer.bytes_done = static_cast<uint64_t>(root["bytesDone"].integer());
  return offer;
}

}  // namespace coracle::node
