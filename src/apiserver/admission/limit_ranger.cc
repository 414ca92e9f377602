// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/limit_ranger.h"

#include <algorithm>

#include "api/guards.h"
#include "api/pod/claims.h"
#include "api/pod/list_limits.h"
#include "api/quantity.h"
#include "api/quota.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/consulted_objects.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

using Problems = std::vector<std::string>;

constexpr size_t kProblemsMax = 64;  // They multiply with the containers.

void add(Problems& problems, std::string problem) {
  if (problems.size() < kProblemsMax) problems.push_back(std::move(problem));
}

Result<> require_readable_ranges(Parts& parts, const Request& request) {
  const Result<> read =
      api::for_each_guard(parts.store, api::kLimitRange, request.ns, [](const api::ObjectRef&) {});
  return read ? Result<>() : forbidden(request, read.error().message);
}

template <class F>
Result<> each_limit(Parts& parts, const Request& request, std::string_view type, F&& f) {
  return for_each_consulted(parts, request, api::kLimitRange, "limits", [&](json::Node range) {
    for (const json::Node limit : range["spec"]["limits"]) {
      if (limit["type"].string() == type) f(limit);
    }
  });
}

void fill(json::Node container, std::string_view kind, json::Node defaults, size_t& count) {
  for (const json::Node amount : defaults) {
    const json::Node given = container.object("resources").object(kind);
    if (!given[amount.key()] && ++count <= api::kResourcesPerPodMax)
      given.set(amount.key(), amount);
  }
}

// A limit without a request stands for both, as core/v1 defaults have it.
void align(json::Node container) {
  const json::Node resources = container["resources"];
  for (const json::Node limit : resources["limits"]) {
    if (!resources["requests"][limit.key()]) resources.object("requests").set(limit.key(), limit);
  }
}

std::string text_of(json::Node amount) {
  return amount.is_string() ? std::string(amount.string()) : json::write(amount);
}

bool comparable(std::string_view a, std::string_view b) {
  return api::canonical_quantity(a) && api::canonical_quantity(b);
}

void check_least(json::Node least, json::Node given, std::string_view type, Problems& problems) {
  for (const json::Node bound : least) {
    const std::string_view name = bound.key();
    const std::string wanted = text_of(bound);
    const std::string has = given[name] ? text_of(given[name]) : std::string();
    const std::string begin = join({"minimum ", name, " usage per ", type, " is ", wanted});
    if (has.empty()) {
      add(problems, begin + ".  No request is specified");
    } else if (comparable(has, wanted) && api::compare_quantities(has, wanted) < 0) {
      add(problems, join({begin, ", but request is ", has}));
    }
  }
}

void check_most(json::Node most,
                json::Node given,
                std::string_view type,
                std::string_view what,
                Problems& problems) {
  for (const json::Node bound : most) {
    const std::string_view name = bound.key();
    const std::string wanted = text_of(bound);
    const std::string has = given[name] ? text_of(given[name]) : std::string();
    const std::string begin = join({"maximum ", name, " usage per ", type, " is ", wanted});
    if (has.empty()) {
      add(problems, join({begin, ".  No ", what, " is specified"}));
    } else if (comparable(has, wanted) && api::compare_quantities(has, wanted) > 0) {
      add(problems, join({begin, ", but ", what, " is ", has}));
    }
  }
}

void check_ratio(json::Node ratios,
                 json::Node resources,
                 std::string_view type,
                 Problems& problems) {
  for (const json::Node bound : ratios) {
    const std::string_view name = bound.key();
    const auto amount = [&](std::string_view kind) {
      return resources[kind][name] ? text_of(resources[kind][name]) : "0";
    };
    const auto request = api::quantity_millis(amount("requests"));
    const auto limit = api::quantity_millis(amount("limits"));
    const auto most = api::quantity_millis(text_of(bound));
    if (!request || !limit || !most) continue;
    const std::string begin =
        join({name, " max limit to request ratio per ", type, " is ", text_of(bound)});
    if (*request == 0 || *limit == 0) {
      const std::string_view what = *request == 0 ? "request" : "limit";
      add(problems, join({begin, ", but no ", what, " is specified or ", what, " is 0"}));
      continue;
    }
    const double ratio = static_cast<double>(*limit) / static_cast<double>(*request);
    if (ratio * 1000 > static_cast<double>(*most))
      add(problems, join({begin, ", but provided ratio is ", std::to_string(ratio)}));
  }
}

