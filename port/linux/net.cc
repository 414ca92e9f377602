// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/net.h"

#include <algorithm>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/local_socket.h"
#include "port/linux/named_stream.h"
#include "port/linux/socket_address.h"
#include "port/linux/stream.h"

namespace coracle::port_linux {
namespace {

constexpr int kBacklog = 256;

ino_t inode_of(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

// Otherwise the kernel takes megabytes for a peer that does not read, and charges them to the
// daemon's cgroup. Bytes in flight do not count, so this does not slow a long link.
void limit_unsent_bytes(const StreamCore& core) {
  constexpr int kUnsentBytesMax = 128 * 1024;
  uv_os_fd_t fd = -1;
  if (uv_fileno(&core.handle, &fd) == 0)
    ::setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytesMax, sizeof kUnsentBytesMax);
}

// Connecting a UDP socket sends nothing, but shows which source the kernel would choose. After any
// failure the kernel's choice stands.
void bind_preferred_source(uv_tcp_t& tcp, const Ip& preferred, const sockaddr_storage& to) {
  constexpr size_t kPrefixBytes = 8;
  const Fd probe(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in6 source{};
  socklen_t size = sizeof source;
  if (::connect(probe.get(), reinterpret_cast<const sockaddr*>(&to), size) != 0 ||
      ::getsockname(probe.get(), reinterpret_cast<sockaddr*>(&source), &size) != 0)
    return;
  const Ip::Bytes& wanted = preferred.mapped();
  uint8_t* const chosen = source.sin6_addr.s6_addr;
  if (!std::equal(chosen, chosen + kPrefixBytes, wanted.begin()) ||
      std::equal(wanted.begin(), wanted.end(), chosen))
    return;
  std::ranges::copy(wanted, chosen);
  source.sin6_port = 0;
  uv_tcp_bind(&tcp, reinterpret_cast<const sockaddr*>(&source), 0);
}

port::Endpoint tcp_peer(const uv_tcp_t& tcp) {
  sockaddr_storage address{};
  int size = sizeof address;
  uv_tcp_getpeername(&tcp, reinterpret_cast<sockaddr*>(&address), &size);
  return endpoint_of(reinterpret_cast<const sockaddr*>(&address));
}

}  // namespace

class LoopListener : public port::Listener {
 public:
  LoopListener(Loop& loop, OwnedCore core, port::Acceptor& acceptor)
      : loop_(loop),
        core_(std::move(core)),
        acceptor_(acceptor) {
    core_->listener = this;
  }
  ~LoopListener() override {
    // Another process may have replaced the socket with its own.
    if (!unlink_path_.empty() && inode_of(unlink_path_) == inode_) ::unlink(unlink_path_.c_str());
  }
  port::Endpoint local() const override { return local_; }
  Result<> listen_tcp(const port::Endpoint& at);
  Result<> listen_local(const std::string& path);

 private:
  static void on_connection(uv_stream_t* stream, int status) noexcept {
    StreamCore* core = StreamCore::of(stream);
    if (status == 0 && core->listener != nullptr) core->listener->accept();
  }
  void accept();

  Loop& loop_;
  OwnedCore core_;
  port::Acceptor& acceptor_;
  port::Endpoint local_;
  std::string unlink_path_;
  ino_t inode_ = 0;
};

Result<> LoopListener::listen_tcp(const port::Endpoint& at) {
  sockaddr_storage address = TRY(socket_address(at));
  int error = uv_tcp_bind(&core_->tcp, reinterpret_cast<const sockaddr*>(&address), 0);
  if (error == 0) error = uv_listen(&core_->stream, kBacklog, on_connection);
  if (error != 0) return os_error(-error, join({"listen on ", host_and_port(at.host, at.port)}));
  int size = sizeof address;
  uv_tcp_getsockname(&core_->tcp, reinterpret_cast<sockaddr*>(&address), &size);
  local_ = endpoint_of(reinterpret_cast<const sockaddr*>(&address));
  return {};
}

Result<> LoopListener::listen_local(const std::string& path) {
  LocalAddress address = TRY(local_address(path));
  Fd fd = TRY(bind_local(address).with(join({"listen on ", path})));
  local_ = {path, 0};
  unlink_path_ = path;
  inode_ = inode_of(path);
  int error = uv_pipe_open(&core_->pipe, fd.get());
  if (error == 0) {
    static_cast<void>(fd.release());
    error = uv_listen(&core_->stream, kBacklog, on_connection);
  }
  if (error != 0) return os_error(-error, join({"listen on ", path}));
  return {};
}

void LoopListener::accept() {
  const bool local = core_->handle.type == UV_NAMED_PIPE;
  OwnedCore core = local ? new_pipe_core(loop_) : new_tcp_core(loop_);
  if (uv_accept(&core_->stream, &core->stream) != 0) return;
  if (!local) tune(core->tcp);
  if (!local) limit_unsent_bytes(*core);
  port::Endpoint peer = local ? local_ : tcp_peer(core->tcp);
  auto stream = std::make_unique<LoopStream>(loop_, std::move(core), std::move(peer));
  stream->accepted();
  acceptor_.on_accept(std::move(stream));
}

Result<std::unique_ptr<port::Listener>> LoopNetwork::listen(const port::Endpoint& at,
                                                            port::Acceptor& acceptor) {
  auto listener = std::make_unique<LoopListener>(loop_, new_tcp_core(loop_), acceptor);
  TRY(listener->listen_tcp(at));
  return std::unique_ptr<port::Listener>(std::move(listener));
}

Result<std::unique_ptr<port::Listener>> LoopNetwork::listen_local(const std::string& path,
                                                                  port::Acceptor& acceptor) {
  auto listener = std::make_unique<LoopListener>(loop_, new_pipe_core(loop_), acceptor);
  TRY(listener->listen_local(path));
  return std::unique_ptr<port::Listener>(std::move(listener));
}

std::unique_ptr<port::Stream> LoopNetwork::connect(const port::Endpoint& to,
                                                   port::StreamEvents& events) {
  const Result<sockaddr_storage> address = socket_address(to);
  if (!address) {
    auto named = std::make_unique<NamedStream>(*this, clock_, to, events);
    const Result<> asked = resolver_.resolve(to.host, *named);
    if (!asked) named->fail_later(asked.error().message);
    return named;
  }
  auto stream = std::make_unique<LoopStream>(loop_, new_tcp_core(loop_), to);
  stream->listen_to(events);
  if (preferred_source_ && address->ss_family == AF_INET6)
    bind_preferred_source(stream->core().tcp, *preferred_source_, *address);
  stream->connect_to(reinterpret_cast<const sockaddr*>(&*address));
  return stream;
}

void LoopNetwork::prefer_source(std::string_view address) {
  preferred_source_ = ip_family(address) == "IPv6" ? parse_ip(address) : std::nullopt;
}

std::unique_ptr<port::Stream> LoopNetwork::connect_local(const std::string& path,
                                                         port::StreamEvents& events) {
  auto stream = std::make_unique<LoopStream>(loop_, new_pipe_core(loop_), port::Endpoint{path, 0});
  stream->listen_to(events);
  Result<LocalAddress> address = local_address(path);
  if (!address) {
    stream->close_later(address.error().message);
    return stream;
  }
  StreamCore& core = stream->core();
  uv_pipe_connect(&core.connect, &core.pipe, address->path.c_str(), LoopStream::on_connect);
  return stream;
}

}  // namespace coracle::port_linux
