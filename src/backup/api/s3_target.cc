// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/s3_target.h"

#include <algorithm>
#include <utility>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "config/environment.h"
#include "config/image_settings.h"
#include "http/syntax.h"

namespace coracle::backup {

namespace {

constexpr const char* kAwsEndpoint = "s3.amazonaws.com";

// Hands out each value once, and remembers the first invalid one.
class S3Keys {
 public:
  explicit S3Keys(S3Values values) : values_(std::move(values)) {}

  // Values that were made with `echo` end with a line break.
  std::string take(const char* name, const char* otherwise = "") {
    last_ = join({kS3KeyPrefix, name});
    const std::string value(trim(values_[last_]));
    values_.erase(last_);
    return value.empty() ? otherwise : value;
  }
  bool take_switch(const char* name) {
    const std::string value = lower_case(take(name, "false"));
    const bool is_on = has_word("true t 1", ' ', value);
    expect(is_on || has_word("false f 0", ' ', value), "true or false");
    return is_on;
  }
  // About the key that was taken last.
  void expect(bool is_valid, const char* what) {
    if (!is_valid && problem_.empty()) problem_ = join({last_, ": expected ", what});
  }
  Result<> finish() {
    if (!values_.empty()) problem_ = join({"unknown key \"", values_.begin()->first, "\""});
    if (problem_.empty()) return {};
    return fail(Code::kBadRequest, problem_);
  }

 private:
  S3Values values_;
  std::string last_;
  std::string problem_;
};

bool is_plain_word(const std::string& text) {
  return !text.empty() && text.front() != '.' && http::percent_encode(text) == text;
}

void take_address(S3Keys& keys, S3Location& location) {
  location.bucket = keys.take("bucket");
  keys.expect(is_plain_word(location.bucket), "the name of a bucket");
  const std::string folder = keys.take("folder");
  for (const std::string_view segment : split(folder, '/')) {
    keys.expect(segment != ".." && http::is_field_value(segment), "a path without ..");
    if (!segment.empty() && segment != ".") location.folder.append(segment).append("/");
  }
  location.region = keys.take("region", "us-east-1");
  keys.expect(is_plain_word(location.region), "the name of a region");
  const bool is_plain = keys.take_switch("insecure");
  std::string endpoint = keys.take("endpoint", kAwsEndpoint);
  if (endpoint == kAwsEndpoint)
    endpoint = join({"s3.", location.region, ".amazonaws.com",
                     location.region.starts_with("cn-") ? ".cn" : ""});
  if (endpoint.find("://") == std::string::npos)
    endpoint.insert(0, is_plain ? "http://" : "https://");
  Result<http::Url> parsed = http::parse_url(endpoint);
  keys.expect(parsed && parsed->target == "/" && parsed->user_info.empty(), "HOST or HOST:PORT");
  http::Url& url = location.bucket_url;
  if (parsed) url = std::move(*parsed);
  const std::string lookup = lower_case(keys.take("bucket-lookup-type", "auto"));
  keys.expect(has_word("auto dns path", ' ', lookup), "auto, dns or path");
  // These are the providers for which k3s chooses DNS, and some of them accept nothing else. A
  // wildcard certificate does not cover a bucket whose name has a dot.
  const auto is_at = [&](std::string_view domain) { return url.host.ends_with(domain); };
  const bool prefers_dns =
      (is_at(".amazonaws.com") || is_at(".amazonaws.com.cn") || is_at(".aliyuncs.com")) &&
      location.bucket.find('.') == std::string::npos;
  if (lookup == "dns" || (lookup == "auto" && prefers_dns))
    url.host.insert(0, location.bucket + ".");
  else
    url.target.append(location.bucket).append("/");
}

void take_transport(S3Keys& keys, S3Location& location) {
  location.unverified = keys.take_switch("skip-ssl-verify");
  location.ca_bundles = system_ca_bundles();
  location.ca_pem = keys.take("endpoint-ca");
  keys.expect(location.ca_pem.empty() ||
                  location.ca_pem.find("-----BEGIN CERTIFICATE-----") != std::string::npos,
              "a PEM certificate");
  const std::string proxy = keys.take("proxy");
  if (proxy.empty()) {
    location.proxies = {environment_variable("HTTPS_PROXY"), environment_variable("HTTP_PROXY"),
                        environment_variable("NO_PROXY")};
  } else if (proxy != "none") {
    location.proxies.https_proxy = location.proxies.http_proxy = proxy;
    keys.expect(location.proxies.proxy_for(location.bucket_url).has_value(),
                "http://HOST:PORT, or none");
  }
  location.timeout =
      std::min(parse_duration(keys.take("timeout", "5m"), Days::kAllowed).value_or(Duration()),
               minutes(365 * 24 * 60));
  keys.expect(location.timeout > Duration{}, "a duration such as 5m");
}

}  // namespace

Result<S3Target> parse_s3_target(S3Values values) {
  S3Keys keys(std::move(values));
  S3Target target;
  take_address(keys, target.location);
  take_transport(keys, target.location);
  S3Credentials& credentials = target.location.credentials;
  credentials.access_key = keys.take("access-key");
  keys.expect(!credentials.access_key.empty(), "a key; IAM roles are not supported");
  credentials.secret_key = keys.take("secret-key");
  keys.expect(!credentials.secret_key.empty(), "a key");
  credentials.session_token = keys.take("session-token");
  const uint64_t retention = parse_unsigned(keys.take("retention", "5")).value_or(UINT64_MAX);
  keys.expect(retention <= kKeptBackupsMax, "a number from 0 to 10000");
  target.retention = static_cast<size_t>(retention);
  TRY(keys.finish());
  return target;
}

Result<S3Values> read_s3_secret(const api::State& state, const std::string& name) {
  const std::string subject = "Secret kube-system/" + name;
  const api::ObjectRef secret = state.get(api::kSecret, api::kRecordNamespace, name);
  if (!secret) return fail(Code::kNotFound, subject + " does not exist");
  json::Tree tree;
  S3Values values;
  for (const json::Node value : secret->parse(tree)["data"])
    values[std::string(value.key())] = from_base64(value.string()).value_or("");
  const std::string ca_name_key = "etcd-s3-endpoint-ca-name";
  if (const std::string_view ca_name = trim(values[ca_name_key]); !ca_name.empty()) {
    const api::ObjectRef map = state.get(api::kConfigMap, api::kRecordNamespace, ca_name);
    if (!map)
      return fail(Code::kNotFound, join({"ConfigMap kube-system/", ca_name, " does not exist"}));
    json::Tree map_tree;
    const json::Node bundles = map->parse(map_tree);
    std::string& pem = values["etcd-s3-endpoint-ca"];
    for (const json::Node value : bundles["data"])
      pem.append("\n").append(value.string());
    for (const json::Node value : bundles["binaryData"])
      pem.append("\n").append(from_base64(value.string()).value_or(""));
  }
  values.erase(ca_name_key);
  return values;
}

}  // namespace coracle::backup
