// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/checksum.h"

#include "base/bytes.h"

namespace coracle::json {
namespace {

int64_t checksum_of(Node object, const ChecksumFormat& format) {
  const std::string text = format.covered != nullptr ? format.covered(object) : write(object);
  return crc32c(join({format.prefix, text}));
}

}  // namespace

std::string write_checked(Node object, const ChecksumFormat& format) {
  object.remove("checksum");
  const int64_t checksum = checksum_of(object, format);
  if (format.is_number)
    object.set("checksum", checksum);
  else
    object.set("checksum", std::to_string(checksum));
  return write(object);
}

Result<Node> parse_checked(Tree& tree, std::string_view text, const ChecksumFormat& format) {
  Result<Node> object = tree.parse(text);
  if (!object || !object->is_object())
    return fail(Code::kCorrupt, text.empty() ? "it is empty" : "it is not a JSON object");
  const Node member = (*object)["checksum"];
  const bool is_required = !format.required_with.empty() && (*object)[format.required_with];
  if (!member && !is_required) return object;
  const std::string stated =
      format.is_number ? std::to_string(member.integer(-1)) : std::string(member.string());
  object->remove("checksum");
  if (stated != std::to_string(checksum_of(*object, format)))
    return fail(Code::kCorrupt, "wrong checksum");
  return object;
}

}  // namespace coracle::json
