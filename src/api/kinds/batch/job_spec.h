// SPDX-License-Identifier: GPL-2.0-or-later
// What Job and the job template of a CronJob share.
#pragma once

#include <optional>
#include <string_view>

#include "api/schema/errors.h"
#include "api/schema/schema.h"

namespace coracle::api {

extern const Message kJobSpec;

void default_job_template(json::Node spec);  // what Job and CronJob both fill in
// The rules of a JobSpec but for its selector; `path` is that of the spec.
void validate_job_spec(json::Node spec, std::string_view path, Errors& errors);
// How many indexes a text like "0,2-4" names. Nothing: it is not written so, or one is not below
// `end`.
std::optional<int64_t> count_indexes(std::string_view text, int64_t end);

}  // namespace coracle::api