// What all containers of a Pod ask for together, as millis of each resource of `names`.
json::Node total(json::Node spec, std::string_view kind, json::Node names, json::Tree& tree) {
  const json::Node sums = tree.detached_object();
  for (const json::Node name : names) {
    bool any = false;
    int64_t sum = 0;
    int64_t peak = 0;  // while an init container runs beside the sidecars before it
    for (const std::string_view list : {"initContainers", "containers"}) {
      for (const json::Node container : spec[list]) {
        const json::Node amount = container["resources"][kind][name.key()];
        if (!amount) continue;
        any = true;
        const int64_t with =
            api::capped_sum(sum, api::quantity_millis(text_of(amount)).value_or(0));
        peak = std::max(peak, with);
        if (list == "containers" || container["restartPolicy"].string() == "Always") sum = with;
      }
    }
    if (any) sums.set(name.key(), api::quota_quantity(name.key(), peak));
    if (const json::Node of_pod = spec["resources"][kind][name.key()]) sums.set(name.key(), of_pod);
  }
  return sums;
}

Result<> outcome(const Request& request, const Problems& problems) {
  if (problems.empty()) return {};
  if (problems.size() == 1) return forbidden(request, problems.front());
  std::string all;
  for (const std::string& problem : problems)
    all += join({all.empty() ? "[" : ", ", problem});
  return forbidden(request, all + "]");
}

}  // namespace

Result<> admit_limits(Parts& parts, Request& request) {
  const json::Node spec = request.object["spec"];
  const bool resizes = request.subresource == api::Subresource::kResize;
  if (!(request.creating() || resizes) || !spec.is_object()) return {};
  TRY(require_readable_ranges(parts, request));
  Problems problems;
  const auto each_container = [&](auto visit) {
    return each_limit(parts, request, "Container", [&](json::Node limit) {
      for (std::string_view list : {"initContainers", "containers"}) {
        for (const json::Node container : spec[list]) {
          if (container.is_object()) visit(limit, container);
        }
      }
    });
  };
  // The defaults of one LimitRange may satisfy the bounds of another.
  if (!resizes) {
    size_t count = 0;
    TRY(each_container([&count](json::Node limit, json::Node container) {
      align(container);
      fill(container, "limits", limit["default"], count);
      fill(container, "requests", limit["defaultRequest"], count);
    }));
    if (count > api::kResourcesPerPodMax)
      return forbidden(request,
                       join({"its LimitRanges add more requests and limits than the limit of ",
                             std::to_string(api::kResourcesPerPodMax)}));
  }
  TRY(each_container([&](json::Node limit, json::Node container) {
    const json::Node resources = container["resources"];
    check_least(limit["min"], resources["requests"], "Container", problems);
    check_most(limit["max"], resources["limits"], "Container", "limit", problems);
    check_ratio(limit["maxLimitRequestRatio"], resources, "Container", problems);
  }));
  TRY(each_limit(parts, request, "Pod", [&](json::Node limit) {
    json::Tree tree;
    check_least(limit["min"], total(spec, "requests", limit["min"], tree), "Pod", problems);
    check_most(limit["max"], total(spec, "limits", limit["max"], tree), "Pod", "limit", problems);
    const json::Node ratios = limit["maxLimitRequestRatio"];
    const json::Node resources = tree.detached_object();
    for (const char* kind : {"requests", "limits"})
      resources.set(kind, total(spec, kind, ratios, tree));
    check_ratio(ratios, resources, "Pod", problems);
  }));
  return outcome(request, problems);
}

Result<> admit_claim_limits(Parts& parts, Request& request) {
  if (request.old["metadata"]["deletionTimestamp"]) return {};
  const json::Node requests = request.object["spec"]["resources"]["requests"];
  Problems problems;
  Result<> read = each_limit(parts, request, "PersistentVolumeClaim", [&](json::Node limit) {
    check_least(limit["min"], requests, "PersistentVolumeClaim", problems);
    check_most(limit["max"], requests, "PersistentVolumeClaim", "request", problems);
  });
  if (!json::equal(requests, request.old["spec"]["resources"]["requests"])) {
    TRY(require_readable_ranges(parts, request));
    if (!read) return read;
  }
  return outcome(request, problems);
}

Result<> admit_storage_class(Parts& parts, Request& request) {
  const json::Node spec = request.object["spec"];
  if (!spec.is_object() || !api::leaves_class_open(request.object)) return {};
  const std::string chosen = api::default_class(parts.store);
  if (!chosen.empty()) spec.set("storageClassName", std::string_view(chosen));
  return {};
}

// Nobody else would tell that the volume does not grow.
Result<> admit_claim_growth(Parts& parts, Request& request) {
  const auto size = [](json::Node claim) {
    return api::quantity_millis(claim["spec"]["resources"]["requests"]["storage"].string());
  };
  if (size(request.object) <= size(request.old)) return {};
  const api::ObjectRef found =
      parts.store.get(api::kStorageClass, {}, api::storage_class_of(request.object));
  ConsultedObject consulted;
  if (found && TRY(consulted.parse(parts, request, *found))["allowVolumeExpansion"].boolean())
    return {};
  return forbidden(request,
                   "only dynamically provisioned pvc can be resized and the storageclass that "
                   "provisions the pvc must support resize");
}

}  // namespace coracle::apiserver
