// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void is_update_period(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 10)
    errors.invalid(path, value, "must be greater than or equal to 10 seconds");
}

void is_token_life(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 600)
    errors.invalid(path, value, "may not specify a duration less than 10 minutes");
  if (value.integer() > int64_t{1} << 32)
    errors.invalid(path, value, "may not specify a duration larger than 2^32 seconds");
}

constexpr Field kTokenRequestFields[] = {
    text("audience", 1).listed(),
    int64("expirationSeconds", 2).must(is_token_life),
};
constexpr Message kTokenRequest{"io.k8s.api.storage.v1.TokenRequest", kTokenRequestFields};

constexpr Field kCSIDriverSpecFields[] = {
    boolean("attachRequired", 1).otherwise("true").about("Whether volumes are attached first."),
    boolean("podInfoOnMount", 2)
        .otherwise("false")
        .about("Whether Pod information is passed to the driver on mount."),
    list_of("volumeLifecycleModes", 3, Type::kString)
        .set()
        .otherwise("[\"Persistent\"]")
        .one_of("Persistent|Ephemeral")
        .about("Persistent, Ephemeral or both."),
    boolean("storageCapacity", 4).otherwise("false"),
    text("fsGroupPolicy", 5)
        .otherwise("\"ReadWriteOnceWithFSType\"")
        .one_of("File|None|ReadWriteOnceWithFSType"),
    list("tokenRequests", 6, kTokenRequest),
    boolean("requiresRepublish", 7).otherwise("false"),
    boolean("seLinuxMount", 8).otherwise("false"),
    int64("nodeAllocatableUpdatePeriodSeconds", 9).must(is_update_period),
    boolean("serviceAccountTokenInSecrets", 10),
    boolean("preventPodSchedulingIfMissing", 11),
};
constexpr Message kCSIDriverSpec{"io.k8s.api.storage.v1.CSIDriverSpec", kCSIDriverSpecFields};

constexpr Field kCSIDriverFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kCSIDriverSpec)
        .listed()
        .otherwise("{}")
        .about("What the driver can do and needs."),
};
constexpr Message kCSIDriverMessage{"io.k8s.api.storage.v1.CSIDriver", kCSIDriverFields,
                                    "CSIDriver describes a driver of volumes."};

void tokens_cell(json::Node driver, Wall, json::Writer& out) {
  const json::Node tokens = driver["spec"]["tokenRequests"];
  std::string text;
  for (const json::Node each : tokens)
    add_listed(text, each["audience"].string());
  out.value(tokens ? text : std::string("<unset>"));
}

void modes_cell(json::Node driver, Wall, json::Writer& out) {
  out.value(listed(driver["spec"]["volumeLifecycleModes"]));
}

constexpr Column kColumns[] = {
    flag_column("AttachRequired", flag_at<"spec.attachRequired">),
    flag_column("PodInfoOnMount", flag_at<"spec.podInfoOnMount">),
    flag_column("StorageCapacity", flag_at<"spec.storageCapacity">),
    text_column("TokenRequests", tokens_cell),
    flag_column("RequiresRepublish", flag_at<"spec.requiresRepublish">),
    text_column("Modes", modes_cell),
    kAgeColumn,
};

void validate(json::Node driver, Errors& errors) {
  const json::Node spec = driver["spec"];
  std::vector<std::string_view> audiences;
  size_t index = 0;
  for (const json::Node each : spec["tokenRequests"]) {
    const std::string at = field(item("spec.tokenRequests", index++), "audience");
    const std::string_view audience = each["audience"].string();
    for (const std::string_view other : audiences) {
      if (other == audience) return errors.duplicate(at, each["audience"]);
    }
    if (index > 64) return errors.too_many("spec.tokenRequests", spec["tokenRequests"].size(), 64);
    audiences.push_back(audience);
  }
  const json::Node in_secrets = spec["serviceAccountTokenInSecrets"];
  if (in_secrets && index == 0)
    errors.invalid("spec.serviceAccountTokenInSecrets", in_secrets,
                   "serviceAccountTokenInSecrets is set but no tokenRequests are specified");
}

void validate_update(json::Node driver, json::Node old, Errors& errors) {
  const json::Node spec = driver["spec"];
  const json::Node before = old["spec"];
  // Upstream's path, misspelled.
  if (spec["attachRequired"].boolean() != before["attachRequired"].boolean())
    errors.invalid("spec.attachedRequired", spec["attachRequired"], "field is immutable");
  check_immutable(spec["volumeLifecycleModes"], before["volumeLifecycleModes"],
                  "spec.volumeLifecycleModes", errors);
}

void warn_of_driver_fields(json::Node driver, std::string& out) {
  const json::Node spec = driver["spec"];
  if (spec["nodeAllocatableUpdatePeriodSeconds"] || spec["preventPodSchedulingIfMissing"].boolean())
    warn_of_storage(
        driver,
        "does not support nodeAllocatableUpdatePeriodSeconds or preventPodSchedulingIfMissing",
        out);
}

}  // namespace

void check_driver_name(json::Node name, std::string_view path, Errors& errors) {
  constexpr size_t kNameBytesMax = 63;
  if (name.string().empty()) return;
  if (name.string().size() > kNameBytesMax) errors.too_long(path, kNameBytesMax);
  const std::string problem = dns1123_subdomain_problem(lower_case(name.string()));
  if (!problem.empty()) errors.invalid(path, name, problem);
}

constinit const Kind kCSIDriver{.group = "storage.k8s.io",
                                .version = "v1",
                                .name = "CSIDriver",
                                .plural = "csidrivers",
                                .singular = "csidriver",
                                .namespaced = false,
                                .message = &kCSIDriverMessage,
                                .columns = kColumns,
                                .needs_version_on_update = true,
                                .validate = validate,
                                .validate_update = validate_update,
                                .warn = warn_of_driver_fields};

}  // namespace coracle::api
