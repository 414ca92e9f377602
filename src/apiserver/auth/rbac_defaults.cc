// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/rbac_defaults.h"

#include <algorithm>

#include "apiserver/auth/rbac.h"
#include "base/bytes.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

// Comma-separated sets; "-" is the core group. Rows of one role follow each other. A name with a
// slash is NAMESPACE/NAME of a Role. Rules for groups that are not served are here too: nobody may
// grant what they do not hold, so a namespace's admin needs them to install a chart that has them.
struct Row {
  const char* role;
  const char* verbs = "";
  const char* groups = "";
  const char* resources = "";
  const char* names = "";
  const char* urls = "";
};

constexpr const char* kRead = "get,list,watch";
constexpr const char* kWrite = "create,delete,deletecollection,patch,update";
constexpr const char* kAll = "create,delete,deletecollection,get,list,patch,update,watch";
constexpr const char* kToAdmin = "system:aggregate-to-admin";
constexpr const char* kToEdit = "system:aggregate-to-edit";
constexpr const char* kToView = "system:aggregate-to-view";
constexpr const char* kManager = "system:kube-controller-manager";
constexpr const char* kScheduler = "system:kube-scheduler";
constexpr const char* kNode = "system:node";
constexpr const char* kManagerLock = "kube-system/system::leader-locking-kube-controller-manager";
constexpr const char* kSchedulerLock = "kube-system/system::leader-locking-kube-scheduler";
constexpr const char* kAuthenticationReader =
    "kube-system/extension-apiserver-authentication-reader";

