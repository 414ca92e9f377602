// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/update/update_plan.h"

#include <algorithm>

#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/meta.h"
#include "api/pod/image_name.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kBundleUrlBytesMax = 2048;
constexpr int64_t kMinutesPerDay = 1440;
constexpr std::string_view kWindowDays = "Mon|Tue|Wed|Thu|Fri|Sat|Sun";

// -1 unless the text is HH:MM.
int64_t minute_of_day(std::string_view text) {
  if (text.size() != 5 || text[2] != ':') return -1;
  const uint64_t hour = parse_unsigned(text.substr(0, 2)).value_or(24);
  const uint64_t minute = parse_unsigned(text.substr(3)).value_or(60);
  return hour < 24 && minute < 60 ? static_cast<int64_t>(hour * 60 + minute) : -1;
}

void check_time_of_day(json::Node value, std::string_view path, Errors& errors) {
  if (minute_of_day(value.string()) < 0)
    errors.invalid(path, value, "must be a time from 00:00 to 23:59");
}

void check_window_days(json::Node days, std::string_view path, Errors& errors) {
  if (days.size() > 7) return errors.too_many(path, days.size(), 7);
  for (const json::Node day : days) {
    if (!is_one_of(day.string(), kWindowDays)) errors.not_supported(path, day, kWindowDays);
  }
}

void check_update_window(json::Node window, std::string_view path, Errors& errors) {
  if (window["end"] && window["start"].string() == window["end"].string())
    errors.invalid(field(path, "end"), window["end"], "must differ from start");
  if (window["timeZone"].string().find('.') != std::string_view::npos)
    errors.invalid(field(path, "timeZone"), window["timeZone"], "unknown time zone");
}

void check_bundle_url(json::Node value, std::string_view path, Errors& errors) {
  const std::string_view url = value.string();
  if (url.size() > kBundleUrlBytesMax) return errors.too_long(path, kBundleUrlBytesMax);
  const bool has_scheme = url.starts_with("https://") || url.starts_with("http://");
  const std::string_view rest = has_scheme ? url.substr(url.find('/') + 2) : "";
  const std::string_view host = rest.substr(0, rest.find_first_of("/?#"));
  if (host.find('@') != std::string_view::npos)
    errors.forbidden(path, "credentials belong in each node's registries.yaml");
  else if (host.empty() || std::ranges::any_of(url, [](char c) { return c <= ' ' || c > '~'; }))
    errors.invalid(path, value, "must be an http:// or https:// URL");
}

void check_bundle_artifact(json::Node value, std::string_view path, Errors& errors) {
  if (!parse_image_reference(value.string()))
    errors.invalid(path, value, "must be a reference such as registry.example.com/firmware:2");
}

void check_bundle_digest(json::Node value, std::string_view path, Errors& errors) {
  if (!is_sha256_digest(value.string()))
    errors.invalid(path, value, "must be sha256: and 64 lower-case hexadecimal digits");
}

void check_bundle_source(json::Node bundle, std::string_view path, Errors& errors) {
  if (bundle["url"].string().empty() == bundle["artifact"].string().empty())
    errors.required(path, "exactly one of url and artifact");
}

constexpr Field kUpdateBundleFields[] = {
    text("url", 1).must(check_bundle_url).about("Address of the file."),
    text("artifact", 2).must(check_bundle_artifact).about("OCI artifact with the file as a layer."),
    text("digest", 3).required().must(check_bundle_digest).about("SHA-256 of the file."),
};
constexpr Message kUpdateBundle{"io.coracle.v1.UpdateBundle", kUpdateBundleFields};

constexpr Field kUpdateWindowFields[] = {
    text("start", 1).required().must(check_time_of_day).about("HH:MM."),
    text("end", 2).required().must(check_time_of_day).about("HH:MM, possibly of the next day."),
    list_of("days", 3, Type::kString).must(check_window_days).about("Days on which it starts."),
    text("timeZone", 4).otherwise("\"UTC\"").about("Such as Europe/Berlin."),
};
constexpr Message kUpdateWindow{"io.coracle.v1.UpdateWindow", kUpdateWindowFields};

