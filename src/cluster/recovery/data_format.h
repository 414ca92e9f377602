// SPDX-License-Identifier: GPL-2.0-or-later
// <data-dir>/format.json: the format of the data directory as a whole (docs/formats.md). The number
// rises with each release that can store something that the release before it cannot read.
#pragma once

#include <string>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::cluster {

inline constexpr std::string_view kFormatFile = "/format.json";

enum class DataFormat : uint8_t {
  kCurrent,
  kUnrecorded,  // a new directory, or a damaged record
  kOlder,       // another release or build has recorded it, or the data predate the record
};

// Changes nothing. Fails if a later release has used the directory.
Result<DataFormat> read_data_format(port::Disk& disk, const std::string& data_dir);
// Whether another build has run last on a server's data, for which read_data_format() gave
// `format`.
bool was_upgraded(port::Disk& disk, const std::string& data_dir, DataFormat format);
// A failure, as on a full disk, is only logged.
void record_data_format(port::Disk& disk, const std::string& data_dir);

}  // namespace coracle::cluster
