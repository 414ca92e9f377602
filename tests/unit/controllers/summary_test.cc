// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/summary.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include "base/bytes.h"

namespace coracle::controllers {
namespace {

Parsed summary_of(const api::Kind& kind, std::string_view members) {
  const std::string text = join(
      {R"({"kind":")", kind.name, R"(","apiVersion":")", api::group_version(kind),
       R"(","metadata":{"name":"a","namespace":"d","uid":"u","deletionTimestamp":"x","annotations":{)"
       R"("deployment.kubernetes.io/revision":"3","kubectl.kubernetes.io/big":")",
       std::string(200'000, 'a'), R"("}},)", members, R"(,"status":{"replicas":2}})"});
  return summarize(**api::make_object(kind, text, 7));
}

#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__)
TEST(PlanMemory, CountsWhatTheHeapGivesToSummariesOfAnySize) {
  constexpr size_t kPods = 200;
  for (std::string ports = "{}"; ports.size() < 3000; ports += R"(,{"containerPort":80},{},{})") {
    const std::string spec = join({R"("spec":{"containers":[{"ports":[)", ports, "]}]}"});
    std::vector<Parsed> pods;
    PlanMemory memory(SIZE_MAX);
    const size_t before = mallinfo2().uordblks;
    const api::ObjectRef pod = *api::make_object(
        api::kPod, join({R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a"},)", spec, "}"}),
        1);
    while (pods.size() < kPods)
      memory.hold(summarize(*pod), pods);
    ASSERT_LT(mallinfo2().uordblks - before, memory.used() / 10 * 13) << ports.size();
  }
}
#endif

TEST(Summary, IsSmallWhateverTheTemplateAndAnnotations) {
  const std::string spec =
      join({R"({"containers":[{"name":"c","args":[")", std::string(500'000, 'a'), R"("]}]})"});
  const std::string model = join({R"({"replicas":4,"template":{"spec":)", spec, "}}"});
  const std::pair<const api::Kind*, std::string> objects[] = {
      {&api::kPod, R"("spec":)" + spec},
      {&api::kReplicaSet, R"("spec":)" + model},
      {&api::kJob, R"("spec":)" + model},
      {&api::kControllerRevision, R"("revision":5,"data":)" + model}};
  for (const auto& [kind, members] : objects) {
    const Parsed summary = summary_of(*kind, members);
    EXPECT_LT(summary.tree->bytes() + summary.ref->bytes(), 2048u) << kind->name;
    EXPECT_EQ(json::write(summary.node["metadata"]["annotations"]),
              R"({"deployment.kubernetes.io/revision":"3"})");
    EXPECT_EQ(summary.node["status"]["replicas"].integer(), 2);
    EXPECT_TRUE(is_reference(*summary.ref));
    EXPECT_TRUE(summary.ref->deleting());
    EXPECT_EQ(summary.ref->uid(), "u");
    EXPECT_EQ(summary.ref->version(), 7u);
  }
}

}  // namespace
}  // namespace coracle::controllers
