// SPDX-License-Identifier: GPL-2.0-or-later
// The open files of a store, and what it was opened with.
#pragma once

#include <memory>
#include <string>

#include "port/jobs.h"
#include "store/disk/database.h"
#include "store/disk/log.h"
#include "store/disk/vault.h"
#include "store/replication/transport.h"
#include "store/store.h"

namespace coracle::store {

struct StoreParts {
  std::string path;  // of the database
  std::unique_ptr<Writer> writer;
  std::unique_ptr<Reader> reader;
  std::unique_ptr<Log> log;
  Identity identity;
  StoreOptions options;
  Vault& vault;
  port::Clock& clock;
  port::Disk& disk;
  port::JobQueue& log_queue;
  port::JobQueue& database_queue;
  bool was_rebuilt = false;  // before it was opened
};

}  // namespace coracle::store