constexpr Row kRows[] = {
    {"cluster-admin", "*", "*", "*"},
    {"cluster-admin", "*", "", "", "", "*"},
    {"admin"},
    {"edit"},
    {"view"},
    {kToAdmin, "create", "authorization.k8s.io", "localsubjectaccessreviews"},
    {kToAdmin, kAll, "rbac.authorization.k8s.io", "rolebindings,roles"},
    {kToEdit, kRead, "-",
     "pods/attach,pods/exec,pods/portforward,pods/proxy,secrets,services/proxy"},
    {kToEdit, "impersonate", "-", "serviceaccounts"},
    {kToEdit, kWrite, "-", "pods,pods/attach,pods/exec,pods/portforward,pods/proxy"},
    {kToEdit, "create", "-", "pods/eviction"},
    {kToEdit, kWrite, "-",
     "configmaps,events,persistentvolumeclaims,replicationcontrollers,"
     "replicationcontrollers/scale,secrets,serviceaccounts,services,services/proxy"},
    {kToEdit, "create", "-", "serviceaccounts/token"},
    {kToEdit, kWrite, "apps",
     "daemonsets,deployments,deployments/rollback,deployments/scale,replicasets,"
     "replicasets/scale,statefulsets,statefulsets/scale"},
    {kToEdit, kWrite, "autoscaling", "horizontalpodautoscalers"},
    {kToEdit, kWrite, "batch", "cronjobs,jobs"},
    {kToEdit, kWrite, "policy", "poddisruptionbudgets"},
    {kToEdit, kWrite, "networking.k8s.io", "ingresses,networkpolicies"},
    {kToEdit, kAll, "coordination.k8s.io", "leases"},
    {kToEdit, kWrite, "extensions",
     "daemonsets,deployments,deployments/rollback,deployments/scale,ingresses,networkpolicies,"
     "replicasets,replicasets/scale,replicationcontrollers/scale"},
    {kToEdit, kWrite, "resource.k8s.io", "resourceclaims,resourceclaimtemplates"},
    {kToView, kRead, "-",
     "configmaps,endpoints,persistentvolumeclaims,persistentvolumeclaims/status,pods,"
     "replicationcontrollers,replicationcontrollers/scale,serviceaccounts,services,"
     "services/status"},
    {kToView, kRead, "-",
     "bindings,events,limitranges,namespaces/status,pods/log,pods/status,"
     "replicationcontrollers/status,resourcequotas,resourcequotas/status"},
    {kToView, kRead, "-", "namespaces"},
    {kToView, kRead, "discovery.k8s.io", "endpointslices"},
    {kToView, kRead, "apps",
     "controllerrevisions,daemonsets,daemonsets/status,deployments,deployments/scale,"
     "deployments/status,replicasets,replicasets/scale,replicasets/status,statefulsets,"
     "statefulsets/scale,statefulsets/status"},
    {kToView, kRead, "autoscaling", "horizontalpodautoscalers,horizontalpodautoscalers/status"},
    {kToView, kRead, "metrics.k8s.io", "nodes,pods"},
    {kToView, kRead, "batch", "cronjobs,cronjobs/status,jobs,jobs/status"},
    {kToView, kRead, "policy", "poddisruptionbudgets,poddisruptionbudgets/status"},
    {kToView, kRead, "networking.k8s.io", "ingresses,ingresses/status,networkpolicies"},
    {kToView, kRead, "extensions",
     "daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,ingresses,"
     "ingresses/status,networkpolicies,replicasets,replicasets/scale,replicasets/status,"
     "replicationcontrollers/scale"},
    {kToView, kRead, "resource.k8s.io",
     "resourceclaims,resourceclaims/status,resourceclaimtemplates"},
    {"system:auth-delegator", "create", "authentication.k8s.io", "tokenreviews"},
    {"system:auth-delegator", "create", "authorization.k8s.io", "subjectaccessreviews"},
    {"system:basic-user", "create", "authorization.k8s.io",
     "selfsubjectaccessreviews,selfsubjectrulesreviews"},
    {"system:basic-user", "create", "authentication.k8s.io", "selfsubjectreviews"},
    {"system:certificates.k8s.io:certificatesigningrequests:nodeclient", "create",
     "certificates.k8s.io", "certificatesigningrequests/nodeclient"},
    {"system:certificates.k8s.io:certificatesigningrequests:selfnodeclient", "create",
     "certificates.k8s.io", "certificatesigningrequests/selfnodeclient"},
    {"system:certificates.k8s.io:kube-apiserver-client-approver", "approve", "certificates.k8s.io",
     "signers", "kubernetes.io/kube-apiserver-client"},
    {"system:certificates.k8s.io:kube-apiserver-client-kubelet-approver", "approve",
     "certificates.k8s.io", "signers", "kubernetes.io/kube-apiserver-client-kubelet"},
    {"system:certificates.k8s.io:kubelet-serving-approver", "approve", "certificates.k8s.io",
     "signers", "kubernetes.io/kubelet-serving"},
    {"system:certificates.k8s.io:legacy-unknown-approver", "approve", "certificates.k8s.io",
     "signers", "kubernetes.io/legacy-unknown"},
    {"system:discovery", "get", "", "", "",
     "/api,/api/*,/apis,/apis/*,/healthz,/livez,/openapi,/openapi/*,/readyz,/version,/version/"},
    {"system:heapster", kRead, "-", "events,namespaces,nodes,pods"},
    {"system:heapster", kRead, "extensions", "deployments"},
    {"system:kube-aggregator", kRead, "-", "endpoints,services"},
    {kManager, "create,patch,update", "-,events.k8s.io", "events"},
    {kManager, "create", "coordination.k8s.io", "leases"},
    {kManager, "get,update", "coordination.k8s.io", "leases", "kube-controller-manager"},
    {kManager, "create", "-", "secrets,serviceaccounts"},
    {kManager, "delete", "-", "secrets"},
    {kManager, "get", "-", "configmaps,namespaces,secrets,serviceaccounts"},
    {kManager, "update", "-", "secrets,serviceaccounts"},
    {kManager, "create", "authentication.k8s.io", "tokenreviews"},
    {kManager, "create", "authorization.k8s.io", "subjectaccessreviews"},
    {kManager, "list,watch", "*", "*"},
    {kManager, "create", "-", "serviceaccounts/token"},
    {"system:kube-dns", "list,watch", "-", "endpoints,services"},
    {kScheduler, "create,patch,update", "-,events.k8s.io", "events"},
    {kScheduler, "create", "coordination.k8s.io", "leases"},
    {kScheduler, "get,list,update,watch", "coordination.k8s.io", "leases", "kube-scheduler"},
    {kScheduler, kRead, "-",
     "namespaces,nodes,persistentvolumeclaims,persistentvolumes,replicationcontrollers,services"},
    {kScheduler, "delete,get,list,watch", "-", "pods"},
    {kScheduler, "create", "-", "bindings,pods/binding"},
    {kScheduler, "patch,update", "-", "pods/status"},
    {kScheduler, kRead, "apps", "replicasets,statefulsets"},
    {kScheduler, kRead, "policy", "poddisruptionbudgets"},
    {kScheduler, kRead, "storage.k8s.io",
     "csidrivers,csinodes,csistoragecapacities,volumeattachments"},
    {kScheduler, "update", "-", "pods/finalizers"},
    {kScheduler, "create", "authentication.k8s.io", "tokenreviews"},
    {kScheduler, "create", "authorization.k8s.io", "subjectaccessreviews"},
    {kScheduler, kAll, "coordination.k8s.io", "leasecandidates"},
    {kScheduler, kRead, "extensions", "replicasets"},
    {kScheduler, kRead, "resource.k8s.io", "deviceclasses,resourceslices"},
    {kScheduler, "get,list,patch,update,watch", "resource.k8s.io",
     "resourceclaims,resourceclaims/status"},
    {"system:kubelet-api-admin", "get,list,proxy,watch", "-", "nodes"},
    {"system:kubelet-api-admin", "*", "-",
     "nodes/configz,nodes/healthz,nodes/log,nodes/metrics,nodes/pods,nodes/proxy,nodes/stats"},
    {"system:monitoring", "get", "-", "nodes/metrics"},
    {"system:monitoring", "get", "", "", "",
     "/healthz,/healthz/*,/livez,/livez/*,/metrics,/metrics/slis,/readyz,/readyz/*"},
    {kNode, "create", "authentication.k8s.io", "tokenreviews"},
    {kNode, "create", "authorization.k8s.io", "localsubjectaccessreviews,subjectaccessreviews"},
    {kNode, kRead, "-", "services"},
    {kNode, "create,get,list,watch", "-", "nodes"},
    {kNode, "patch,update", "-", "nodes/status"},
    {kNode, "patch,update", "-", "nodes"},
    {kNode, "create,patch,update", "-,events.k8s.io", "events"},
    {kNode, kRead, "-", "pods"},
    {kNode, "create,delete", "-", "pods"},
    {kNode, "patch,update", "-", "pods/status"},
    {kNode, "create", "-", "pods/eviction"},
    {kNode, kRead, "-", "configmaps,secrets"},
    {kNode, "get", "-", "persistentvolumeclaims,persistentvolumes"},
    {kNode, "get", "-", "endpoints"},
    {kNode, "create,get,list,watch", "certificates.k8s.io", "certificatesigningrequests"},
    {kNode, "create,delete,get,patch,update", "coordination.k8s.io", "leases"},
    {kNode, "get", "storage.k8s.io", "volumeattachments"},
    {kNode, "create", "-", "serviceaccounts/token"},
    {kNode, "get", "-", "serviceaccounts"},
    {kNode, "get,patch,update", "-", "persistentvolumeclaims/status"},
    {kNode, kRead, "storage.k8s.io", "csidrivers"},
    {kNode, "create,delete,get,patch,update", "storage.k8s.io", "csinodes"},
    {kNode, kRead, "node.k8s.io", "runtimeclasses"},
    {kNode, "get", "resource.k8s.io", "resourceclaims"},
    {kNode, "deletecollection", "resource.k8s.io", "resourceslices"},
    {"system:node-bootstrapper", "create,get,list,watch", "certificates.k8s.io",
     "certificatesigningrequests"},
    {"system:node-problem-detector", "get", "-", "nodes"},
    {"system:node-problem-detector", "patch", "-", "nodes/status"},
    {"system:node-problem-detector", "create,patch,update", "-,events.k8s.io", "events"},
    {"system:node-proxier", "list,watch", "-", "endpoints,services"},
    {"system:node-proxier", kRead, "-", "nodes"},
    {"system:node-proxier", "create,patch,update", "-,events.k8s.io", "events"},
    {"system:node-proxier", "list,watch", "discovery.k8s.io", "endpointslices"},
    {"system:node-proxier", "list,watch", "networking.k8s.io", "servicecidrs"},
    {"system:persistent-volume-provisioner", "create,delete,get,list,watch", "-",
     "persistentvolumes"},
    {"system:persistent-volume-provisioner", "get,list,update,watch", "-",
     "persistentvolumeclaims"},
    {"system:persistent-volume-provisioner", kRead, "storage.k8s.io", "storageclasses"},
    {"system:persistent-volume-provisioner", "watch", "-", "events"},
    {"system:persistent-volume-provisioner", "create,patch,update", "-,events.k8s.io", "events"},
    {"system:public-info-viewer", "get", "", "", "", "/healthz,/livez,/readyz,/version,/version/"},
    {"system:service-account-issuer-discovery", "get", "", "", "",
     "/.well-known/openid-configuration,/.well-known/openid-configuration/,/openid/v1/jwks,"
     "/openid/v1/jwks/"},
    {"system:volume-scheduler", "get,list,patch,update,watch", "-", "persistentvolumes"},
    {"system:volume-scheduler", kRead, "storage.k8s.io", "storageclasses"},
    {"system:volume-scheduler", "get,list,patch,update,watch", "-", "persistentvolumeclaims"},
    {kAuthenticationReader, kRead, "-", "configmaps", "extension-apiserver-authentication"},
    {kManagerLock, "watch", "-", "configmaps"},
    {kManagerLock, "get,update", "-", "configmaps", "kube-controller-manager"},
    {kManagerLock, "create,get,list,update,watch", "coordination.k8s.io", "leasecandidates,leases"},
    {kSchedulerLock, "watch", "-", "configmaps"},
    {kSchedulerLock, "get,update", "-", "configmaps", "kube-scheduler"},
    {kSchedulerLock, "create,get,list,update,watch", "coordination.k8s.io",
     "leasecandidates,leases"},
};

