// SPDX-License-Identifier: GPL-2.0-or-later
// The program of the Pods of arm.py, which only waits. The counter recognizes the address of its first instruction.
  .arm
  .global _start
_start:
  mov r7, #29  // pause
1:
  svc #0
  b 1b
