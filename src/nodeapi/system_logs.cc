// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/system_logs.h"

#include <utility>

#include "base/bytes.h"
#include "cluster/status_answer.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kLogRequestsMax = 4;
constexpr size_t kListingBytesMax = 256 * 1024;

class LogFile final : public node::ByteSource {
 public:
  LogFile(std::unique_ptr<port::File> file, uint64_t size)
      : file_(std::move(file)),
        content_(*file_, 0, size) {}
  Result<size_t> read(char* out, size_t bytes) override { return content_.read(out, bytes); }

 private:
  std::unique_ptr<port::File> file_;
  node::FileSource content_;
};

struct LogEntry {
  std::string listing;
  std::unique_ptr<node::ByteSource> file = {};
};

// In the form of Go's file server. The names are percent-encoded, so they cannot hold markup.
std::string log_listing(port::Tree& tree,
                        const std::string& path,
                        const std::vector<std::string>& names) {
  std::string page = "<!doctype html>\n<pre>\n";
  for (const std::string& name : names) {
    if (page.size() > kListingBytesMax) return page + "(truncated)\n</pre>\n";
    const Result<port::FileStat> found = tree.stat(join({path, "/", name}));
    const bool is_directory = found && found->type == port::FileType::kDirectory;
    const std::string link = http::percent_encode(name) + (is_directory ? "/" : "");
    page += join({"<a href=\"", link, "\">", link, "</a>\n"});
  }
  return page + "</pre>\n";
}

Result<LogEntry> open_log_entry(port::Disk& disk,
                                const std::string& directory,
                                const std::string& path) {
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
  const port::FileStat found = TRY(tree->stat(path));
  if (found.type == port::FileType::kDirectory)
    return LogEntry{log_listing(*tree, path, TRY(tree->list(path)))};
  if (found.type != port::FileType::kFile)
    return fail(Code::kForbidden, "only regular files and directories are served");
  auto file = TRY(tree->open(path, port::OpenMode::kRead, 0));
  return LogEntry{{}, std::make_unique<LogFile>(std::move(file), found.size)};
}

}  // namespace

SystemLogs::SystemLogs(port::Disk& disk, port::JobQueues& queues, std::string directory)
    : disk_(disk),
      directory_(std::move(directory)),
      job_queue_(queues.create("system-logs", port::Priority::kLow)) {}

Result<> SystemLogs::begin(const http::Request& request, http::Response& response) {
  if (request.method != "GET") return fail(Code::kMethodNotAllowed, "method not allowed");
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == "query")
      return fail(Code::kBadRequest, "log queries are not supported; ask for /logs/FILE");
  }
  if (lookups_.size() + transfers_.size() >= kLogRequestsMax)
    return fail(Code::kTooManyRequests, "too many log files are being sent; try again later");
  const auto open = [&disk = disk_, directory = directory_,
                     path = "." + request.path.substr(std::string_view("/logs").size())] {
    return open_log_entry(disk, directory, path);
  };
  const auto reply = [this, &response](Result<LogEntry> entry) {
    lookups_.erase(&response);
    if (!entry) return cluster::answer_status(response, entry.error());
    if (entry->file == nullptr)
      return response.answer(200, "text/html; charset=utf-8", entry->listing);
    const http::Header headers[] = {{"content-type", "text/plain"}};
    response.start(200, headers);
    transfers_.begin(response, std::move(entry->file));
  };
  job_queue_->submit(lookups_[&response], port::make_job(port::IfCancelled::kSkip, open, reply));
  return {};
}

void SystemLogs::on_gone(http::Response& response) {
  lookups_.erase(&response);
  transfers_.on_gone(response);
}

}  // namespace coracle::nodeapi
