// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/request_memory.h"

#include <gtest/gtest.h>

#include "base/search.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kTemplates = "/api/v1/namespaces/default/podtemplates";

// A server with 64 MiB.
class RequestMemoryTest : public testing::Test {
 protected:
  RequestMemoryTest() { bench_.budget.request_bytes_max = budget::request_bytes_max(64 << 20); }

  // It has two values for each variable.
  static std::string with_variables(size_t count) {
    std::string list;
    for (size_t at = 0; at < count; ++at)
      list += join({at == 0 ? "" : ",", R"({"name":")", std::to_string(at), "\"}"});
    return join({R"({"apiVersion":"v1","kind":"PodTemplate","metadata":{"name":"a"},)"
                 R"("template":{"spec":{"containers":[{"name":"c","image":"i","env":[)",
                 list, "]}]}}}"});
  }
  std::unique_ptr<Answer> apply(const std::string& body) {
    return bench_.call({.method = "PATCH",
                        .path = join({kTemplates, "/a?fieldManager=test"}),
                        .body = body,
                        .type = "application/apply-patch+yaml"});
  }

  // The rest of the daemon takes this many MiB.
  void set_used_memory(uint64_t mib) {
    static uint64_t used_bytes;
    used_bytes = mib << 20;
    bench_.budget.process_bytes_max = 64 << 20;
    bench_.budget.process_fits_in = [](uint64_t bytes) { return used_bytes <= bytes; };
  }
  // Each operation, in CEL, becomes a mutation of new PodTemplates.
  void add_mutating_policy(const std::string& name, const std::vector<std::string>& operations) {
    const std::string root = "/apis/admissionregistration.k8s.io/v1/";
    const std::string head = join({R"({"metadata":{"name":")", name, R"("},"spec":{)"});
    std::string list;
    for (const std::string& operation : operations)
      list +=
          join({list.empty() ? "" : ",", R"({"patchType":"JSONPatch","jsonPatch":{"expression":"[)",
                operation, R"(]"}})"});
    const auto created = bench_.create(root + "mutatingadmissionpolicies", join({head, R"(
      "failurePolicy":"Ignore","reinvocationPolicy":"Never","matchConstraints":{"resourceRules":[{
      "apiGroups":[""],"apiVersions":["*"],"operations":["CREATE"],"resources":["podtemplates"]}]},
      "mutations":[)",
                                                                                 list, "]}}"}));
    ASSERT_EQ(created->status, 201) << created->message();
    bench_.create(root + "mutatingadmissionpolicybindings",
                  join({head, R"("policyName":")", name, "\"}}"}));
    bench_.settle();
  }

  Bench bench_;
};

