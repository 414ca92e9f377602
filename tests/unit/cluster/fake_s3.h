// SPDX-License-Identifier: GPL-2.0-or-later
// An S3 server in memory for the sockets of the simulator. Of a signature it checks only the time.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "http/s3/signature.h"
#include "http/syntax.h"
#include "port/sim/jobs.h"

namespace coracle::cluster {

class FakeS3 final : public port_sim::SocketPeer {
 public:
  explicit FakeS3(port_sim::SimQueues& queues) : queues_(queues) { queues.peer = this; }

  Result<std::unique_ptr<port::Socket>> accept(const port::Endpoint&) override {
    return std::unique_ptr<port::Socket>(std::make_unique<Connection>(*this));
  }

  std::map<std::string, std::string> objects;  // of the bucket "b"
  Wall now = unix_time(4'000'000'000);
  int requests = 0;
  int outage_begin = 0;  // The first of these requests takes effect; none is answered.
  int outage_end = 0;
  std::string refused_method;
  std::string endless;  // If set, every response repeats this, once a second.
  bool corrupts = false;
  bool lists_without_end = false;

 private:
  struct Connection final : port::Socket {
    explicit Connection(FakeS3& owner) : server(owner) {}
    Result<> send(std::string_view bytes, Duration) override {
      request += bytes;
      return {};
    }
    Result<size_t> receive(char* out, size_t bytes, Duration) override {
      if (!request.empty()) response = server.respond(std::exchange(request, {}));
      if (response.empty() && !server.endless.empty()) {
        server.queues_.blocked = server.queues_.blocked + seconds(1);
        response = server.endless;
      }
      const size_t count = response.copy(out, bytes);
      response.erase(0, count);
      return count;
    }
    FakeS3& server;
    std::string request;
    std::string response;
  };

  static std::string field(const std::string& text, const std::string& before) {
    const size_t at = text.find(before);
    if (at == std::string::npos) return {};
    std::string value =
        text.substr(at, text.find_first_of("& \r", at + before.size()) - at).substr(before.size());
    for (size_t slash = 0; (slash = value.find("%2F")) != std::string::npos;)
      value.replace(slash, 3, "/");
    return value;
  }

  std::string reply(int status, const std::string& body = {}) const {
    return join({"HTTP/1.1 ", std::to_string(status), " X\r\nDate: ", http::http_date(now),
                 "\r\nContent-Length: ", std::to_string(body.size()), "\r\n\r\n", body});
  }

  // Two entries a page.
  std::string list(const std::string& prefix, std::string after) const {
    std::string xml;
    int count = 0;
    for (const auto& [key, bytes] : objects) {
      const std::string name = key.substr(0, key.find('/', prefix.size()));
      if (!key.starts_with(prefix) || name <= after || ++count > 2) continue;
      xml += name == key ? join({"<Contents><Key>", key, "</Key></Contents>"})
                         : join({"<CommonPrefixes><Prefix>", name, "/</Prefix></CommonPrefixes>"});
      after = name;
    }
    if (lists_without_end) after = std::to_string(requests);
    if (count > 2 || lists_without_end)
      xml += join({"<IsTruncated>true</IsTruncated><NextContinuationToken>", after,
                   "</NextContinuationToken>"});
    return join({"<ListBucketResult>", xml, "</ListBucketResult>"});
  }

  std::string serve(const std::string& request) {
    const std::string head = request.substr(0, request.find("\r\n\r\n") + 4);
    const std::string method = head.substr(0, head.find(' '));
    const std::string key = field(head, " /b/");
    if (method == refused_method ||
        !field(head, "x-amz-date: ").starts_with(http::basic_iso8601(now).substr(0, 8)))
      return reply(403);
    if (key.starts_with('?'))
      return reply(200, list(field(head, "prefix="), field(head, "token=")));
    if (method == "PUT") objects[key] = request.substr(head.size() + (corrupts ? 1 : 0));
    if (!objects.contains(key)) return reply(404);
    if (method == "DELETE") objects.erase(key);
    return reply(200, method == "GET" ? objects[key] : "");
  }

  std::string respond(const std::string& request) {
    if (!endless.empty()) return "HTTP/1.1 200 OK\r\n\r\n";
    if (++requests < outage_begin || requests >= outage_end) return serve(request);
    if (requests == outage_begin) serve(request);
    return {};
  }

  port_sim::SimQueues& queues_;
};

}  // namespace coracle::cluster
