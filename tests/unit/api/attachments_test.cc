// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/attachments.h"

#include <gtest/gtest.h>

namespace coracle::api {
namespace {

std::string selection_of(const std::string& annotation) {
  json::Tree tree;
  const json::Node metadata = tree.make_object().object("metadata");
  metadata.set("namespace", "d");
  metadata.object("annotations").set(kNetworksAnnotation, annotation);
  json::Tree parsed;
  const Result<json::Node> all = selected_networks(tree.root(), parsed);
  return all ? json::write(*all) : all.error().message.substr(kNetworksAnnotation.size() + 2);
}

std::string plugins_of(const std::string& config) {
  json::Tree tree;
  tree.make_object().object("metadata").set("name", "field");
  tree.root().object("spec").set("config", config);
  json::Tree parsed;
  const Result<json::Node> list = plugin_list(tree.root(), parsed);
  return list ? json::write(*list) : list.error().message;
}

TEST(NetworkSelection, BothFormsGetANamespaceAndAnInterface) {
  const char* wanted = R"([{"namespace":"p","name":"123","interface":"can0"},)"
                       R"({"name":"b","namespace":"d","interface":"net2"}])";
  EXPECT_EQ(selection_of(" p/123@can0 ,\n b\n"), wanted);
  EXPECT_EQ(selection_of(R"( [{"namespace":"p","name":"123","interface":"can0"},
                              {"name":"b","namespace":"","cni-args":null}])"),
            wanted);
  EXPECT_EQ(
      selection_of(R"([{"Name":"a","interfaceRequest":"can0","mac":"02-00-00-00-00-01","x":1}])"),
      selection_of(R"([{"mac":"02:00:00:00:00:01","name":"a","interface":"can0"}])"));
  EXPECT_EQ(selection_of(" "), "[]");
  EXPECT_EQ(selection_of("[]"), "[]");
}

TEST(NetworkSelection, NamesWhatIsWrong) {
  const std::pair<std::string, std::string> cases[] = {
      {"a/b/c", R"(invalid name "b/c")"},
      {"a@..", R"(invalid interface "..")"},
      {"a@0123456789abcdef", R"(invalid interface "0123456789abcdef")"},
      {"a@net2,b", R"(the Pod already has the interface "net2")"},
      {"a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a", "must be a list of at most 16 networks"},
      {R"({"name":"a"})", "must be a list of at most 16 networks"},
      {R"(["a"])", "each network needs a name"},
      {R"([{"name":7}])", R"(invalid name "7")"},
      {R"([{"name":"a","mac":"02:00:00:00:00:01;IP=x"}])",
       R"(invalid mac "02:00:00:00:00:01;IP=x")"},
      {R"([{"name":"a","ips":"192.0.2.1"}])", R"(invalid ips "192.0.2.1")"},
      {R"([{"name":"a","deviceID":"1"}])", R"(unsupported field "deviceid")"},
      {R"([{"name":"a","default-route":[]},{"name":"b","default-route":[]}])",
       "only one network can have default-route"},
      {std::string(20000, ','), "larger than 16 KiB"}};
  for (const auto& [annotation, error] : cases)
    EXPECT_EQ(selection_of(annotation), error);
}

TEST(PluginList, ASingleConfigurationBecomesAList) {
  EXPECT_EQ(plugins_of(R"({"type":"macvlan","ipam":{}})"),
            R"({"plugins":[{"type":"macvlan","ipam":{}}],"name":"field"})");
}

TEST(PluginList, RefusesPathsAndOtherShapes) {
  for (const char* config :
       {"", "{", "[]", "7", R"({"plugins":[]})", R"({"plugins":["a"]})", R"({"type":"/bin/true"})",
        R"({"type":".."})", R"({"type":"a","ipam":{"type":"b/../c"}})",
        R"({"type":"a","name":"../b"})"})
    EXPECT_TRUE(plugins_of(config).starts_with("spec.config: ")) << config;
}

}  // namespace
}  // namespace coracle::api
