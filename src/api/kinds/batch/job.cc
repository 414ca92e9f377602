// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/conditions.h"
#include "api/kind.h"
#include "api/kinds/apps/workload.h"
#include "api/kinds/batch/job_spec.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "api/selector.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kUidLabel = "batch.kubernetes.io/controller-uid";
constexpr std::string_view kNameLabel = "batch.kubernetes.io/job-name";

constexpr Field kJobConditionFields[] = {
    text("type", 1).listed().about("Complete, Failed, Suspended, SuccessCriteriaMet or "
                                   "FailureTarget."),
    text("status", 2).listed().about("True, False or Unknown."),
    time("lastProbeTime", 3),
    time("lastTransitionTime", 4).about("When the status last changed."),
    text("reason", 5),
    text("message", 6),
};
constexpr Message kJobCondition{"io.k8s.api.batch.v1.JobCondition", kJobConditionFields};

constexpr Field kUncountedTerminatedPodsFields[] = {
    list_of("succeeded", 1, Type::kString).set(),
    list_of("failed", 2, Type::kString).set(),
};
constexpr Message kUncountedTerminatedPods{"io.k8s.api.batch.v1.UncountedTerminatedPods",
                                           kUncountedTerminatedPodsFields};

constexpr Field kJobStatusFields[] = {
    list("conditions", 1, kJobCondition).patch_key("type").about("Conditions of the Job."),
    time("startTime", 2).about("When the Job began."),
    time("completionTime", 3).about("When the Job succeeded."),
    int32("active", 4).or_zero().about("Pods that are running or wait to."),
    int32("succeeded", 5).or_zero().about("Pods that succeeded."),
    int32("failed", 6).or_zero().about("Pods that failed."),
    text("completedIndexes", 7).about("Indexes that succeeded."),
    object("uncountedTerminatedPods", 8, kUncountedTerminatedPods),
    int32("ready", 9).about("Pods that are ready."),
    text("failedIndexes", 10).about("Indexes that failed."),
    int32("terminating", 11).about("Pods that are being deleted."),
};
constexpr Message kJobStatus{"io.k8s.api.batch.v1.JobStatus", kJobStatusFields};

void check_job_indexes(const Members& job) {
  const Members status = job.below("status");
  const json::Node spec = job["spec"];
  if (status["failedIndexes"] && !spec["backoffLimitPerIndex"])
    status.invalid("failedIndexes",
                   "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  if (says_something(status["completedIndexes"]) && spec["completionMode"].string() != "Indexed")
    status.invalid("completedIndexes", "cannot set non-empty completedIndexes when non-indexed");
  // Without an upper bound: an Indexed Job may be scaled down.
  for (const std::string_view name : {"completedIndexes", "failedIndexes"}) {
    if (!count_indexes(status[name].string(), INT32_MAX))
      status.invalid(name, "must be increasing indexes, such as \"0,2-4\"");
  }
}

constexpr Field kJobFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kJobSpec).about("Desired behaviour of the Job."),
    object("status", 3, kJobStatus).about("Current state of the Job."),
};
constexpr Message kJobMessage = Message{"io.k8s.api.batch.v1.Job", kJobFields,
                                        "Job runs Pods until enough of them have succeeded."}
                                    .with_strict_rules(check_job_indexes);

void status_cell(json::Node job, Wall, json::Writer& out) {
  if (is_condition_true(job["status"], "Complete")) return out.value("Complete");
  if (is_condition_true(job["status"], "Failed")) return out.value("Failed");
  if (job["metadata"]["deletionTimestamp"]) return out.value("Terminating");
  for (std::string_view type : {"Suspended", "FailureTarget", "SuccessCriteriaMet"}) {
    if (is_condition_true(job["status"], type)) return out.value(type);
  }
  out.value("Running");
}

void completions_cell(json::Node job, Wall, json::Writer& out) {
  const std::string done = std::to_string(job["status"]["succeeded"].integer());
  const json::Node wanted = job["spec"]["completions"];
  if (wanted) return out.value(join({done, "/", std::to_string(wanted.integer())}));
  const int64_t most = job["spec"]["parallelism"].integer();
  out.value(most > 1 ? join({done, "/1 of ", std::to_string(most)}) : join({done, "/1"}));
}

