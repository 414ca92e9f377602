// SPDX-License-Identifier: GPL-2.0-or-later
// fileKeyRef: variables in a file that a container has written to an emptyDir.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "json/tree.h"
#include "node/api/source_objects.h"

namespace coracle::node {

struct VolumeContext;

// Lines of NAME='value' and comments. A value is literal and may span lines. Errors never quote the
// file, which may hold secrets.
Result<std::optional<std::string>> env_file_value(std::string_view text, std::string_view key);

// None if the selector is optional and the file or the key is missing.
Result<std::optional<std::string>> read_file_key(const VolumeContext& context,
                                                 json::Node selector,
                                                 SourceObjects& budget);

}  // namespace coracle::node
