// SPDX-License-Identifier: GPL-2.0-or-later
// A network namespace for one test, entered by the test's thread, and pods in it: processes that
// wait in network namespaces of their own.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/ip.h"

namespace coracle::port_linux {

inline bool run_shell(const std::string& command) {
  return ::system(command.c_str()) == 0;
}

// A command that sends one echo request. The kernel enables new links and IPv6 addresses from work
// queues, so the request may wait for a repeated ARP request or neighbor solicitation.
inline std::string ping_once(const std::string& address) {
  return "busybox ping -c1 -W9 " + address + " >/dev/null";
}

class HostTest : public ::testing::Test {
 protected:
  void SetUp() override {
    home_ = ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    if (::geteuid() != 0 || ::unshare(CLONE_NEWNET) != 0)
      GTEST_SKIP() << "skipped: needs the right to make network namespaces";
    ASSERT_TRUE(run_shell("ip link set lo up"));
  }
  void TearDown() override {
    for (pid_t pod : pods_) {
      ::kill(pod, SIGKILL);
      ::waitpid(pod, nullptr, 0);
    }
    ::setns(home_, CLONE_NEWNET);
    ::close(home_);
  }
  // Runs `work` in a new process in a new network namespace, from which it does not return.
  pid_t new_pod() {
    int ready[2];
    EXPECT_EQ(::pipe2(ready, O_CLOEXEC), 0);
    const pid_t pid = ::fork();
    if (pid == 0) {
      ::unshare(CLONE_NEWNET);
      ::close(ready[1]);
      for (;;)
        ::pause();
    }
    ::close(ready[1]);
    char none;
    static_cast<void>(!::read(ready[0], &none, 1));  // ends when the pod has left our namespace
    ::close(ready[0]);
    pods_.push_back(pid);
    return pid;
  }
  static std::string inside(pid_t pod, const std::string& command) {
    return "nsenter --net=/proc/" + std::to_string(pod) + "/ns/net " + command;
  }

  int home_ = -1;
  std::vector<pid_t> pods_;
};

// What holds for both families is told with IPv4 addresses. Those of IPv6 take their place:
// fd0a:2a00::5/32 that of 10.42.0.5/24, ::1 and :: those of 127.0.0.1 and 0.0.0.0.
class FamilyTest : public HostTest, public ::testing::WithParamInterface<int> {
 protected:
  static bool six() { return GetParam() == 6; }
  static Cidr cidr(std::string_view text) {
    const Cidr4 four = *parse_cidr(text)->cidr4();
    const uint32_t value = four.address.value;
    if (!six()) return four;
    if (value == 0) return {Ip(Ip::Bytes{}), 0};
    Ip::Bytes bytes{};
    bytes[15] = static_cast<uint8_t>(value);
    if (is_loopback(four.address)) return {Ip(bytes), 128};
    bytes[0] = 0xfd;
    for (int i = 1; i < 4; i++)
      bytes[static_cast<size_t>(i)] = static_cast<uint8_t>(value >> (32 - 8 * i));
    return {Ip(bytes), static_cast<uint8_t>(four.prefix == 32 ? 128 : four.prefix + 8)};
  }
  static Ip ip(std::string_view text) { return cidr(std::string(text) + "/32").address; }
  // The same command for the family: its addresses, and the name of its table.
  static std::string told(std::string_view command) {
    std::string out;
    while (!command.empty()) {
      const size_t end = command.find_first_not_of("0123456789./");
      const std::string_view word = command.substr(0, std::max<size_t>(end, 1));
      if (parse_cidr(word))
        out += cidr(word).text();
      else
        out += parse_ip4(word) ? ip(word).text() : std::string(word);
      command.remove_prefix(word.size());
    }
    for (const auto& [four, other] :
         {std::pair<std::string_view, std::string_view>{" ip coracle", " ip6 coracle"},
          {"ip route", "ip -6 route"}}) {
      for (size_t at = 0; six() && (at = out.find(four)) != std::string::npos;)
        out.replace(at, four.size(), other);
    }
    return out;
  }
  static bool run(std::string_view command) { return run_shell(told(command)); }
};

inline std::string family_name(const ::testing::TestParamInfo<int>& info) {
  return "IPv" + std::to_string(info.param);
}

}  // namespace coracle::port_linux