// Which label makes a role part of which other.
struct Aggregated {
  std::string_view role;
  std::string_view into;     // the label that it carries
  std::string_view gathers;  // the label of the roles that it gathers
};
// In the order of their names.
constexpr Aggregated kAggregated[] = {
    {"admin", "", "aggregate-to-admin"},  {"edit", "aggregate-to-admin", "aggregate-to-edit"},
    {kToAdmin, "aggregate-to-admin", ""}, {kToEdit, "aggregate-to-edit", ""},
    {kToView, "aggregate-to-view", ""},   {"view", "aggregate-to-edit", "aggregate-to-view"},
};

struct Given {
  std::string_view role;
  std::string_view kind;
  std::string_view subjects;
  std::string_view accounts = {};  // further subjects: ServiceAccounts of kube-system
  std::string_view name = {};      // if it is not that of the role
};
constexpr Given kGiven[] = {
    {"cluster-admin", "Group", "system:masters"},
    {"system:basic-user", "Group", "system:authenticated"},
    {"system:discovery", "Group", "system:authenticated"},
    {kManager, "User", kManager},
    {"system:kube-dns", "", "", "kube-dns"},
    {kScheduler, "User", kScheduler},
    {"system:monitoring", "Group", "system:monitoring"},
    {kNode, "", ""},
    {"system:node-proxier", "User", "system:kube-proxy"},
    {"system:public-info-viewer", "Group", "system:authenticated,system:unauthenticated"},
    {"system:service-account-issuer-discovery", "Group", "system:serviceaccounts"},
    {"system:volume-scheduler", "User", kScheduler},
    {kAuthenticationReader, "User", "system:kube-controller-manager,system:kube-scheduler", "",
     "system::extension-apiserver-authentication-reader"},
    {kManagerLock, "User", kManager, "kube-controller-manager,leader-election-controller"},
    {kSchedulerLock, "User", kScheduler, "kube-scheduler"},
};

