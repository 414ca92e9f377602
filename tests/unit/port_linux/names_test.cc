// SPDX-License-Identifier: GPL-2.0-or-later
// connect() to hosts by name.
#include <gtest/gtest.h>

#include "port/linux/named_stream.h"
#include "tests/contract/net.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

TEST(Names, LeadToHostsAndKeepWhatIsSentMeanwhile) {
  LinuxPort port;
  contract::Door door;
  contract::Ear client;
  auto listening = port.network().listen(port.any_port(), door);
  ASSERT_TRUE(listening);
  client.stream = port.network().connect({"localhost", (*listening)->local().port}, client);
  client.stream->send("early");
  EXPECT_TRUE(port.run_until([&] { return door.ear.heard == "early"; }, seconds(60)));
}

TEST(Names, EveryAddressIsTried) {
  LinuxPort port;
  contract::Door door;
  contract::Ear client;
  auto listening = port.network().listen({"127.0.0.1", 0}, door);
  ASSERT_TRUE(listening);
  NamedStream stream(port.network(), port.clock(), {"servers", (*listening)->local().port}, client);
  stream.send("early");
  static_cast<Resolver::Asker&>(stream).on_resolved(Addresses{"::1", "127.0.0.2", "127.0.0.1"});
  EXPECT_TRUE(port.run_until([&] { return door.ear.heard == "early"; }, seconds(60)));
  EXPECT_EQ(client.closed, 0);
}

TEST(Names, AStreamClosesOnceWhenNoAddressAccepts) {
  LinuxPort port;
  contract::Ear client;
  NamedStream stream(port.network(), port.clock(), {"servers", 1}, client);
  static_cast<Resolver::Asker&>(stream).on_resolved(Addresses{"127.0.0.2", "::1"});
  EXPECT_TRUE(port.run_until([&] { return client.closed > 0; }, seconds(60)));
  EXPECT_FALSE(port.run_until([&] { return client.closed > 1; }, milliseconds(300)));
}

TEST(Names, MayOutliveTheirStream) {
  LinuxPort port;
  contract::Ear client;
  client.stream = port.network().connect({"localhost", 1}, client);
  client.stream.reset();
  EXPECT_FALSE(port.run_until([] { return false; }, milliseconds(50)));
  EXPECT_EQ(client.closed, 0);
}

}  // namespace
}  // namespace coracle::port_linux
