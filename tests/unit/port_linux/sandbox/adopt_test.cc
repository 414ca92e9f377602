// SPDX-License-Identifier: GPL-2.0-or-later
// Sandboxes and the end of those who look after them.
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "tests/unit/port_linux/sandbox/sandbox_fixture.h"

namespace coracle::port_linux {
namespace {

// The daemon of this test is a process of its own, killed while its container runs.
TEST_F(SandboxTest, KilledDaemonLeavesItsContainersAlone) {
  const port::ContainerStart start =
      container("go-0", "while :; do busybox echo x; busybox sleep 0.05; done");
  const pid_t daemon = ::fork();
  if (daemon == 0) {
    struct Killer : Notes {
      void on_container(const port::ContainerRecord& record) override {
        if (record.phase == kRunning) ::kill(::getpid(), SIGKILL);
      }
    } killer;
    Machine machine;
    auto sandbox = machine.sandboxes().create({directory_, "pod-name", false, {}}, killer);
    if (sandbox) (*sandbox)->start(start);
    if (sandbox) machine.run();
    ::_exit(1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(daemon, &status, 0), daemon);
  ASSERT_TRUE(WIFSIGNALED(status));
  const std::string run = *port_.disk().read_file(directory_ + "/c/go-0/run");
  adopt();
  ASSERT_TRUE(wait([&] { return notes_.is("go-0", kRunning); }));
  EXPECT_EQ(run.substr(0, run.find(' ')), std::to_string(notes_.last["go-0"].pid));
  const size_t before = log("go-0").size();
  EXPECT_TRUE(wait([&] { return log("go-0").size() > before; }));
}

struct Nobody : port::CommandEvents {
  void on_output(bool, std::string_view) override {}
  void on_command_over(const port::CommandEnd&) override {}
};

// The shim finds the order of a daemon that does not hear the answer any more.
TEST_F(SandboxTest, ADaemonThatDiesWhileItAttachesCostsNoContainer) {
  create();
  sandbox_->start(container("stay-0", "busybox sleep 1000"));
  ASSERT_TRUE(wait([&] { return notes_.is("stay-0", kRunning); }));
  const int64_t pid = notes_.last["stay-0"].pid;
  const auto shim = static_cast<pid_t>(sandbox_->pid());
  Nobody nobody;
  ::kill(shim, SIGSTOP);
  auto attached = sandbox_->attach("stay-0", false, nobody);
  ASSERT_TRUE(attached);
  sandbox_.reset();
  ::kill(shim, SIGCONT);
  notes_ = {};
  adopt();
  ASSERT_TRUE(wait([&] { return notes_.is("stay-0", kRunning) || notes_.lost > 0; }));
  EXPECT_EQ(notes_.lost, 0) << notes_.why;
  EXPECT_EQ(notes_.last["stay-0"].pid, pid);
}

TEST_F(SandboxTest, SurvivesTheDaemonAndTellsWhatHappenedMeanwhile) {
  create();
  sandbox_->start(container("go-0", "busybox sleep 0.3; busybox echo later; exit 5"));
  sandbox_->start(container("stay-0", "while :; do busybox echo more; busybox sleep 0.05; done"));
  ASSERT_TRUE(wait([&] { return notes_.is("go-0", kRunning) && notes_.is("stay-0", kRunning); }));
  const int64_t shim = sandbox_->pid();
  const int64_t stays = notes_.last["stay-0"].pid;
  sandbox_.reset();
  port_.run_until([] { return false; }, milliseconds(600));
  notes_ = {};
  adopt();
  ASSERT_TRUE(wait([&] { return notes_.is("go-0", kExited) && notes_.is("stay-0", kRunning); }));
  EXPECT_EQ(notes_.ready, 1);
  EXPECT_EQ(sandbox_->pid(), shim);
  EXPECT_EQ(notes_.last["stay-0"].pid, stays);
  EXPECT_EQ(notes_.last["go-0"].exit_code, 5);
  EXPECT_EQ(lines("go-0"), (std::vector<std::string>{"stdout F later"}));
  EXPECT_TRUE(wait([&] { return lines("stay-0").size() > 5; }));
}

TEST_F(SandboxTest, AShimThatDoesNotEndIsKilled) {
  create();
  const auto shim = static_cast<pid_t>(sandbox_->pid());
  ::kill(shim, SIGSTOP);
  sandbox_->end();
  const bool has_ended = wait([&] { return notes_.lost == 1; });
  if (!has_ended) ::kill(shim, SIGKILL);
  EXPECT_TRUE(has_ended);
}

// The cases share one test, because each has to wait for the same deadline.
TEST_F(SandboxTest, OnlyAHungShimOfADeletedPodIsKilled) {
  struct Case {
    bool hangs, is_deleted, is_adopted, is_killed;
    Notes notes = {};
    std::unique_ptr<port::Sandbox> sandbox = {};
    pid_t shim = 0;
  } cases[] = {{false, true, false, false},
               {true, false, false, false},
               {true, true, false, true},
               {true, true, true, true}};
  port::Sandboxes& sandboxes = port_.machine.sandboxes();
  for (Case& each : cases) {
    const std::string directory = port_.scratch() + "/" + std::to_string(&each - cases);
    ASSERT_TRUE(port_.disk().make_directories(directory));
    each.sandbox = sandboxes.create({directory, "pod-name", false, {}}, each.notes).value();
    ASSERT_TRUE(wait([&] { return each.notes.ready == 1; }));
    each.shim = static_cast<pid_t>(each.sandbox->pid());
    if (each.hangs) ::kill(each.shim, SIGSTOP);
    if (each.is_adopted) each.sandbox = sandboxes.adopt(directory, each.notes).value();
    if (each.is_deleted) each.sandbox->expect_end(seconds(1));
    if (!each.is_adopted) each.sandbox->kill("unknown-0");
  }
  port_.run_until([&] { return cases[2].notes.lost + cases[3].notes.lost == 2; }, seconds(120));
  for (Case& each : cases) {
    EXPECT_EQ(each.notes.lost, each.is_killed ? 1 : 0) << "case " << &each - cases;
    if (each.notes.lost > 0) continue;
    ::kill(each.shim, SIGCONT);
    each.sandbox->end();
    EXPECT_TRUE(wait([&] { return each.notes.lost == 1; }));
  }
}

TEST_F(SandboxTest, DeadShimIsNoticedAndItsContainersAreKilled) {
  create();
  sandbox_->start(container("done-0", "exit 4"));
  sandbox_->start(container("alive-0", "busybox sleep 1000"));
  ASSERT_TRUE(wait([&] { return notes_.is("alive-0", kRunning) && notes_.is("done-0", kExited); }));
  const auto alive = static_cast<pid_t>(notes_.last["alive-0"].pid);
  notes_.last.clear();
  ::kill(static_cast<pid_t>(sandbox_->pid()), SIGKILL);
  ASSERT_TRUE(wait([&] { return notes_.lost == 1; }));
  EXPECT_EQ(notes_.last["done-0"].exit_code, 4);
  EXPECT_EQ(notes_.last["alive-0"].exit_code, 137);
  EXPECT_TRUE(wait([&] {
    const auto stat = port_.disk().read_file(join({"/proc/", std::to_string(alive), "/stat"}));
    return !stat || stat->find(") Z") != std::string::npos;
  }));
  EXPECT_FALSE(port_.disk().stat("/sys/fs/cgroup/pids/coracle-test/alive-0"));
}

// What this process lacks for a moment says nothing about the shim.
TEST_F(SandboxTest, WantOfDescriptorsCostsNoContainer) {
  create();
  sandbox_->start(container("stay-0", "busybox sleep 1000"));
  ASSERT_TRUE(wait([&] { return notes_.is("stay-0", kRunning); }));
  sandbox_.reset();
  notes_ = {};
  rlimit before;
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{3, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  adopt();
  port_.run_until([&] { return notes_.lost > 0; }, milliseconds(300));
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_TRUE(wait([&] { return notes_.is("stay-0", kRunning) || notes_.lost > 0; }));
  EXPECT_EQ(notes_.lost, 0) << notes_.why;
}

// As while it is being replaced: only what is to be started needs it.
// The shim finds the second connection together with the order to end, and so cuts the first.
TEST_F(SandboxTest, AdoptsWithoutTheRuntime) {
  create();
  sandbox_->start(container("stay-0", "busybox sleep 1000"));
  ASSERT_TRUE(wait([&] { return notes_.is("stay-0", kRunning); }));
  ::kill(static_cast<pid_t>(sandbox_->pid()), SIGSTOP);
  const pid_t daemon = ::fork();
  if (daemon == 0) {
    const bool hidden = ::unshare(CLONE_NEWNS) == 0 &&
                        ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                        ::mount("/dev/null", "/usr/bin/crun", nullptr, MS_BIND, nullptr) == 0;
    Machine machine;
    Notes notes;
    ::_exit(hidden && machine.sandboxes().adopt(directory_, notes) ? 0 : 1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(daemon, &status, 0), daemon);
  EXPECT_EQ(status, 0);
  sandbox_->end();
  port_.run_until([] { return false; }, milliseconds(5));
  ::kill(static_cast<pid_t>(sandbox_->pid()), SIGCONT);
}

TEST_F(SandboxTest, AdoptingNothingIsLost) {
  adopt();
  EXPECT_EQ(notes_.lost, 0);
  EXPECT_TRUE(wait([&] { return notes_.lost == 1; }));
}

}  // namespace
}  // namespace coracle::port_linux
