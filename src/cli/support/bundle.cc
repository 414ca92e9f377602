// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/support/bundle.h"

#include <algorithm>
#include <span>

#include "archive/tar_header.h"
#include "base/bytes.h"
#include "cli/io/printable.h"
#include "http/gzip.h"

namespace coracle::cli {

std::string Bundle::compressed_entry(std::string_view name, std::string_view content) const {
  node::TarEntry entry;
  entry.name = join({"coracle-support/", name});
  entry.mode = 0600;
  entry.size = content.size();
  entry.extents = {{0, entry.size}};
  entry.modified = unix_time(created_.seconds());
  return http::gzip(join(
      {nodeapi::tar_header(entry), content, std::string(nodeapi::tar_padding(entry.size), '\0')}));
}

void Bundle::add_file(std::string_view name, std::string_view redacted_content) {
  entries_ += compressed_entry(name, redacted_content);
}

void Bundle::report(Section section, std::string_view subject, std::string_view text) {
  sections_[section].emplace_back(subject, trim(text));
}

std::string Bundle::summary() const {
  constexpr std::string_view kHeadings[] = {"Problems", "Nodes that could not be reached",
                                            "Workloads and volumes that are not ready",
                                            "Not collected"};
  constexpr size_t kLineBytesMax = 500;
  constexpr size_t kWorkloadsShownMax = 30;
  std::string out = join({"Support bundle of ", rfc3339(created_), "\n"});
  for (size_t at = 0; at < kSections; ++at) {
    out += join({"\n", kHeadings[at], sections_[at].empty() ? ": none\n" : ":\n"});
    const size_t count = sections_[at].size();
    const size_t shown = at == kWorkloads ? std::min(count, kWorkloadsShownMax) : count;
    for (const auto& [subject, text] : std::span(sections_[at]).first(shown))
      out +=
          printable(join({"- ", subject, ": ", redactor_.scrub(text).substr(0, kLineBytesMax)})) +
          "\n";
    if (shown < count)
      out += join({"- and ", std::to_string(count - shown), " more; see objects/\n"});
  }
  return out;
}

std::string Bundle::archive() const {
  return join({compressed_entry("summary.txt", summary()), entries_,
               http::gzip(std::string(2 * nodeapi::kTarBlockBytes, '\0'))});
}

}  // namespace coracle::cli
