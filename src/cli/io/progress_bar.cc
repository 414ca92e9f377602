// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/progress_bar.h"

#include <algorithm>
#include <cstdlib>

#include <unistd.h>

#include "api/commands/remote_commands.h"
#include "archive/space_guard.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"

namespace coracle::cli {
namespace {

constexpr size_t kBarColumns = 30;
constexpr std::string_view kEraseToEndOfLine = "\x1b[K";

std::string bar(uint64_t done, uint64_t total) {
  if (total == 0) return done == 0 ? "resolving..." : node::human_size(done);
  done = std::min(done, total);
  const auto filled = static_cast<size_t>(done * kBarColumns / total);
  return join({"[", std::string(filled, '#'), std::string(kBarColumns - filled, '-'), "] ",
               std::to_string(done * 100 / total), "%  ", node::human_size(done), " of ",
               node::human_size(total)});
}

}  // namespace

ProgressBar::ProgressBar()
    : is_terminal_(::isatty(STDERR_FILENO) == 1 ||
                   std::getenv(api::kShowProgressVariable) != nullptr) {}

void ProgressBar::on_notice(const control::Notice& notice) {
  if (!notice.warning.empty()) {
    erase();
    print_error(join({"warning: ", notice.warning, "\n"}));
  } else if (is_terminal_) {
    is_shown_ = true;
    print_error(join({"\r", bar(notice.done, notice.total), kEraseToEndOfLine}));
  }
}

void ProgressBar::show_bytes(uint64_t done, uint64_t total) {
  if (done > 0 && std::exchange(shown_mebibytes_, done >> 20) != done >> 20)
    on_notice({{}, done, total});
}

void ProgressBar::erase() {
  if (std::exchange(is_shown_, false)) print_error(join({"\r", kEraseToEndOfLine}));
}

}  // namespace coracle::cli
