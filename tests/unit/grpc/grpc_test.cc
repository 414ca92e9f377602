// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "budget/budget.h"
#include "grpc/client.h"
#include "grpc/server.h"
#include "port/sim/world.h"

namespace coracle::grpc {
namespace {

// The first two are the examples of protobuf's encoding guide.
TEST(Proto, WritesTheWireFormat) {
  EXPECT_EQ(hex(Writer().number(1, 150).bytes()), "089601");
  EXPECT_EQ(hex(Writer().text(2, "testing").bytes()), "120774657374696e67");
  EXPECT_EQ(hex(Writer().number(1, -1).bytes()), "08ffffffffffffffffff01");
  EXPECT_EQ(hex(Writer().text(1, "").flag(2, false).item(3, "").bytes()), "1a00");
  EXPECT_EQ(hex(Writer().packed(6, {3, 270}).bytes()), "3203038e02");
}

TEST(Proto, ReadsFieldsAndStopsAtDamage) {
  Writer writer;
  writer.number(1, -7).item(2, "a").item(2, "b").entry(3, "k", "v");
  writer.message(4, Writer().flag(1, true));
  const Message message(writer.bytes());
  EXPECT_EQ(message.number(1), -7);
  EXPECT_EQ(message.text(2), "b");
  EXPECT_EQ(message.texts(2).size(), 2U);
  EXPECT_EQ(message.lookup(3, "k"), "v");
  EXPECT_TRUE(message.message(4).flag(1));
  EXPECT_EQ(message.number(2), 0);
  EXPECT_FALSE(message.has(5));
  const Message cut(message.bytes().substr(0, message.bytes().size() - 1));
  EXPECT_FALSE(cut.is_valid());
  EXPECT_FALSE(cut.has(4));
}

std::string frame(char type, char flags, std::string_view payload) {
  const char head[] = {
      0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, type != 4 && type != 6};
  return join({{head, sizeof head}, payload});
}

std::string field(std::string_view name, std::string_view value) {
  return join({std::string{'\0', static_cast<char>(name.size())}, name,
               std::string(1, static_cast<char>(value.size())), value});
}

class Grpc : public testing::Test,
             public Handler,
             public StreamListener,
             public ChannelListener,
             public port::Acceptor,
             public port::StreamEvents {
 protected:
  Status on_call(std::string_view method, Message request, Writer& reply) override {
    if (method != "/t.T/Repeat") return {StatusCode::kUnimplemented, "100% n\xc3\xb6\n"};
    reply.text(1, std::string(static_cast<size_t>(request.number(1)), 'x'));
    return {};
  }
  void on_stream_message(Message message) override { log_ += join({message.text(1), ","}); }
  void on_stream_end(const Status& status) override { log_ += status.text(); }
  void on_disconnected(std::string_view) override { ++disconnections_; }
  // A peer whose bytes the test writes itself.
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    peer_ = std::move(stream);
    peer_->listen_to(*this);
  }
  void on_bytes(std::string_view bytes) override { received_ += bytes; }
  void on_closed(std::string_view) override {}

  Status call(std::string_view method, const Writer& request) {
    std::optional<Status> result;
    call_ = channel_.call(method, request, seconds(5), [&](const Status& status, Message reply) {
      call_.reset();
      result = status;
      reply_ = reply.text(1);
    });
    EXPECT_TRUE(world_.run_until([&] { return result.has_value(); }, seconds(6)));
    return result.value_or(Status{StatusCode::kUnknown});
  }
  std::unique_ptr<Server> serve() {
    auto server =
        std::make_unique<Server>(machine_.clock(), budget_, budget::reserved_owner("test"), *this);
    EXPECT_TRUE(server->listen_local(machine_.network(), "/s"));
    return server;
  }
  void open_stream() {
    listener_ = machine_.network().listen_local("/s", *this).value();
    call_ = channel_.stream("/t.T/Watch", {}, {}, *this);
    world_.run_for(seconds(1));
    send(frame(4, 0, "") + frame(1, 4, "\x88" + field("content-type", "application/grpc")));
  }
  void send(const std::string& bytes) {
    peer_->send(bytes);
    world_.run_for(seconds(1));
  }

