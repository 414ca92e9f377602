// SPDX-License-Identifier: GPL-2.0-or-later
// A store without keys, which leaves its Secrets unencrypted.
#pragma once

#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::store {

inline Result<std::unique_ptr<Store>> open_store(const StoreOptions& options,
                                                 port::Clock& clock,
                                                 port::Disk& disk,
                                                 port::JobQueue& log_queue,
                                                 port::JobQueue& database_queue) {
  static Vault no_keys;
  return open_store(options, no_keys, clock, disk, log_queue, database_queue);
}

}  // namespace coracle::store
