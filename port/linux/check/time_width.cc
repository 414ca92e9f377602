// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/check/time_width.h"

#include <algorithm>
#include <cstring>
#include <ctime>

#include <elf.h>

#include "base/bytes.h"
#include "port/linux/disk.h"

namespace coracle::port_linux {
namespace {

constexpr std::string_view kNarrowTimeFunctions =
    "time gettimeofday clock_gettime gmtime_r localtime_r stat stat64 fstat fstat64 lstat lstat64 "
    "fstatat fstatat64 __xstat __xstat64 __fxstat __fxstat64";

// Empty if the file is shorter.
template <class T>
std::vector<T> read_elf_table(port::File& file, uint32_t offset, size_t count) {
  constexpr size_t kTableBytesMax = 4 << 20;
  if (count > kTableBytesMax / sizeof(T)) return {};
  std::vector<T> table(count);
  const auto got = file.read_at(offset, reinterpret_cast<char*>(table.data()), count * sizeof(T));
  if (!got || *got != count * sizeof(T)) table.clear();
  return table;
}

// The toolchain's libraries serve programs of both widths.
bool is_toolchain_library(std::string_view name) {
  return std::ranges::any_of(split("ld- libc. libc- libm. libm- libstdc++ libgcc libpthread", ' '),
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

std::vector<std::string> loaded_libraries() {
  std::vector<std::string> paths;
  const Result<std::string> maps = RealDisk().read_file("/proc/self/maps", 1 << 20);
  if (!maps) return paths;
  for (const std::string_view line : split(*maps, '\n')) {
    const size_t start = line.find('/');
    if (start == std::string_view::npos) continue;
    const std::string_view name = line.substr(line.rfind('/') + 1);
    if (name.find(".so") == std::string_view::npos || is_toolchain_library(name)) continue;
    if (paths.empty() || paths.back() != line.substr(start)) paths.emplace_back(line.substr(start));
  }
  return paths;
}

}  // namespace

bool imports_32_bit_time(const std::string& path) {
  const auto opened = RealDisk().open(path, port::OpenMode::kRead, 0);
  if (!opened) return false;
  port::File& file = **opened;
  const auto header = read_elf_table<Elf32_Ehdr>(file, 0, 1);
  if (header.empty() || std::memcmp(header[0].e_ident, ELFMAG, SELFMAG) != 0 ||
      header[0].e_ident[EI_CLASS] != ELFCLASS32)
    return false;
  const auto sections = read_elf_table<Elf32_Shdr>(file, header[0].e_shoff, header[0].e_shnum);
  const auto table = std::ranges::find(sections, Elf32_Word{SHT_DYNSYM}, &Elf32_Shdr::sh_type);
  if (table == sections.end() || table->sh_link >= sections.size()) return false;
  const Elf32_Shdr& strings = sections[table->sh_link];
  std::vector<char> names = read_elf_table<char>(file, strings.sh_offset, strings.sh_size);
  names.push_back('\0');
  return std::ranges::any_of(
      read_elf_table<Elf32_Sym>(file, table->sh_offset, table->sh_size / sizeof(Elf32_Sym)),
      [&](const Elf32_Sym& symbol) {
        return symbol.st_shndx == SHN_UNDEF && symbol.st_name < names.size() &&
               has_word(kNarrowTimeFunctions, ' ', &names[symbol.st_name]);
      });
}

Finding check_time_width(const std::vector<std::string>& other_programs) {
  std::string narrow = sizeof(time_t) < sizeof(int64_t) ? "coracle" : "";
  std::vector<std::string> paths = loaded_libraries();
  paths.insert(paths.end(), other_programs.begin(), other_programs.end());
#ifdef __UCLIBC__
  paths.clear();  // it has one width for all programs, under the same names
#endif
  for (const std::string& path : paths) {
    if (imports_32_bit_time(path))
      narrow += join({narrow.empty() ? "" : ", ", path.substr(path.rfind('/') + 1)});
  }
  Finding finding{"dates after 2038", "", false, narrow.empty(), {}, {}};
  if (finding.present) return finding;
  finding.detail = join({"32-bit time_t in ", narrow, "; fails from 2038-01-19 on"});
  finding.remedy =
      "build these with a 64-bit time_t (Debian 13; Buildroot: BR2_TIME_BITS_64, or musl)";
  return finding;
}

}  // namespace coracle::port_linux
