// SPDX-License-Identifier: GPL-2.0-or-later
// The functions of glibc's _FORTIFY_SOURCE that Debian's libmnl and libnftnl call, without their checks.
#include <stdarg.h>
#include <stdio.h>

int __fprintf_chk(FILE* stream, int, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const int length = vfprintf(stream, format, arguments);
  va_end(arguments);
  return length;
}

int __snprintf_chk(char* buffer, size_t size, int, size_t, const char* format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const int length = vsnprintf(buffer, size, format, arguments);
  va_end(arguments);
  return length;
}