  port_sim::World world_{1};
  port_sim::Machine& machine_ = world_.machine();
  budget::Budget budget_{machine_.clock()};
  Channel channel_{machine_.clock(), machine_.network(), {{"/s", 0}, "test", 1 << 20, this}};
  std::unique_ptr<Call> call_;
  std::unique_ptr<port::Listener> listener_;
  std::unique_ptr<port::Stream> peer_;
  std::string reply_;
  std::string log_;
  std::string received_;
  int disconnections_ = 0;
};

TEST_F(Grpc, CarriesRepliesErrorsAndLimits) {
  const auto server = serve();
  EXPECT_TRUE(call("/t.T/Repeat", Writer().number(1, 300'000)).ok());
  EXPECT_EQ(reply_.size(), 300'000U) << "larger than the flow control window";
  EXPECT_EQ(call("/t.T/Other", {}).text(),
            "rpc error: code = Unimplemented desc = 100% n\xc3\xb6\n");
  EXPECT_EQ(call("/t.T/Repeat", Writer().number(1, 2 << 20)).code, StatusCode::kResourceExhausted);
  EXPECT_EQ(call("/t.T/Repeat", Writer().text(2, std::string(200'000, 'y'))).code,
            StatusCode::kResourceExhausted);
  EXPECT_TRUE(call("/t.T/Repeat", {}).ok());
  EXPECT_EQ(disconnections_, 0);
}

TEST_F(Grpc, ConnectsAgainAfterALoss) {
  EXPECT_EQ(call("/t.T/Repeat", {}).code, StatusCode::kUnavailable);
  for (int losses = 2; losses <= 3; ++losses) {
    auto server = serve();
    EXPECT_TRUE(call("/t.T/Repeat", {}).ok());
    server.reset();
    world_.run_for(seconds(1));
    EXPECT_EQ(disconnections_, losses);
  }
}

TEST_F(Grpc, EndsACallAtItsDeadline) {
  listener_ = machine_.network().listen_local("/s", *this).value();
  EXPECT_EQ(call("/t.T/Repeat", {}).code, StatusCode::kDeadlineExceeded);
}

TEST_F(Grpc, StreamsMessagesAcrossFrames) {
  open_stream();
  const std::string message("\0\0\0\0\3\x0a\1m", 8);
  send(frame(0, 0, message + message + message.substr(0, 3)));
  EXPECT_EQ(log_, "m,m,");
  send(frame(0, 0, message.substr(3)) + frame(1, 5, field("grpc-status", "10")));
  EXPECT_EQ(log_, "m,m,m,rpc error: code = Aborted desc = ");
  EXPECT_FALSE(call_->is_pending());
}

TEST_F(Grpc, RejectsAMessageThatIsNotProtobuf) {
  open_stream();
  send(frame(0, 0, std::string("\0\0\0\0\2\x0a\7", 7)));
  EXPECT_EQ(log_, "rpc error: code = Internal desc = the response is not valid protobuf");
}

TEST_F(Grpc, AcceptsTheSocketsPathAsTheAuthority) {
  const auto server = serve();
  peer_ = machine_.network().connect_local("/s", *this);
  world_.run_for(seconds(1));
  const std::string head = "\x83\x86" + field(":path", "/t.T/Repeat") +
                           field(":authority", "/var/kubelet.sock") +
                           field("content-type", "application/grpc");
  send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, "") + frame(1, 4, head) +
       frame(0, 1, std::string("\0\0\0\0\2\x08\5", 7)));
  EXPECT_NE(received_.find("xxxxx"), std::string::npos);
}

TEST_F(Grpc, IdleConnectionsGiveWayToANewClient) {
  const auto server = serve();
  std::vector<std::unique_ptr<port::Stream>> idle(1000);
  for (auto& each : idle) {
    each = machine_.network().connect_local("/s", *this);
    world_.run_for(milliseconds(10));
  }
  EXPECT_TRUE(call("/t.T/Repeat", {}).ok());
}

TEST_F(Grpc, EndsACallWhoseHeadersExpandBeyondTheLimit) {
  open_stream();
  std::string indexed = field("x", std::string(120, 'y'));
  indexed[0] = 0x40;
  const std::string references(250, '\xbe');
  send(frame(1, 1, indexed) + frame(9, 0, references) + frame(9, 4, references));
  EXPECT_EQ(log_, "rpc error: code = Internal desc = the header of the response exceeds 64 KiB");
}

TEST_F(Grpc, ARefusedStreamIsUnavailable) {
  open_stream();
  send(frame(3, 0, std::string("\0\0\0\7", 4)));
  EXPECT_EQ(log_, "rpc error: code = Unavailable desc = the server refused the stream");
}

TEST_F(Grpc, DropsAServerThatPingsAndDoesNotRead) {
  open_stream();
  peer_->pause_reading(true);
  std::string pings;
  for (int i = 0; i < 500; ++i)
    pings += frame(6, 0, "12345678");
  for (size_t sent = 0; sent < (1 << 20) && disconnections_ == 0; sent += pings.size())
    send(pings);
  EXPECT_EQ(disconnections_, 1);
  EXPECT_FALSE(call_->is_pending());
}

}  // namespace
}  // namespace coracle::grpc
