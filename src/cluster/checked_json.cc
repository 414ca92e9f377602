// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/checked_json.h"

#include "base/bytes.h"

namespace coracle::cluster {

namespace {

std::string checksum(json::Node object) {
  return std::to_string(crc32c(json::write(object)));
}

}  // namespace

std::string write_checked(json::Node object) {
  object.remove("checksum");
  object.set("checksum", checksum(object));
  return json::write(object);
}

Error damaged_file(std::string_view path, std::string_view cause, std::string_view remedy) {
  return fail(Code::kCorrupt, join({path, " is damaged (", cause, "); ", remedy}));
}

Result<json::Node> parse_checked(json::Tree& tree,
                                 std::string_view text,
                                 std::string_view path,
                                 std::string_view remedy) {
  Result<json::Node> object = tree.parse(text);
  if (!object || !object->is_object())
    return damaged_file(path, text.empty() ? "it is empty" : "it is not a JSON object", remedy);
  if (!(*object)["checksum"]) return object;
  const std::string stated((*object)["checksum"].string());
  object->remove("checksum");
  if (stated != checksum(*object)) return damaged_file(path, "wrong checksum", remedy);
  return object;
}

}  // namespace coracle::cluster