constexpr std::string_view kGroup = "rbac.authorization.k8s.io";

constexpr std::string_view kAutoUpdate = "rbac.authorization.kubernetes.io/autoupdate";

std::string_view namespace_of(std::string_view role) {
  const size_t slash = role.find('/');
  return role.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::string_view name_of(std::string_view role) {
  return role.substr(role.find('/') + 1);
}

const Aggregated* aggregation(std::string_view role) {
  for (const Aggregated& each : kAggregated) {
    if (each.role == role) return &each;
  }
  return nullptr;
}

void write_set(json::Writer& out, std::string_view name, std::string_view set) {
  if (set.empty()) return;
  out.key(name);
  out.begin_array();
  for (std::string_view word : split(set, ','))
    out.value(word == "-" ? std::string_view() : word);
  out.end_array();
}

void write_head(json::Writer& out, std::string_view kind, std::string_view name) {
  out.member("kind", kind);
  out.member("apiVersion", "rbac.authorization.k8s.io/v1");
  out.key("metadata");
  out.begin_object();
  out.member("name", name);
  out.key("annotations");
  out.begin_object();
  out.member(kAutoUpdate, "true");
  out.end_object();
  out.key("labels");
  out.begin_object();
  out.member("kubernetes.io/bootstrapping", "rbac-defaults");
  const Aggregated* part = aggregation(name);
  const bool labelled = kind == "ClusterRole" && part != nullptr && !part->into.empty();
  if (labelled) out.member(join({"rbac.authorization.k8s.io/", part->into}), "true");
  out.end_object();
  out.end_object();
}

void write_rule(json::Writer& out, const Row& row) {
  out.begin_object();
  write_set(out, "apiGroups", row.groups);
  write_set(out, "resources", row.resources);
  write_set(out, "resourceNames", row.names);
  write_set(out, "nonResourceURLs", row.urls);
  write_set(out, "verbs", row.verbs);
  out.end_object();
}

void write_aggregation(json::Writer& out, std::string_view label) {
  out.key("aggregationRule");
  out.begin_object();
  out.key("clusterRoleSelectors");
  out.begin_array();
  out.begin_object();
  out.key("matchLabels");
  out.begin_object();
  out.member(join({"rbac.authorization.k8s.io/", label}), "true");
  out.end_object();
  out.end_object();
  out.end_array();
  out.end_object();
}

// An aggregated role begins with the rules that the controller would give it, in the same order.
// That spares a new cluster six rewrites of its largest objects.
void write_rules(json::Writer& out, std::string_view role) {
  for (const Row& row : kRows) {
    if (row.role == role && *row.verbs != '\0') write_rule(out, row);
  }
  const Aggregated* whole = aggregation(role);
  if (whole == nullptr || whole->gathers.empty()) return;
  for (const auto& [name, label, gathers] : kAggregated) {
    if (label == whole->gathers) write_rules(out, name);
  }
}

DefaultObject role_object(std::string_view name) {
  const api::Kind& kind = namespace_of(name).empty() ? api::kClusterRole : api::kRole;
  std::string text;
  json::Writer out(text);
  out.begin_object();
  write_head(out, kind.name, name_of(name));
  const Aggregated* part = aggregation(name);
  if (part != nullptr && !part->gathers.empty()) write_aggregation(out, part->gathers);
  out.key("rules");
  out.begin_array();
  write_rules(out, name);
  out.end_array();
  out.end_object();
  return {&kind, std::string(namespace_of(name)), std::string(name_of(name)), std::move(text)};
}

void write_subject(json::Writer& out, std::string_view kind, std::string_view name) {
  out.begin_object();
  out.member("kind", kind);
  out.member("name", name);
  if (kind == "ServiceAccount") {
    out.member("namespace", "kube-system");
  } else {
    out.member("apiGroup", kGroup);
  }
  out.end_object();
}

void write_subjects(json::Writer& out, std::string_view kind, std::string_view names) {
  if (names.empty()) return;
  for (const std::string_view name : split(names, ','))
    write_subject(out, kind, name);
}

DefaultObject binding_object(const Given& given) {
  const std::string_view ns = namespace_of(given.role);
  const std::string_view name = given.name.empty() ? name_of(given.role) : given.name;
  const api::Kind& kind = ns.empty() ? api::kClusterRoleBinding : api::kRoleBinding;
  std::string text;
  json::Writer out(text);
  out.begin_object();
  write_head(out, kind.name, name);
  out.key("roleRef");
  out.begin_object();
  out.member("apiGroup", kGroup);
  out.member("kind", ns.empty() ? "ClusterRole" : "Role");
  out.member("name", name_of(given.role));
  out.end_object();
  if (!given.subjects.empty() || !given.accounts.empty()) {
    out.key("subjects");
    out.begin_array();
    write_subjects(out, given.kind, given.subjects);
    write_subjects(out, "ServiceAccount", given.accounts);
    out.end_array();
  }
  out.end_object();
  return {&kind, std::string(ns), std::string(name), std::move(text)};
}

bool has_item(json::Node list, json::Node item) {
  for (const json::Node each : list) {
    if (json::equal(each, item)) return true;
  }
  return false;
}

// Each says whether it added anything.
bool add_missing_items(json::Node object, json::Node list) {
  bool added = false;
  for (const json::Node item : list) {
    if (has_item(object[list.key()], item)) continue;
    object.array(list.key()).append(item);
    added = true;
  }
  return added;
}

bool add_missing_entries(json::Node object, json::Node map) {
  bool added = false;
  for (const json::Node entry : map) {
    if (object[map.key()][entry.key()]) continue;
    object.object(map.key()).set(entry.key(), entry);
    added = true;
  }
  return added;
}

bool add_missing_rules(json::Node role, json::Node wanted) {
  const Rules held = rules_of(role);
  const Rules rules = rules_of(wanted);
  bool added = false;
  size_t at = 0;
  for (const json::Node rule : wanted["rules"]) {
    const PolicyRule& parsed = rules[at++];
    std::string missing;
    if (has_item(role["rules"], rule) || covers(held, {parsed}, missing)) continue;
    role.array("rules").append(rule);
    added = true;
  }
  return added;
}

}  // namespace