void duration_cell(json::Node job, Wall now, json::Writer& out) {
  const std::optional<Wall> start = parse_rfc3339(job["status"]["startTime"].string());
  if (!start) return out.value("");
  const std::optional<Wall> end = parse_rfc3339(job["status"]["completionTime"].string());
  out.value(human_duration((end ? *end : now) - *start));
}

constexpr Column kColumns[] = {
    text_column("Status", status_cell),
    text_column("Completions", completions_cell),
    text_column("Duration", duration_cell),
    kAgeColumn,
    kTemplateContainersColumn,
    kTemplateImagesColumn,
    kLabelSelectorColumn,
};

constexpr SelectableField kSelectable[] = {
    {"status.successful",
     [](json::Node job) { return std::to_string(job["status"]["succeeded"].integer()); }},
};

// batch/v1 SetDefaults_Job
void fill_defaults(json::Node job) {
  const json::Node spec = job["spec"];
  if (!spec["completions"] && !spec["parallelism"]) spec.set("completions", 1);
  if (!spec["parallelism"]) spec.set("parallelism", 1);
  if (!spec["backoffLimit"]) {
    constexpr int64_t kUnlimited = INT32_MAX;
    spec.set("backoffLimit", spec["backoffLimitPerIndex"] ? kUnlimited : int64_t{6});
  }
  if (spec["completionMode"].string().empty()) spec.set("completionMode", "NonIndexed");
  if (!spec["suspend"]) spec.set("suspend", false);
  if (!spec["manualSelector"]) spec.set("manualSelector", false);
  if (spec["podReplacementPolicy"].string().empty())
    spec.set("podReplacementPolicy", spec["podFailurePolicy"] ? "Failed" : "TerminatingOrFailed");
  default_job_template(spec);
  const json::Node labels = spec["template"]["metadata"]["labels"];
  const json::Node metadata = job["metadata"];
  if (labels.size() > 0 && metadata["labels"].size() == 0) metadata.set("labels", labels);
}

void label(json::Node labels, std::string_view name, std::string_view value) {
  if (!labels[name]) labels.set(name, value);
}

// registry/batch/job strategy, generateSelector: the Pods are told from others by the Job's uid.
void make_selector(json::Node job) {
  const json::Node spec = job["spec"];
  const std::string uid(job["metadata"]["uid"].string());
  const std::string name(job["metadata"]["name"].string());
  if (spec["manualSelector"].boolean() || uid.empty() || !spec["template"].is_object()) return;
  const json::Node pods = spec["template"].object("metadata").object("labels");
  label(pods, "controller-uid", uid);
  label(pods, "job-name", name);
  label(pods, kUidLabel, uid);
  label(pods, kNameLabel, name);
  if (job["metadata"]["labels"].size() == 0) job["metadata"].set("labels", pods);
  json::Tree tree;
  const json::Node generated = tree.make_object();
  for (const std::string_view key :
       {std::string_view("controller-uid"), std::string_view(kUidLabel)})
    generated.set(key, uid);
  for (const std::string_view key : {std::string_view("job-name"), std::string_view(kNameLabel)})
    generated.set(key, name);
  // A selector that asks for other labels is refused as not generated.
  const json::Node selector = spec.object("selector");
  if (LabelSelector::selects(selector, generated))
    selector.object("matchLabels").set(kUidLabel, uid);
}

void prepare(json::Node job, json::Node old) {
  if (old) return;
  job.remove("status");
  job.object("status");
  make_selector(job);
}

// Pods of an Indexed Job are called by its name and their index: the last one has the longest.
void check_hostnames(json::Node job, Errors& errors) {
  const json::Node name = job["metadata"]["name"];
  const int64_t completions = job["spec"]["completions"].integer();
  if (job["spec"]["completionMode"].string() != "Indexed" || completions < 1) return;
  const std::string last = join({name.string(), "-", std::to_string(completions - 1)});
  if (!dns1123_label_problem(last).empty())
    errors.invalid("metadata.name", name,
                   join({"will not able to create pod with invalid DNS label: ", last}));
}

