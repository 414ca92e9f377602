// SPDX-License-Identifier: GPL-2.0-or-later
// Prints the first IPv4 address of a name, as the C library that it is linked with finds it.
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>

int main(int count, char** arguments) {
  struct addrinfo* found;
  if (count != 2 || getaddrinfo(arguments[1], NULL, NULL, &found) != 0) return 1;
  while (found != NULL && found->ai_family != AF_INET)
    found = found->ai_next;
  if (found == NULL) return 1;
  return puts(inet_ntoa(((struct sockaddr_in*)found->ai_addr)->sin_addr)) < 0;
}