constexpr Field kUpdatePlanSpecFields[] = {
    object("bundle", 1, kUpdateBundle).required().must(check_bundle_source).about("For RAUC."),
    object("nodeSelector", 2, kLabelSelector)
        .must(check_label_selector)
        .about("Nodes to update; all by default."),
    object("canary", 3, kLabelSelector)
        .must(check_label_selector)
        .about("Those of them that go first."),
    int32("concurrency", 4).otherwise("1").must(positive).about("Agents that update at a time."),
    boolean("drain", 5).about("Whether Pods are evicted before the reboot."),
    object("window", 6, kUpdateWindow)
        .must(check_update_window)
        .about("When nodes may install, drain and reboot."),
    int32("timeoutSeconds", 7)
        .otherwise("1800")
        .must(positive)
        .about("Limit for each installation, drain and reboot."),
    boolean("paused", 8).about("Whether downloads and further reboots wait."),
    int32("retry", 9).must(not_negative).about("Raise it to continue a stopped plan."),
};
constexpr Message kUpdatePlanSpec{"io.coracle.v1.UpdatePlanSpec", kUpdatePlanSpecFields};

constexpr Field kPendingNodeFields[] = {
    text("name", 1).about("Of the Node."),
    text("state", 2).about("What it is doing."),
    text("message", 3).about("Details."),
};
constexpr Message kPendingNode{"io.coracle.v1.PendingNode", kPendingNodeFields};

constexpr Field kUpdatePlanStatusFields[] = {
    text("phase", 1).about("Pending, Progressing, Waiting, Paused, Stopped or Complete."),
    text("message", 2).about("Details."),
    int32("nodes", 3).about("Nodes that are selected."),
    int32("updated", 4).about("Those that run the bundle."),
    list("pending", 5, kPendingNode).about("Up to 20 of the others."),
    int64("observedGeneration", 6).about("Generation of the spec that this status is about."),
    text("revision", 7).about("Hash of the digest, nodeSelector and retry."),
};
constexpr Message kUpdatePlanStatus{"io.coracle.v1.UpdatePlanStatus", kUpdatePlanStatusFields};

constexpr Field kUpdatePlanFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kUpdatePlanSpec).required().about("What to install, where and when."),
    object("status", 3, kUpdatePlanStatus).about("The progress."),
};
constexpr Message kUpdatePlanMessage{"io.coracle.v1.UpdatePlan", kUpdatePlanFields,
                                     "UpdatePlan installs firmware on nodes and reboots them."};

constexpr Column kUpdatePlanColumns[] = {
    text_column("Phase", text_at<"status.phase">),
    number_column("Updated", number_at<"status.updated">),
    number_column("Nodes", number_at<"status.nodes">),
    kAgeColumn,
    text_column("Message", text_at<"status.message">),
};

void prepare_update_plan(json::Node plan, json::Node old) {
  if (old) return;
  plan.remove("status");
  const json::Node status = plan.object("status");
  status.set("phase", "Pending");
  status.set("nodes", 0);
  status.set("updated", 0);
}

}  // namespace

constinit const Kind kUpdatePlan{.group = "coracle.io",
                                 .version = "v1",
                                 .name = "UpdatePlan",
                                 .plural = "updateplans",
                                 .singular = "updateplan",
                                 .namespaced = false,
                                 .message = &kUpdatePlanMessage,
                                 .columns = kUpdatePlanColumns,
                                 .subresources = bit(Subresource::kStatus),
                                 .has_status = true,
                                 .bumps_generation = true,
                                 .prepare = prepare_update_plan};

bool is_in_update_window(json::Node window, int64_t local_seconds) {
  const int64_t start = minute_of_day(window["start"].string());
  const int64_t end = minute_of_day(window["end"].string());
  // It counts from a start on Monday, 22 December 1969, so that it is positive in every zone.
  const int64_t elapsed = local_seconds / 60 + 10 * kMinutesPerDay - start;
  if (elapsed < 0 || elapsed % kMinutesPerDay >= (end - start + kMinutesPerDay) % kMinutesPerDay)
    return false;
  const auto weekday = static_cast<size_t>(elapsed / kMinutesPerDay % 7);
  for (const json::Node day : window["days"]) {
    if (day.string() == kWindowDays.substr(4 * weekday, 3)) return true;
  }
  return window["days"].size() == 0;
}

}  // namespace coracle::api
