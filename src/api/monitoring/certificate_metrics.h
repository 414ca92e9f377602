// SPDX-License-Identifier: GPL-2.0-or-later
// When the certificates that this process uses expire.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/metrics.h"

namespace coracle::api {

enum class OwnCertificate : uint8_t { kCa, kPeerCa, kServing, kClient, kAdmin };

// Whenever one is loaded or renewed. Of a bundle or a chain, the first certificate counts.
void record_expiry(OwnCertificate which, std::string_view pem);
void write_certificate_metrics(metrics::Text& out);
void write_kubelet_certificate_metrics(Wall now, metrics::Text& out);

}  // namespace coracle::api
