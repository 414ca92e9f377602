// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/memory.h"

#include "api/crd/custom_kinds.h"
#include "api/device/kinds.h"
#include "api/network/attachments.h"
#include "base/bytes.h"

namespace coracle::client {

namespace {

constexpr std::string_view kHead = "coracle-memory 1 ";
constexpr size_t kFileBytesMax = 64 * 1024 * 1024;

std::string checksum(std::string_view text) {
  std::string bytes;
  put_u32(bytes, crc32c(text));
  return hex(bytes);
}

Result<api::ObjectRef> read_line(std::string_view line) {
  const size_t first = line.find(' ');
  const size_t second = first == line.npos ? line.npos : line.find(' ', first + 1);
  const size_t third = second == line.npos ? line.npos : line.find(' ', second + 1);
  if (third == line.npos) return fail(Code::kCorrupt, "truncated line");
  const auto [group, kind_version] = api::parse_group_version(line.substr(0, first));
  const std::string_view plural = line.substr(first + 1, second - first - 1);
  const api::Kind* kind = plural == api::kAttachmentPlural
                              ? api::attachment_kind()
                              : api::find_kind(group, kind_version, plural);
  if (kind == nullptr) return api::ObjectRef();
  const auto version = parse_unsigned(line.substr(second + 1, third - second - 1));
  if (!version) return fail(Code::kCorrupt, "invalid resource version");
  return api::make_object(*kind, std::string(line.substr(third + 1)), *version);
}

}  // namespace

Result<std::vector<api::ObjectRef>> read_memory(port::Disk& disk, const std::string& path) {
  return parse_memory(TRY(disk.read_file(path, kFileBytesMax)), path);
}

Result<std::vector<api::ObjectRef>> parse_memory(std::string_view text, const std::string& path) {
  const size_t end = text.find('\n');
  if (end == text.npos || !text.starts_with(kHead))
    return fail(Code::kCorrupt, path + ": unsupported offline cache format");
  const std::string_view rest = text.substr(end + 1);
  if (text.substr(kHead.size(), end - kHead.size()) != checksum(rest))
    return fail(Code::kCorrupt, path + ": checksum does not match");
  std::vector<api::ObjectRef> objects;
  for (const std::string_view line : split(rest, '\n')) {
    if (line.empty()) continue;
    api::ObjectRef object = TRY(read_line(line).with(path));
    if (object) objects.push_back(std::move(object));
  }
  return objects;
}

std::vector<const api::Kind*> memory_kinds() {
  std::vector<const api::Kind*> kinds = {&api::kNode,
                                         &api::kService,
                                         &api::kEndpointSlice,
                                         &api::kSecret,
                                         &api::kConfigMap,
                                         &api::kPersistentVolume,
                                         &api::kPersistentVolumeClaim,
                                         &api::kPod,
                                         &api::kNetworkPolicy,
                                         &api::kServiceCIDR,
                                         &api::kResourceClaimKind,
                                         &api::kCSIDriver};
  if (const api::Kind* used =
          api::find_custom_kind(api::kAttachmentGroup, api::kAttachmentPlural, "v1"))
    kinds.push_back(used);
  return kinds;
}

bool is_same_work(const api::Change& change) {
  if (change.type != api::ChangeType::kModified) return false;
  json::Tree before_tree;
  json::Tree after_tree;
  const json::Node before = change.before->parse(before_tree);
  const json::Node after = change.after->parse(after_tree);
  for (const char* part : {"spec", "data", "subsets"}) {
    if (!json::equal(before[part], after[part])) return false;
  }
  for (const char* part : {"labels", "annotations", "deletionTimestamp"}) {
    if (!json::equal(before["metadata"][part], after["metadata"][part])) return false;
  }
  return json::equal(before["status"]["addresses"], after["status"]["addresses"]);  // of a Node
}

std::string memory_text(const api::State& state, const std::vector<const api::Kind*>& kinds) {
  constexpr size_t kLineStartBytesMax = 128;
  size_t bytes = kLineStartBytesMax;  // The text is large, so it is allocated once.
  for (const api::Kind* kind : kinds) {
    api::for_each(state, *kind, {}, [&](const api::ObjectRef& object) {
      bytes += kLineStartBytesMax + object->text().size();
    });
  }
  std::string text = join({kHead, checksum({}), "\n"});
  const size_t start = text.size();
  text.reserve(bytes);
  for (const api::Kind* kind : kinds) {
    const std::string head = join({api::group_version(*kind), " ", kind->plural, " "});
    api::for_each(state, *kind, {}, [&](const api::ObjectRef& object) {
      text.append(head).append(std::to_string(object->version())).append(" ");
      text.append(object->text()).append("\n");
    });
  }
  const std::string sum = checksum(std::string_view(text).substr(start));
  text.replace(kHead.size(), sum.size(), sum);
  return text;
}

}  // namespace coracle::client
