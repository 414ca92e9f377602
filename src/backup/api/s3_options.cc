// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/s3_options.h"

#include <algorithm>

#include "backup/api/target.h"
#include "base/bytes.h"
#include "cluster/settings/settings.h"
#include "config/environment.h"
#include "config/option_values.h"
#include "json/tree.h"
#include "pki/digest.h"

namespace coracle::backup {

namespace {

constexpr size_t kS3CaBytesMax = 512 * 1024;
constexpr std::string_view kOptionsSecretPrefix = "coracle-s3-";

// `secret` has only its data, sorted by key.
std::string options_secret_name(json::Node secret) {
  return join({kOptionsSecretPrefix, hex(pki::sha256(json::write(secret))).substr(0, 6)});
}

Result<> make_options_secret(Config& config, port::Disk& disk) {
  S3Values values = TRY(s3_values_of(config, disk));
  if (config.s3_retention.empty())
    values["etcd-s3-retention"] = std::to_string(config.backup_retention);
  TRY(parse_s3_target(values));
  if (!config.s3_config_secret.empty())
    config.warnings.emplace_back("etcd-s3-config-secret is ignored, because etcd-s3-bucket is set");
  json::Tree tree;
  const json::Node secret = tree.make_object();
  for (const auto& [key, value] : values)
    secret.object("data").set(key, base64(value));
  config.s3_config_secret = options_secret_name(secret);
  config.given.emplace_back(cluster::kS3ConfigSecret);
  secret.set("apiVersion", "v1");
  secret.set("kind", "Secret");
  secret.object("metadata").set("name", config.s3_config_secret);
  config.s3_options_secret = json::write(secret);
  return {};
}

}  // namespace

Result<S3Values> s3_values_of(const Config& config, port::Disk& disk) {
  S3Values values;
  for (const Option& option : options()) {
    if (!option.name.starts_with(kS3KeyPrefix) || option.name == cluster::kS3ConfigSecret) continue;
    const bool is_switch = option.type == OptionType::kSwitch;
    if (is_switch ? config.*option.on : !(config.*option.text).empty())
      values[std::string(option.name)] = is_switch ? "true" : config.*option.text;
  }
  if (config.s3_access_key.empty()) {
    values["etcd-s3-access-key"] = environment_variable("AWS_ACCESS_KEY_ID");
    if (config.s3_session_token.empty())
      values["etcd-s3-session-token"] = environment_variable("AWS_SESSION_TOKEN");
  }
  if (config.s3_secret_key.empty())
    values["etcd-s3-secret-key"] = environment_variable("AWS_SECRET_ACCESS_KEY");
  if (!config.s3_endpoint_ca.empty()) {
    // k3s also accepts the certificate itself, in base64.
    std::string pem = from_base64(config.s3_endpoint_ca).value_or("");
    if (!pem.starts_with("-----"))
      pem = TRY(disk.read_file(config.s3_endpoint_ca, kS3CaBytesMax).with("etcd-s3-endpoint-ca"));
    values["etcd-s3-endpoint-ca"] = std::move(pem);
  }
  return values;
}

namespace {

Result<> resolve_s3_options(Config& config, port::Disk& disk) {
  if (!config.s3 && is_given(config, "etcd-s3")) {
    config.s3_config_secret.clear();
    config.given.emplace_back(cluster::kS3ConfigSecret);
    return {};
  }
  if (config.s3 && (!config.s3_bucket.empty() || config.s3_config_secret.empty()))
    TRY(make_options_secret(config, disk));
  if (!config.s3 && !config.s3_bucket.empty())
    return fail(Code::kBadRequest, "etcd-s3-bucket has no effect without `etcd-s3: true`");
  if (!config.s3_config_secret.empty() && config.s3_options_secret.empty() &&
      (!config.s3_retention.empty() || is_given(config, "backup-retention")))
    config.warnings.emplace_back(
        "with etcd-s3-config-secret, only the Secret's etcd-s3-retention says how many uploads are "
        "kept (default: 5)");
  return {};
}

}  // namespace

bool is_options_secret(const api::Object& secret) {
  if (!secret.name().starts_with(kOptionsSecretPrefix)) return false;
  json::Tree stored;
  S3Values values;
  for (const json::Node value : secret.parse(stored)["data"])
    values.emplace(value.key(), value.string());
  json::Tree tree;
  const json::Node data = tree.make_object().object("data");
  for (const auto& [key, value] : values)
    data.set(key, value);
  return secret.name() == options_secret_name(tree.root());
}

Result<> resolve_backup_options(Config& config, port::Disk& disk) {
  TRY(resolve_s3_options(config, disk));
  if (config.backup_repository.starts_with('/'))
    config.backup_repository.insert(0, config.node_name + ":");
  const BackupSettings settings = TRY(BackupSettings::parse(cluster::given_settings(config)));
  if (!settings.directory.empty() && !settings.secret.empty())
    return fail(Code::kBadRequest,
                "backup-repository and etcd-s3 exclude each other; set only one");
  const bool has_interval = !config.backup_interval.empty() && config.backup_interval != "0";
  if (settings.is_on() && has_interval && config.cluster_backup_interval.empty()) {
    config.cluster_backup_interval = config.backup_interval;
    config.given.emplace_back(cluster::kClusterBackupInterval);
  }
  return {};
}

}  // namespace coracle::backup
