// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/cni/attachments.h"

#include <set>

#include <gtest/gtest.h>

#include "network/node/cni/cni_config.h"
#include "port/sim/world.h"

namespace coracle::node {
namespace {

constexpr const char* kTwoNetworks = R"({"namespace":"d","name":"p","networks":[
  {"selection":{"namespace":"d","name":"a","interface":"net1"},
   "plugins":[{"cniVersion":"1.0.0","type":"link","ipam":{"type":"pool"}},{"cniVersion":"1.0.0","type":"tune"}]},
  {"selection":{"namespace":"d","name":"b","interface":"net2"},"plugins":[{"cniVersion":"0.3.1","type":"old"}]}]})";

class AttachmentsTest : public ::testing::Test, port::PluginHost, Attachments::Listener {
 protected:
  // It notes "ADD link", with "+" for a prevResult.
  struct Runner final : port::PluginRunner {
    explicit Runner(AttachmentsTest& owner) : test(owner) {}
    Result<port::PluginExit> run(const port::PluginCommand& command, Duration) override {
      if (is_stopped) return fail(Code::kUnavailable, "interrupted");
      const std::string call =
          command.environment[0].substr(12) + " " + command.arguments[0].substr(13);
      test.calls_ += call + (command.input.find("prevResult") == std::string::npos ? "," : "+,");
      if (test.failing_.contains(call)) return port::PluginExit{1, 0, R"({"msg":"no"})", {}};
      return port::PluginExit{0, 0, R"({"cniVersion":"1.0.0"})", {}};
    }
    Result<> start_daemon(const port::PluginCommand&, const std::string&, Duration) override {
      return {};
    }
    void interrupt() override { is_stopped = true; }
    bool is_interrupted() const override { return is_stopped; }
    AttachmentsTest& test;
    bool is_stopped = false;
  };

  void start() {
    ASSERT_TRUE(machine_.disk().make_directories("/data", 0700));
    ASSERT_TRUE(machine_.disk().sync_directory("/"));
    for (const std::string type : {"link", "pool", "tune", "old"})
      ASSERT_TRUE(machine_.disk().make_directories("/usr/lib/cni/" + type, 0700));
    attachments_ = std::make_unique<Attachments>(CniNode{machine_.disk(), *this, "/data", "/run"},
                                                 machine_.clock(), machine_.queues());
    attachments_->start(*this);
  }
  std::string calls_within(Duration time = milliseconds(100)) {
    world_.run_for(time);
    return std::exchange(calls_, {});
  }
  std::string attach() {
    start();
    attachments_->attach("uid", kTwoNetworks, "/ns");
    return calls_within();
  }
  std::string detach() {
    attachments_->detach("uid");
    EXPECT_TRUE(attachments_->is_detaching("uid"));
    return calls_within();
  }
  bool is_clean() const { return !is_pinned_ && attachments_->node().recorded_pods().empty(); }

  std::unique_ptr<port::PluginRunner> new_runner() override {
    return std::make_unique<Runner>(*this);
  }
  bool is_running(const std::string&) override { return true; }
  void kill(const std::string&) override {}
  Result<> pin_namespace(const std::string&, const std::string&) override {
    is_pinned_ = true;
    return {};
  }
  bool is_pinned(const std::string&) override { return is_pinned_; }
  void unpin_namespace(const std::string&) override { is_pinned_ = false; }
  Result<> restore_default_routes(const std::string&) override { return {}; }
  Result<> set_default_route(const std::string&,
                             const std::string&,
                             const Ip&,
                             const std::vector<Cidr>&) override {
    return {};
  }
  bool has_pod(const std::string&) const override { return false; }
  void on_attachment_changed(const std::string&) override {}
  void on_detach_failed(const std::string&, const std::string& message) override {
    warning_ = message;
  }
  bool lacks_link(const std::string&, std::string_view, std::string_view) override { return false; }
  void on_attachment_lost(const std::string&, const std::string&) override {}

  port_sim::World world_{3};
  port_sim::Machine& machine_ = world_.machine();
  std::unique_ptr<Attachments> attachments_;
  std::set<std::string> failing_;
  std::string calls_;
  std::string warning_;
  bool is_pinned_ = false;
};

TEST_F(AttachmentsTest, DeletesInReverseOrder) {
  EXPECT_EQ(attach(), "ADD link,ADD tune+,ADD old,");
  EXPECT_EQ(detach(), "DEL old,DEL tune+,DEL link+,");
  EXPECT_TRUE(is_clean());
}

TEST_F(AttachmentsTest, UndoesAFailedAddOnce) {
  failing_ = {"ADD link", "DEL link"};
  EXPECT_EQ(attach(), "ADD link,");
  EXPECT_EQ(attachments_->outcome("uid")->error().message, "network d/a: plugin link: no");
  EXPECT_EQ(detach(), "DEL old,DEL tune,DEL link,DEL link,DEL pool,");
  EXPECT_TRUE(is_clean());
}

TEST_F(AttachmentsTest, APowerCutAfterAPartOfAddFreesTheAddress) {
  failing_ = {"ADD tune"};
  attach();
  attachments_.reset();
  machine_.disk().power_off();
  machine_.disk().power_on();
  is_pinned_ = false;
  start();
  EXPECT_EQ(calls_within(), "DEL old,DEL tune,DEL link,DEL pool,");
  EXPECT_TRUE(is_clean());
}

TEST_F(AttachmentsTest, KeepsTheAddressWhileItsInterfaceExistsAndGivesUpInTheEnd) {
  attach();
  failing_ = {"DEL link"};
  detach();
  EXPECT_FALSE(attachments_->is_detaching("uid"));
  EXPECT_EQ(calls_within(seconds(2)), "DEL tune+,DEL link+,");
  EXPECT_EQ(calls_within(seconds(2)), "DEL tune+,DEL link+,DEL link+,DEL pool+,");
  EXPECT_EQ(calls_within(seconds(4)), "DEL tune+,DEL link+,DEL pool+,");
  calls_within(minutes(70));
  EXPECT_EQ(warning_, "network d/a: plugin link: no; giving up");
  EXPECT_TRUE(is_clean());
}

TEST_F(AttachmentsTest, NoLateDeleteHitsTheNextSandbox) {
  attach();
  failing_ = {"DEL old"};
  detach();
  attachments_->attach("uid", kTwoNetworks, "/ns");
  EXPECT_EQ(calls_within(minutes(70)), "DEL old,ADD link,ADD tune+,ADD old,");
}

TEST_F(AttachmentsTest, ManyPodsAllGetTheirTurn) {
  start();
  for (int i = 0; i < 50; ++i)
    attachments_->attach(std::to_string(i), kTwoNetworks, "/ns");
  calls_within(seconds(1));
  EXPECT_EQ(attachments_->node().recorded_pods().size(), 50u);
}

TEST(CniResult, RefusesWhatIsNone) {
  for (const char* output :
       {"", "\xff", "[]", "{}", R"({"cniVersion":"1.0.0","code":7})",
        R"({"cniVersion":"1.0.0","ips":"a"})", R"({"ips":[{"address":"a"}]})"}) {
    json::Tree tree;
    EXPECT_FALSE(parse_plugin_result(output, tree)) << output;
  }
}

TEST(CniResult, AnIgnoredRequestIsAnError) {
  json::Tree tree;
  const json::Node network = *tree.parse(
      R"({"selection":{"ips":["192.0.2.1/24"]},"result":{"ips":[{"address":"192.0.2.2/24"}]}})");
  EXPECT_FALSE(check_requests_met(network));
}

}  // namespace
}  // namespace coracle::node
