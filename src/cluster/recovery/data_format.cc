// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/data_format.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/member_file.h"
#include "config/release.h"
#include "json/checksum.h"

namespace coracle::cluster {

namespace {

constexpr int64_t kDataFormat = 2;  // 1 is that of release 0.1.0, which has no record

bool has_state(port::Disk& disk, const std::string& data_dir) {
  const Result<std::vector<std::string>> store = disk.list(data_dir + "/store");
  return (store && !store->empty()) || disk.stat(agent_identity_path(data_dir));
}

}  // namespace

Result<DataFormat> read_data_format(port::Disk& disk, const std::string& data_dir) {
  const std::string path = join({data_dir, kFormatFile});
  const Result<std::string> text = disk.read_file(path);
  if (!text && text.error().code == Code::kNotFound)
    return has_state(disk, data_dir) ? DataFormat::kOlder : DataFormat::kUnrecorded;
  json::Tree tree;
  const Result<json::Node> record = text ? json::parse_checked(tree, *text) : text.error();
  const int64_t format = record ? (*record)["format"].integer() : 0;
  if (format < kDataFormat) return DataFormat::kUnrecorded;
  if (format == kDataFormat)
    return (*record)["build"].string() == build_name() ? DataFormat::kCurrent : DataFormat::kOlder;
  return fail(Code::kUnsupportedMediaType,
              join({path, " has data format ", std::to_string(format), " of Coracle ",
                    (*record)["release"].string("(unknown)"), ", but Coracle ", kRelease.version,
                    " reads formats up to ", std::to_string(kDataFormat),
                    "; install the newer release again, or remove that file, move the store away "
                    "and `coracle restore` the backup of before the upgrade, in ",
                    data_dir, "/backups"}));
}

// Release 0.2.0 leaves format.json alone after a roll-back, but writes member.json without a build.
bool was_upgraded(port::Disk& disk, const std::string& data_dir, DataFormat format) {
  if (format == DataFormat::kOlder) return true;
  const std::optional<MemberFile> member = read_member_file(disk, data_dir);
  return member && member->build != build_name();
}

void record_data_format(port::Disk& disk, const std::string& data_dir) {
  json::Tree tree;
  const json::Node record = tree.make_object();
  record.set("format", kDataFormat);
  record.set("release", std::string_view(kRelease.version));
  record.set("build", build_name());
  const Result<> saved =
      disk.replace_file(join({data_dir, kFormatFile}), json::write_checked(record), 0600);
  if (!saved)
    LOG(kWarn, "cluster: cannot record the data format", kv("error", saved.error().message));
}

}  // namespace coracle::cluster