std::vector<DefaultObject> rbac_defaults() {
  std::vector<DefaultObject> all;
  std::string_view last;
  for (const Row& row : kRows) {
    if (row.role != last) all.push_back(role_object(row.role));
    last = row.role;
  }
  for (const Given& given : kGiven)
    all.push_back(binding_object(given));
  return all;
}

std::string reconcile_rbac(const api::Object& stored, std::string_view default_body) {
  json::Tree stored_tree;
  json::Tree default_tree;
  const json::Node object = stored.parse(stored_tree);
  const json::Node metadata = object["metadata"];
  const json::Node wanted = default_tree.parse(default_body).value();
  if (metadata["annotations"][kAutoUpdate].string() == "false" || stored.deleting()) return {};
  // The subjects were never meant to have another role.
  if (wanted["roleRef"] && !json::equal(object["roleRef"], wanted["roleRef"])) return {};
  bool added = add_missing_entries(metadata, wanted["metadata"]["labels"]);
  added |= add_missing_entries(metadata, wanted["metadata"]["annotations"]);
  if (!wanted["aggregationRule"]) added |= add_missing_rules(object, wanted);
  added |= add_missing_items(object, wanted["subjects"]);
  if (const json::Node aggregation = wanted["aggregationRule"]; aggregation)
    added |=
        add_missing_items(object.object("aggregationRule"), aggregation["clusterRoleSelectors"]);
  return added ? json::write(object) : std::string();
}

}  // namespace coracle::apiserver
