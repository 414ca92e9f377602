// SPDX-License-Identifier: GPL-2.0-or-later
// Prints the numbers of the system calls that the container's seccomp filter refuses with EPERM,
// without making any. A second filter answers SECCOMP_RET_TRACE to each marked call, which means
// ENOSYS without a tracer; an error from the container's filter takes precedence over that.
#include <cerrno>
#include <cstddef>
#include <cstdio>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>

int main() {
  constexpr unsigned long kMark = 0x5ecc0000;
  sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[5])),
                         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kMark, 0, 1),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  const sock_fprog filter = {4, rules};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return 1;
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) return 1;
  for (long call = 0; call <= 450; ++call) {  // Linux 6.1
    if (call > 334 && call < 424) continue;   // unassigned, or exempt from seccomp
    if (syscall(call, 0L, 0L, 0L, 0L, 0L, kMark) < 0 && errno == EPERM) std::printf("%ld\n", call);
  }
  syscall(-1, 0L, 0L, 0L, 0L, 0L, 0L);  // leaves no mark in a register
  return 0;
}
