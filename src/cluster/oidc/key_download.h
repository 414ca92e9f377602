// SPDX-License-Identifier: GPL-2.0-or-later
// OpenID Connect Discovery and the download of a provider's keys. It blocks, so it runs in a job.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"
#include "http/proxy_settings.h"
#include "port/disk.h"
#include "port/job_context.h"

namespace coracle::cluster {

struct KeySource {
  std::string issuer;
  std::string discovery_url;  // empty: the well-known path below `issuer`
  std::string ca_pem;         // empty: the first of `system_bundles` that exists
  std::vector<std::string> system_bundles;
  http::ProxySettings proxies;
};

// A JSON list of keys, as api::take_web_keys() leaves it.
Result<std::string> download_keys(const KeySource& source,
                                  port::Disk& disk,
                                  port::JobContext& worker,
                                  Wall now);

}  // namespace coracle::cluster
