// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/check/time_width.h"

#include <cstddef>
#include <cstring>

#include <elf.h>
#include <gtest/gtest.h>

#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

// A 32-bit library with one dynamic symbol.
std::string library_with(const char* symbol, Elf32_Section section = SHN_UNDEF) {
  struct Library {
    Elf32_Ehdr header;
    Elf32_Shdr sections[2];
    Elf32_Sym symbol;
    char names[32];
  } file{};
  std::memcpy(file.header.e_ident, ELFMAG, SELFMAG);
  file.header.e_ident[EI_CLASS] = ELFCLASS32;
  file.header.e_shoff = offsetof(Library, sections);
  file.header.e_shnum = 2;
  file.sections[0] = {0, SHT_DYNSYM, 0, 0, offsetof(Library, symbol), sizeof file.symbol,
                      1, 0,          0, 0};
  file.sections[1] = {0, SHT_STRTAB, 0, 0, offsetof(Library, names), sizeof file.names, 0, 0, 0, 0};
  file.symbol.st_shndx = section;
  std::strncpy(file.names, symbol, sizeof file.names - 1);
  return {reinterpret_cast<const char*>(&file), sizeof file};
}

TEST(TimeWidth, NamesAProgramThatImportsThe32BitFunctions) {
  LinuxPort port;
  const std::string path = port.scratch() + "/crun";
  const auto is_narrow = [&](const std::string& content) {
    EXPECT_TRUE(port.disk().write_file(path, content, 0600));
    return imports_32_bit_time(path);
  };
  EXPECT_FALSE(is_narrow(library_with("__stat64_time64")));
  EXPECT_FALSE(is_narrow(library_with("stat64", 1))) << "it defines the function";
  EXPECT_FALSE(is_narrow(library_with("stat64").substr(0, 100)));
  EXPECT_FALSE(is_narrow("#!/bin/sh\n"));
  EXPECT_TRUE(is_narrow(library_with("stat64")));
  const Finding finding = check_time_width({path});
  EXPECT_FALSE(finding.present);
  EXPECT_NE(finding.detail.find("crun; fails from 2038"), std::string::npos) << finding.detail;
}

}  // namespace
}  // namespace coracle::port_linux
