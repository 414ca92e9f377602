// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/tunnel_client.h"

#include <utility>

#include "base/bytes.h"

namespace coracle::nodeapi {

void TunnelClient::start(http::Channel& channel) {
  channel_ = &channel;
  stream_ = channel.open_duplex(*this);
  write(std::exchange(early_, {}));
}

void TunnelClient::on_body(std::string_view bytes) {
  if (status_ == 200) multiplexer_.receive(bytes);
}

void TunnelClient::on_end() {
  end(status_ == 200 ? "a server closed the tunnel"
                     : join({"a server refused the tunnel with status ", std::to_string(status_)}));
}

void TunnelClient::write(std::string_view bytes) {
  if (channel_ != nullptr) return channel_->write(*this, bytes);
  early_ += bytes;
}

size_t TunnelClient::backlog() const {
  return channel_ == nullptr ? early_.size() : channel_->backlog(*this);
}

void TunnelClient::end(std::string_view why) {
  multiplexer_.close(why);
  channel_ = nullptr;
  stream_.cancel();
  on_closed_();
}

}  // namespace coracle::nodeapi
