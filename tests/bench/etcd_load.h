// SPDX-License-Identifier: GPL-2.0-or-later
// Closed loops against etcd's KV service, by gRPC over TLS with one connection for each client.
#pragma once

#include "tests/bench/load.h"

namespace coracle::bench {

enum class EtcdCall : uint8_t {
  kPut,  // a new key each time
  kGet,  // a linearizable read of one key, which is written first
};

Measurement run_etcd_load(port_linux::Machine& machine,
                          const Target& target,
                          const LoadOptions& options,
                          EtcdCall call,
                          size_t value_bytes);

}  // namespace coracle::bench
