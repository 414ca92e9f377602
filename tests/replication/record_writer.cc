// SPDX-License-Identifier: GPL-2.0-or-later
// record_writer FILE ADDRESS: appends numbered records, and sends each to UDP port 9000 of ADDRESS
// once it is synced. record_writer FILE -COUNT: prints the seconds for so many records.
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/random.h>
#include <unistd.h>

int main(int argc, char** argv) {
  constexpr int kRecordBytes = 32;
  if (argc != 3) return 2;
  const long count = argv[2][0] == '-' ? std::strtol(argv[2] + 1, nullptr, 10) : -1;
  const int file = open(argv[1], O_RDWR | O_CREAT, 0644);
  const int out = socket(AF_INET, SOCK_DGRAM, 0);
  const sockaddr_in judge{AF_INET, htons(9000), {inet_addr(argv[2])}, {}};
  unsigned writer = 0;
  if (file < 0 || getrandom(&writer, sizeof writer, 0) < 0 || syncfs(file) != 0) return 1;
  const auto start = std::chrono::steady_clock::now();
  const long first = lseek(file, 0, SEEK_END) / kRecordBytes;
  for (long number = first; number != first + count; ++number) {
    char record[2 * kRecordBytes];
    std::snprintf(record, sizeof record, "%022ld %08x\n", number, writer);
    if (pwrite(file, record, kRecordBytes, number * kRecordBytes) != kRecordBytes ||
        fdatasync(file) != 0) {
      std::perror("write");
      return 1;
    }
    if (count >= 0) continue;
    sendto(out, record, kRecordBytes, 0, reinterpret_cast<const sockaddr*>(&judge), sizeof judge);
    usleep(100'000);
  }
  std::printf("%f\n",
              std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
  return 0;
}
