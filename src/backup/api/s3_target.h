// SPDX-License-Identifier: GPL-2.0-or-later
// Where backups go: the meaning of k3s's etcd-s3-* keys, which options and Secrets share.
#pragma once

#include <map>
#include <string>

#include "api/client.h"
#include "backup/s3/s3_store.h"

namespace coracle::backup {

inline constexpr std::string_view kS3KeyPrefix = "etcd-s3-";

inline constexpr uint64_t kKeptBackupsMax = 10'000;

using S3Values = std::map<std::string, std::string>;  // by the whole key; the CA is PEM text

struct S3Target {
  S3Location location;
  size_t retention = 0;  // 0: nothing is deleted
};

// Errors name a key, but never its value.
Result<S3Target> parse_s3_target(S3Values values);
Result<S3Values> read_s3_secret(const api::State& state, const std::string& name);

}  // namespace coracle::backup
