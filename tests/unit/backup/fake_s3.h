// SPDX-License-Identifier: GPL-2.0-or-later
// An S3 server in memory for the sockets of the simulator. Of a signature it checks only the time.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "backup/s3/signature.h"
#include "base/bytes.h"
#include "http/syntax.h"
#include "pki/digest.h"
#include "port/sim/jobs.h"

namespace coracle::backup {

class FakeS3 final : public port_sim::SocketPeer {
 public:
  struct Object {
    std::string bytes;
    Wall modified;
  };

  explicit FakeS3(port_sim::SimQueues& queues) : queues_(queues) { queues.peer = this; }
  Result<std::unique_ptr<port::Socket>> accept(const port::Endpoint&) override {
    return std::unique_ptr<port::Socket>(std::make_unique<Connection>(*this));
  }

  std::map<std::string, Object> objects;  // of the bucket "b"
  Wall now = unix_time(4'000'000'000);
  int requests = 0;
  uint64_t traffic = 0;  // in both directions
  int outage_begin = 0;  // The first of these requests takes effect; none is answered.
  int outage_end = 0;
  std::string refused_method;
  std::string unavailable_key;  // until the client has given up on it once
  std::string endless;          // If set, every response repeats this, once a second.
  bool corrupts = false;        // The bodies of requests lose a byte on their way.
  bool lists_without_end = false;

 private:
  static constexpr int kEntriesPerPage = 5;

  struct Connection final : port::Socket {
    explicit Connection(FakeS3& owner) : server(owner) {}
    Result<> send(std::string_view bytes, Duration) override {
      request += bytes;
      server.traffic += bytes.size();
      return {};
    }
    Result<size_t> receive(char* out, size_t bytes, Duration) override {
      if (!request.empty()) {
        response = server.respond(std::exchange(request, {}));
        sent = 0;
      }
      if (sent == response.size() && !server.endless.empty()) {
        server.queues_.blocked = server.queues_.blocked + seconds(1);
        response = server.endless;
        sent = 0;
      }
      const size_t count = response.copy(out, bytes, sent);
      sent += count;
      server.traffic += count;
      return count;
    }
    FakeS3& server;
    std::string request;
    std::string response;
    size_t sent = 0;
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
  std::string list(const std::string& head) const {
    const std::string prefix = field(head, "prefix=");
    const bool has_delimiter = !field(head, "delimiter=").empty();
    std::string after = field(head, "token=");
    std::string xml;
    int count = 0;
    for (const auto& [key, object] : objects) {
      const std::string name = has_delimiter ? key.substr(0, key.find('/', prefix.size())) : key;
      if (!key.starts_with(prefix) || name <= after || ++count > kEntriesPerPage) continue;
      xml += name != key ? join({"<CommonPrefixes><Prefix>", name, "/</Prefix></CommonPrefixes>"})
                         : join({"<Contents><Key>", key, "</Key><Size>",
                                 std::to_string(object.bytes.size()), "</Size><LastModified>",
                                 rfc3339(object.modified), "</LastModified></Contents>"});
      after = name;
    }
    if (lists_without_end) after = std::to_string(requests);
    if (count > kEntriesPerPage || lists_without_end)
      xml += join({"<IsTruncated>true</IsTruncated><NextContinuationToken>", after,
                   "</NextContinuationToken>"});
    return join({"<ListBucketResult>", xml, "</ListBucketResult>"});
  }
  // As in a bucket with Object Lock, the checksum is required.
  std::string put(const std::string& key, const std::string& head, std::string body) {
    pki::Md5 md5;
    md5.add(body);
    if (field(head, "content-md5: ") != base64(md5.finish()))
      return reply(400, "<Code>BadDigest</Code>");
    objects[key] = {std::move(body), now};
    return reply(200);
  }
  std::string get(const std::string& bytes, const std::string& head) const {
    const std::string range = field(head, "range: bytes=");
    const uint64_t first = *parse_unsigned(range.substr(0, range.find('-')));
    const uint64_t last = *parse_unsigned(range.substr(range.find('-') + 1));
    if (first >= bytes.size()) return reply(416);
    return reply(206,
                 bytes.substr(static_cast<size_t>(first), static_cast<size_t>(last + 1 - first)));
  }
  std::string serve(const std::string& request) {
    const std::string head = request.substr(0, request.find("\r\n\r\n") + 4);
    const std::string method = head.substr(0, head.find(' '));
    const std::string key = field(head, " /b/");
    if (method == refused_method ||
        !field(head, "x-amz-date: ").starts_with(basic_iso8601(now).substr(0, 8)))
      return reply(403);
    if (std::exchange(last_key_, key) == unavailable_key && key != unavailable_key)
      unavailable_key.clear();
    if (key == unavailable_key && !key.empty()) return reply(503);
    if (key.starts_with('?')) return reply(200, list(head));
    if (method == "PUT") return put(key, head, request.substr(head.size() + (corrupts ? 1 : 0)));
    if (!objects.contains(key)) return reply(404);
    if (method == "DELETE") objects.erase(key);
    return method == "GET" ? get(objects[key].bytes, head) : reply(200);
  }
  std::string respond(const std::string& request) {
    if (!endless.empty()) return "HTTP/1.1 200 OK\r\n\r\n";
    if (++requests < outage_begin || requests >= outage_end) return serve(request);
    if (requests == outage_begin) serve(request);
    return {};
  }

  port_sim::SimQueues& queues_;
  std::string last_key_;
};

}  // namespace coracle::backup
