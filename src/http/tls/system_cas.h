// SPDX-License-Identifier: GPL-2.0-or-later
// TLS clients that also trust the CA certificates of the operating system.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "http/tls/tls.h"
#include "port/disk.h"

namespace coracle::http {

struct SystemCas {
  port::Disk* disk = nullptr;
  std::vector<std::string> bundles = {};  // paths; the first file with content counts
};

// The bundle is read only in a handshake with a server that `options.ca_pem` does not vouch for,
// and none of it stays in memory.
Result<std::shared_ptr<const TlsClientContext>> make_tls_client(const TlsClientOptions& options,
                                                                const SystemCas& system_cas,
                                                                port::Random& random);

}  // namespace coracle::http
