// SPDX-License-Identifier: GPL-2.0-or-later
// Writes entries of a claim. Unlike those of a layer they get exactly their metadata, or fail.
#pragma once

#include <string>

#include "archive/tar.h"
#include "port/disk.h"

namespace coracle::node {

// The attributes of a file without those that belong to its host, such as SELinux labels.
Result<port::Attributes> portable_attributes(port::Tree& tree, const std::string& path);

// Refuses what cannot be restored, and decodes the names of attributes as GNU tar does.
Result<> adapt_archived_entry(TarEntry& entry);

// A directory, symlink, FIFO or device. It replaces what is there, but a directory stays one.
Result<> create_without_content(port::Tree& tree, const std::string& path, const TarEntry& entry);

// Sets the owner, mode, attributes and modification time, as far as they differ.
Result<> restore_metadata(port::Tree& tree, const std::string& path, const TarEntry& entry);

}  // namespace coracle::node
