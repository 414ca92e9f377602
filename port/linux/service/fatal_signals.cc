// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/fatal_signals.h"

#include <iterator>

namespace coracle::port_linux {
namespace {

constexpr size_t kSignalStackBytes = 64 * 1024;  // Its pages are not touched before a signal.

void (*fatal_signal_note)(int signal) = nullptr;
struct sigaction earlier_actions[std::size(kFatalSignals)];

void handle_fatal_signal(int signal, siginfo_t* info, void*) {
  fatal_signal_note(signal);
  for (size_t at = 0; at < std::size(kFatalSignals); ++at)
    ::sigaction(kFatalSignals[at], &earlier_actions[at], nullptr);
  // A fault recurs when the handler returns, with its address for the core dump.
  if (info->si_code <= 0 || signal == SIGTRAP) static_cast<void>(::raise(signal));
}

}  // namespace

void on_fatal_signal(void (*note)(int signal)) {
  fatal_signal_note = note;
  static char stack[kSignalStackBytes];  // The fault may be a stack overflow.
  stack_t alternate{};
  alternate.ss_sp = stack;
  alternate.ss_size = sizeof stack;
  ::sigaltstack(&alternate, nullptr);
  struct sigaction action {};
  action.sa_sigaction = handle_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (size_t at = 0; at < std::size(kFatalSignals); ++at)
    ::sigaction(kFatalSignals[at], &action, &earlier_actions[at]);
}

}  // namespace coracle::port_linux