TEST_F(RequestMemoryTest, AnApplyOfAHundredThousandValuesFits) {
  EXPECT_EQ(apply(with_variables(50'000))->status, 201);
  EXPECT_EQ(apply(with_variables(50'001))->status, 200);
}

TEST_F(RequestMemoryTest, OneThatWouldExceedTheMemoryIsRefusedAndTheObjectStaysRemovable) {
  const std::string largest = with_variables(115'000);
  ASSERT_EQ(bench_.create(kTemplates, largest)->status, 201);
  const auto refused = apply(largest);
  EXPECT_EQ(refused->status, 413);
  EXPECT_NE(refused->message().find("the limit for one request is 40 MiB"), std::string_view::npos)
      << refused->message();
  const std::string path = join({kTemplates, "/a"});
  EXPECT_EQ(bench_.merge(path, R"({"metadata":{"finalizers":["example.com/a"]}})")->status, 200);

  bench_.budget.request_bytes_max = budget::request_bytes_max(128 << 20);
  EXPECT_EQ(apply(largest)->status, 200);

  bench_.budget.request_bytes_max = budget::request_bytes_max(16 << 20);
  EXPECT_EQ(bench_.remove(path)->status, 200);
  EXPECT_EQ(bench_.merge(path, R"({"metadata":{"finalizers":null}})")->status, 200);
  EXPECT_EQ(bench_.get(path)->status, 404);
}

std::string empty_items(size_t count) {
  std::string items = "[{}";
  while (--count > 0)
    items += ",{}";
  return items + "]";
}

TEST_F(RequestMemoryTest, AnObjectThatItsDefaultsMakeTooLargeIsRefusedBeforeValidation) {
  const std::string services = "/api/v1/namespaces/default/services";
  const auto with_ports = [](std::string_view ports) {
    return join({R"({"metadata":{"name":"a","finalizers":["example.com/a"]},"spec":{"ports":)",
                 ports, "}}"});
  };
  const std::string large = with_ports(empty_items(200'000));
  const auto refused = bench_.create(services, large);
  EXPECT_EQ(refused->status, 413);
  EXPECT_TRUE(refused->message().ends_with("258048 values, defaults included"));

  ASSERT_EQ(bench_.create(services, with_ports(R"([{"port":80}])"))->status, 201);
  ASSERT_EQ(bench_.remove(services + "/a")->status, 200);
  EXPECT_EQ(bench_.merge(services + "/a", large)->status, 413);
}

TEST_F(RequestMemoryTest, TheDefaultsOfAPatchCountAsMemoryOfItsRequest) {
  // A value takes 32 bytes instead of 40 on 32 bits. This limit holds the same number of them.
  if (sizeof(void*) == 4) bench_.budget.request_bytes_max = 32 << 20;
  ASSERT_EQ(bench_.create(kTemplates, with_variables(115'000))->status, 201);
  for (const size_t count : {85'000u, 160'000u}) {  // refused after and before they are added
    const auto refused =
        bench_.merge(join({kTemplates, "/a"}),
                     join({R"({"template":{"spec":{"containers":[{"ports":)", empty_items(count),
                           R"(}],"initContainers":)", empty_items(20'000), "}}}"}));
    EXPECT_NE(refused->message().find("the limit for one request"), std::string_view::npos)
        << refused->message().substr(0, 200);
  }
}

TEST_F(RequestMemoryTest, ADefaultThatIsNewerThanAnObjectDoesNotKeepItFromBeingDeleted) {
  const std::string definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const auto with_property = [](std::string_view schema) {
    return join({R"({"metadata":{"name":"things.example.com"},"spec":{"group":"example.com",
        "scope":"Cluster","names":{"kind":"Thing","plural":"things"},"versions":[{"name":"v1",
        "served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object","properties":{
        "list":{"type":"array","items":{"type":"object","properties":{"a":)",
                 schema, "}}}}}}}]}}"});
  };
  ASSERT_EQ(bench_.create(definitions, with_property(R"({"type":"integer"})"))->status, 201);
  bench_.settle();
  const std::string things = "/apis/example.com/v1/things";
  const std::string thing = join({R"({"apiVersion":"example.com/v1","kind":"Thing",
      "metadata":{"name":"a","finalizers":["example.com/a"]},"list":)",
                                  empty_items(140'000), "}"});
  ASSERT_EQ(bench_.create(things, thing)->status, 201);
  const std::string with_default = with_property(R"({"type":"integer","default":1})");
  ASSERT_EQ(bench_.merge(definitions + "/things.example.com", with_default)->status, 200);
  bench_.settle();
  EXPECT_EQ(bench_.remove(things + "/a")->status, 200);
  EXPECT_EQ(bench_.merge(things + "/a", R"({"metadata":{"finalizers":null}})")->status, 200);
  EXPECT_EQ(bench_.get(things + "/a")->status, 404);
}

// So many amounts of extended resources, as members of an object.
std::string extended_resources(std::string_view prefix, size_t count) {
  std::string members;
  for (size_t at = 0; at < count; ++at)
    members += join({at == 0 ? "\"" : ",\"", prefix, "a.io/r", std::to_string(at), R"(":"1")"});
  return members;
}

TEST_F(RequestMemoryTest, AQuotaThatCannotBeReadForLackOfMemoryAllowsNoCreate) {
  const std::string quotas = "/api/v1/namespaces/default/resourcequotas";
  const auto created =
      bench_.create(quotas, join({R"({"metadata":{"name":"large"},"spec":{"hard":{)",
                                  extended_resources("requests.", 20'000), "}}}"}));
  ASSERT_EQ(created->status, 201) << created->message();
  ASSERT_EQ(bench_.create(kTemplates, with_variables(1))->status, 201);
  bench_.settle();
  const auto create_quota = [&] { return bench_.create(quotas, R"({"metadata":{"name":"b"}})"); };
  set_used_memory(63);
  EXPECT_EQ(create_quota()->status, 429);
  EXPECT_EQ(bench_.merge(join({kTemplates, "/a"}), R"({"metadata":{"labels":{"a":"b"}}})")->status,
            200);
  set_used_memory(10);
  EXPECT_EQ(create_quota()->status, 201);
}

TEST_F(RequestMemoryTest, AQuotaHasALimitedNumberOfAmounts) {
  const auto created = bench_.create("/api/v1/namespaces/default/resourcequotas",
                                     join({R"({"metadata":{"name":"large"},"spec":{"hard":{)",
                                           extended_resources("requests.", 20'001), "}}}"}));
  EXPECT_EQ(created->status, 422);
  EXPECT_TRUE(contains(created->message(), "may have at most 20000 entries")) << created->message();
}

TEST_F(RequestMemoryTest, AListThatParsesALargeObjectIsRefusedWhileMemoryIsShort) {
  constexpr std::string_view kTable = "application/json;as=Table;v=v1;g=meta.k8s.io";
  const auto created = bench_.create(kTemplates, with_variables(30'000));
  ASSERT_EQ(created->status, 201);
  const uint64_t version = *parse_unsigned(created->json()["metadata"]["resourceVersion"].string());
  const std::string watch =
      join({kTemplates, "?watch=1&timeoutSeconds=1&resourceVersion=", std::to_string(version - 1)});
  set_used_memory(63);
  EXPECT_EQ(bench_.call({.path = kTemplates, .accept = kTable})->status, 429);
  EXPECT_EQ(bench_.call({.path = watch, .accept = kTable})->json()["object"]["code"].integer(),
            429);
  EXPECT_EQ(bench_.get(kTemplates)->json()["items"].size(), 1u);
  const std::string of_another = watch + "&fieldSelector=metadata.name=b";
  EXPECT_EQ(bench_.call({.path = of_another, .accept = kTable})->body, "");
  set_used_memory(10);
  EXPECT_EQ(bench_.call({.path = kTemplates, .accept = kTable})->json()["rows"].size(), 1u);
  EXPECT_EQ(bench_.call({.path = watch, .accept = kTable})->json()["type"].string(), "ADDED");
}

TEST_F(RequestMemoryTest, ALimitRangeThatCannotBeReadForLackOfMemoryAllowsNoPod) {
  const auto created = bench_.create(
      "/api/v1/namespaces/default/limitranges",
      join({R"({"metadata":{"name":"large"},"spec":{"limits":[{"type":"a.io/other","max":{)",
            extended_resources("", 20'000), "}}]}}"}));
  ASSERT_EQ(created->status, 201) << created->message();
  const std::string pod =
      R"({"metadata":{"name":"a"},"spec":{"containers":[{"name":"c","image":"i"}]}})";
  set_used_memory(63);
  EXPECT_EQ(bench_.create(kPods, pod)->status, 429);
  set_used_memory(10);
  EXPECT_EQ(bench_.create(kPods, pod)->status, 201);
}

TEST_F(RequestMemoryTest, APolicyThatCannotBeEvaluatedForLackOfMemoryLetsNothingPass) {
  add_mutating_policy("p", {""});
  EXPECT_EQ(bench_.create(kTemplates, with_variables(100'000))->status, 413);
  EXPECT_EQ(bench_.create(kTemplates, with_variables(20'000))->status, 201);
}

TEST_F(RequestMemoryTest, TheResultsOfEarlierMutationsAreFreed) {
  bench_.budget.request_bytes_max = 4 << 20;
  for (int at = 10; at < 50; ++at) {
    const std::string name = "p" + std::to_string(at);
    add_mutating_policy(
        name,
        {join({"JSONPatch{op: 'add', path: '/metadata/labels', value: {'last': '", name, "'}}"})});
  }
  const auto created = bench_.create(kTemplates, with_variables(1000));
  ASSERT_EQ(created->status, 201) << created->message();
  EXPECT_EQ(created->json()["metadata"]["labels"]["last"].string(), "p49");
}

TEST_F(RequestMemoryTest, EachMutationOfAPolicyIsChecked) {
  bench_.budget.request_bytes_max = 4 << 20;
  const std::string copy =
      "JSONPatch{op: 'copy', from: '/template/spec/containers/0', "
      "path: '/template/spec/containers/-'}";
  add_mutating_policy("p", std::vector(20, copy));
  const auto refused = bench_.create(kTemplates, with_variables(1000));
  EXPECT_EQ(refused->status, 413);
  EXPECT_TRUE(refused->message().ends_with("needs at least 5 MiB")) << "as soon as it is over";
}

TEST_F(RequestMemoryTest, ALargeWriteIsRefusedWhileMemoryIsShort) {
  const std::string path = join({kTemplates, "/a"});
  const std::string label = R"({"metadata":{"labels":{"a":"b"}}})";
  set_used_memory(50);
  const auto refused = bench_.create(kTemplates, with_variables(30'000));
  EXPECT_EQ(refused->status, 429);
  EXPECT_NE(refused->message().find("its limit is 64 MiB"), std::string_view::npos);
  EXPECT_EQ(refused->json()["details"]["retryAfterSeconds"].integer(), 1);

  set_used_memory(10);
  ASSERT_EQ(bench_.create(kTemplates, with_variables(30'000))->status, 201);
  set_used_memory(42);
  EXPECT_EQ(bench_.merge(path, label)->status, 429);
  EXPECT_EQ(bench_.remove(path)->status, 429);
  set_used_memory(30);
  EXPECT_EQ(bench_.remove(path)->status, 200);
}

TEST_F(RequestMemoryTest, ASmallServerStoresOnlyWhatItCanDelete) {
  const std::string path = join({kTemplates, "/a"});
  set_used_memory(8);
  bench_.budget.process_bytes_max = 32 << 20;
  size_t refusals = 0;
  for (size_t count = 10'000; count <= 40'000; count += 5'000) {
    const int status = apply(with_variables(count))->status;
    if ((status == 413 || status == 429) && count > 10'000) {
      refusals += status == 413;
      continue;
    }
    ASSERT_EQ(status, 201) << count;
    EXPECT_EQ(bench_.remove(path)->status, 200) << count;
  }
  EXPECT_GT(refusals, 0u);
}

TEST_F(RequestMemoryTest, ARequestThatCanNeverFitIsNotToBeRetried) {
  set_used_memory(3);
  bench_.budget.process_bytes_max = 32 << 20;
  const auto refused = bench_.create(kTemplates, with_variables(95'000));
  EXPECT_EQ(refused->status, 413);
  EXPECT_NE(refused->message().find("its limit is 32 MiB"), std::string_view::npos);
}

TEST_F(RequestMemoryTest, OrdinaryWritesPassWhileMemoryIsShort) {
  set_used_memory(63);
  EXPECT_EQ(apply(with_variables(500))->status, 201);
  EXPECT_EQ(apply(with_variables(501))->status, 200);
  EXPECT_EQ(bench_.remove(join({kTemplates, "/a"}))->status, 200);
}

TEST_F(RequestMemoryTest, TheLargePodsOfANamespaceShareALimit) {
  const std::string pods = "/api/v1/namespaces/default/pods";
  bench_.create("/api/v1/namespaces/default/serviceaccounts", R"({"metadata":{"name":"default"}})");
  const auto create = [&](int number, size_t bytes) {
    return bench_.create(pods,
                         join({R"({"metadata":{"name":"p)", std::to_string(number),
                               R"("},"spec":{"containers":[{"name":"c","image":"i","args":[")",
                               std::string(bytes, 'a'), "\"]}]}}"}));
  };
  for (int number = 0; number < 8; ++number)
    ASSERT_EQ(create(number, 1'100'000)->status, 201);
  const auto refused = create(12, 1'100'000);
  EXPECT_EQ(refused->status, 403);
  EXPECT_NE(refused->message().find("the limit is 8 MiB"), std::string_view::npos);
  EXPECT_EQ(create(13, 60'000)->status, 201);
  const std::string note = std::string(250'000, 'a');
  EXPECT_EQ(
      bench_.merge(pods + "/p13", R"({"metadata":{"annotations":{"a":")" + note + "\"}}}")->status,
      403);
  EXPECT_EQ(bench_.merge(pods + "/p0/status", R"({"status":{"phase":"Succeeded"}})")->status, 200);
  EXPECT_EQ(create(12, 1'100'000)->status, 201);
}

TEST_F(RequestMemoryTest, ThePortsOfAServiceAreLimitedByTheServersMemory) {
  const std::string services = "/api/v1/namespaces/default/services";
  std::string list;
  for (int port = 1; port <= 12'289; ++port)
    list += join({port == 1 ? "" : ",", R"({"name":"p)", std::to_string(port), R"(","port":)",
                  std::to_string(port), "}"});
  const std::string body = join({R"({"metadata":{"name":"a"},"spec":{"ports":[)", list, "]}}"});
  const auto refused = bench_.create(services, body);
  ASSERT_EQ(refused->status, 403);
  EXPECT_NE(refused->message().find("at most 12288 ports"), std::string_view::npos);
  bench_.budget.request_bytes_max = budget::request_bytes_max(128 << 20);
  EXPECT_EQ(bench_.create(services, body)->status, 201);
  bench_.budget.request_bytes_max = budget::request_bytes_max(64 << 20);
  EXPECT_EQ(bench_.merge(services + "/a", R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
}

TEST_F(RequestMemoryTest, EphemeralContainersHaveALimit) {
  bench_.create("/api/v1/namespaces/default/serviceaccounts", R"({"metadata":{"name":"default"}})");
  bench_.create(kPods,
                R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}})");
  const auto add = [&](int count) {
    std::string list;
    for (int at = 0; at < count; ++at)
      list += join({at == 0 ? "" : ",", R"({"image":"i","name":"e)", std::to_string(at), "\"}"});
    return bench_
        .merge(join({kPods, "/p/ephemeralcontainers"}),
               join({R"({"spec":{"ephemeralContainers":[)", list, "]}}"}))
        ->status;
  };
  EXPECT_EQ(add(257), 403);
  EXPECT_EQ(add(256), 200);
}

}  // namespace
}  // namespace coracle::apiserver
