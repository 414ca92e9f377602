// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/image_settings.h"

#include "base/bytes.h"
#include "base/log.h"
#include "config/environment.h"
#include "config/release.h"

namespace coracle {
namespace {

// Debian, Yocto and Buildroot; Fedora; openSUSE; Alpine.
constexpr const char* kSystemBundles[] = {"/etc/ssl/certs/ca-certificates.crt",
                                          "/etc/pki/tls/certs/ca-bundle.crt",
                                          "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"};

// A fault in the default file must not keep a gateway from running the images that it has. Every
// pull reads the file again, and fails with the same message.
Result<> check_registries_file(port::Disk& disk, const std::string& path) {
  const bool is_default = path == kDefaultRegistriesFile;
  if (!is_default && !path.empty()) TRY(disk.stat(path));
  Result<node::RegistryConfig> read = node::RegistryConfig::read(disk, path);
  if (read) {
    for (const std::string& warning : read->warnings())
      LOG(kWarn, "daemon: a part of the registry configuration has no effect", kv("file", path),
          kv("warning", warning));
    return {};
  }
  if (!is_default) return std::move(read).error();
  LOG(kError, "daemon: invalid registry configuration; images cannot be pulled",
      kv("error", read.error().message));
  return {};
}

}  // namespace

Result<> check_image_settings(port::Disk& disk, const Config& config) {
  if (config.image_gc_low_threshold > config.image_gc_high_threshold)
    return fail(Code::kBadRequest,
                "image-gc-low-threshold must not be above image-gc-high-threshold");
  return check_registries_file(disk, config.private_registry).with("private-registry");
}

std::vector<std::string> system_ca_bundles() {
  if (std::string bundle = environment_variable("SSL_CERT_FILE"); !bundle.empty())
    return {std::move(bundle)};
  return {std::begin(kSystemBundles), std::end(kSystemBundles)};
}

Result<> apply_image_settings(const Config& config, node::AgentOptions& options) {
  options.data_directory = config.data_dir;
  options.eviction = TRY(node::parse_thresholds(config.eviction_hard).with("eviction-hard"));
  options.firmware_images = config.firmware_dir;
  options.image_collection = {static_cast<uint64_t>(config.image_gc_high_threshold),
                              static_cast<uint64_t>(config.image_gc_low_threshold)};
  options.registries = {config.private_registry,
                        {environment_variable("HTTPS_PROXY"), environment_variable("HTTP_PROXY"),
                         environment_variable("NO_PROXY")},
                        system_ca_bundles(),
                        join({"coracle/", kRelease.version})};
  return {};
}

}  // namespace coracle