void validate(json::Node job, Errors& errors) {
  const json::Node spec = job["spec"];
  validate_job_spec(spec, "spec", errors);
  check_hostnames(job, errors);
  if (!spec["selector"]) {
    errors.required("spec.selector");
  } else {
    const size_t before = errors.size();
    check_label_selector(spec["selector"], "spec.selector", errors);
    if (errors.size() == before) check_template_labels(spec, errors);
  }
  if (spec["manualSelector"].boolean()) return;
  const std::string_view uid = job["metadata"]["uid"].string();
  if (!uid.empty() && spec["selector"]["matchLabels"][kUidLabel].string() != uid &&
      spec["selector"]["matchLabels"]["controller-uid"].string() != uid)
    errors.invalid("spec.selector", spec["selector"], "`selector` not auto-generated");
}

// A suspended Job of which no Pod is left may change where its Pods run and what they ask for.
bool may_change_template(json::Node old) {
  const json::Node status = old["status"];
  return old["spec"]["suspend"].boolean() && status["active"].integer() == 0 &&
         (!status["startTime"] || is_condition_true(status, "Suspended"));
}

bool same_but_resources(json::Node now, json::Node then) {
  json::Node before = then.first();
  for (const json::Node container : now) {
    if (!same_but(container, before, "resources")) return false;
    before = before.next();
  }
  return !before;
}

void check_template(json::Node job, json::Node old, Errors& errors) {
  const json::Node now = job["spec"]["template"];
  const json::Node then = old["spec"]["template"];
  if (json::equal(now, then)) return;
  constexpr std::string_view kChanging =
      "affinity|nodeSelector|tolerations|schedulingGates|containers|initContainers";
  const bool may =
      may_change_template(old) && same_but(now["spec"], then["spec"], kChanging) &&
      same_but_resources(now["spec"]["containers"], then["spec"]["containers"]) &&
      same_but_resources(now["spec"]["initContainers"], then["spec"]["initContainers"]) &&
      same_but(now["metadata"], then["metadata"], "labels|annotations");
  if (!may) errors.invalid("spec.template", now, "field is immutable");
}

void validate_update(json::Node job, json::Node old, Errors& errors) {
  const json::Node spec = job["spec"];
  const json::Node before = old["spec"];
  const bool elastic = spec["completionMode"].string() == "Indexed" &&
                       json::equal(spec["completions"], spec["parallelism"]);
  if (!elastic)
    check_immutable(spec["completions"], before["completions"], "spec.completions", errors);
  for (std::string_view name : {"selector", "completionMode", "podFailurePolicy",
                                "backoffLimitPerIndex", "managedBy", "successPolicy"}) {
    check_immutable(spec[name], before[name], field("spec", name), errors);
  }
  check_template(job, old, errors);
}

void validate_status(json::Node job, json::Node, Errors& errors) {
  check_counts(job["status"], "active|succeeded|failed|ready|terminating", errors);
  if (is_condition_true(job["status"], "Complete") && is_condition_true(job["status"], "Failed"))
    errors.invalid("status.conditions", job["status"]["conditions"],
                   "Complete=True and Failed=true conditions cannot be both set");
}

}  // namespace

constinit const Kind kJob{.group = "batch",
                          .version = "v1",
                          .name = "Job",
                          .plural = "jobs",
                          .singular = "job",
                          .categories = "all",
                          .message = &kJobMessage,
                          .columns = kColumns,
                          .selectable = kSelectable,
                          .subresources = bit(Subresource::kStatus),
                          .has_status = true,
                          .bumps_generation = true,
                          .fill_defaults = fill_defaults,
                          .prepare = prepare,
                          .validate = validate,
                          .validate_update = validate_update,
                          .validate_status = validate_status,
                          .warn = warn_of_template};

}  // namespace coracle::api
