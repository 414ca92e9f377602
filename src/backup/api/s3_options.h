// SPDX-License-Identifier: GPL-2.0-or-later
// The etcd-s3-* options of one device. Whichever server leads must be able to upload, so a server
// turns its options into a Secret, and the cluster setting etcd-s3-config-secret names that. The
// name depends on the values, so the rules for settings decide between servers that differ.
#pragma once

#include "backup/api/s3_target.h"
#include "config/config.h"

namespace coracle::backup {

// It reads the CA's file, and AWS's environment variables for credentials that no option has.
Result<S3Values> s3_values_of(const Config& config, port::Disk& disk);

// Checks a server's options about backups. It sets Config::s3_options_secret and the settings that
// follow from them. The node's name must be known.
Result<> resolve_backup_options(Config& config, port::Disk& disk);

bool is_options_secret(const api::Object& secret);  // Its name is the one that its values give.

}  // namespace coracle::backup
