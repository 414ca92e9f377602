// SPDX-License-Identifier: GPL-2.0-or-later
// Tells a crash or an abort from a kill, for a process that wants to leave a note of it.
#pragma once

#include <csignal>

namespace coracle::port_linux {

// The signals that a thread causes itself. It must not block them, or no handler runs.
inline constexpr int kFatalSignals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP};

// `note` must be async-signal-safe. After it, the signal has the effect that it had before. Call it
// once, on the main thread.
void on_fatal_signal(void (*note)(int signal));

}  // namespace coracle::port_linux
