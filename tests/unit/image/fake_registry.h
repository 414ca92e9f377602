// SPDX-License-Identifier: GPL-2.0-or-later
// A registry in memory that speaks plain HTTP to simulated workers. It exists for what a real one
// cannot do: run in virtual time, beside a disk that loses power at a chosen write.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "port/sim/jobs.h"
#include "tests/unit/image/test_image.h"

namespace coracle::node {

inline constexpr std::string_view kMirrorEverything =
    "mirrors: {'*': {endpoint: ['http://registry.test']}}";

class FakeRegistry final : public port_sim::SocketPeer {
 public:
  explicit FakeRegistry(port_sim::SimQueues& workers) : workers_(workers) { workers.peer = this; }

  void put(const std::string& repository, const std::string& tag, const TestImage& image) {
    for (const std::string& content : image.contents())
      files[join({"/v2/", repository, "/blobs/", digest_of(content)})] = content;
    for (const std::string& name : {tag, digest_of(image.manifest)})
      files[join({"/v2/", repository, "/manifests/", name})] = image.manifest;
  }

  size_t count(std::string_view part) const {
    return static_cast<size_t>(std::ranges::count_if(
        requests, [&](const std::string& line) { return line.find(part) != std::string::npos; }));
  }

  Result<std::unique_ptr<port::Socket>> accept(const port::Endpoint& to) override {
    ++connects;
    if (times_out) return fail(Code::kTimeout, "timed out");
    // The default endpoint is HTTPS, which this one does not speak.
    if (to.port != 80) return fail(Code::kUnavailable, "not served");
    if (is_down) return fail(Code::kUnavailable, "connection refused");
    return std::unique_ptr<port::Socket>(std::make_unique<Connection>(*this));
  }

  std::map<std::string, std::string> files;       // by path
  std::map<std::string, std::string> next_pages;  // the Link header of a path
  std::string required_login;                     // "user:password"; empty: anyone may pull
  std::string forced_response;                    // answers every request if it is set
  bool compresses = false;                        // every body, with Content-Encoding
  bool is_down = false;
  bool times_out = false;
  uint64_t down_after_bytes = UINT64_MAX;
  Duration time_for_each_read;        // of 16 KiB
  Duration time_for_slow_names;       // of a request for a repository that begins with "slow"
  std::vector<std::string> requests;  // "GET /v2/..."
  uint64_t bytes_sent = 0;
  size_t connects = 0;

 private:
  class Connection final : public port::Socket {
   public:
    explicit Connection(FakeRegistry& registry) : registry_(registry) {}
    Result<> send(std::string_view bytes, Duration) override {
      if (bytes.find("/slow") != bytes.npos)
        registry_.workers_.report_delay = registry_.time_for_slow_names;
      response_ = registry_.respond(bytes);
      sent_ = 0;
      return {};
    }
    Result<size_t> receive(char* out, size_t bytes, Duration) override {
      if (registry_.bytes_sent >= registry_.down_after_bytes) registry_.is_down = true;
      if (registry_.is_down) return fail(Code::kUnavailable, "connection reset by peer");
      const size_t count = response_.copy(out, bytes, sent_);
      sent_ += count;
      registry_.bytes_sent += count;
      registry_.workers_.blocked = registry_.workers_.blocked + registry_.time_for_each_read;
      return count;
    }

   private:
    FakeRegistry& registry_;
    std::string response_;
    size_t sent_ = 0;
  };

  std::string respond(std::string_view request) {
    const std::vector<std::string_view> words = split(request, ' ');
    const std::string path(words[1].substr(0, words[1].find('?')));
    requests.push_back(join({words[0], " ", path}));
    if (!forced_response.empty()) return forced_response;
    if (!required_login.empty() &&
        request.find("Authorization: Basic " + base64(required_login) + "\r\n") == request.npos)
      return "HTTP/1.1 401 No\r\nWWW-Authenticate: Basic realm=\"r\"\r\nContent-Length: 0\r\n\r\n";
    const auto found = files.find(path);
    if (found == files.end()) return "HTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n";
    std::string_view body = found->second;
    std::string head = "HTTP/1.1 200 OK\r\nDocker-Content-Digest: " + digest_of(body);
    if (next_pages.contains(path)) head += "\r\nLink: <" + next_pages[path] + ">; rel=\"next\"";
    const std::string compressed = compresses ? gzip(found->second) : "";
    if (compresses) {
      head += "\r\nContent-Encoding: gzip";
      body = compressed;
    } else if (const size_t at = request.find("Range: bytes="); at != request.npos) {
      const std::string_view from = split(request.substr(at + 13), '-')[0];
      const std::string_view to = split(request.substr(at + 14 + from.size()), '\r')[0];
      const auto last = static_cast<size_t>(parse_unsigned(to).value_or(body.size() - 1));
      head = join({"HTTP/1.1 206 Part\r\nContent-Range: bytes ", from, "-", std::to_string(last),
                   "/", std::to_string(body.size())});
      body = body.substr(0, last + 1);
      body.remove_prefix(static_cast<size_t>(*parse_unsigned(from)));
    }
    return join({head, "\r\nContent-Length: ", std::to_string(body.size()), "\r\n\r\n",
                 words[0] == "HEAD" ? "" : body});
  }

  port_sim::SimQueues& workers_;
};

}  // namespace coracle::node
