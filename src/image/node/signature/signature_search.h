// SPDX-License-Identifier: GPL-2.0-or-later
// Finds cosign's signatures in a registry or an archive. Both formats are layers of a manifest: a
// simple-signing payload with the signature in an annotation, or a Sigstore bundle. It blocks.
#pragma once

#include <string>
#include <vector>

#include "image/api/signatures.h"

namespace coracle::node {

class ArchiveFiles;
class RegistrySession;

// Adds those of one manifest or index. It fails only if the registry does not answer.
Result<> find_registry_signatures(RegistrySession& session,
                                  std::string_view digest,
                                  std::vector<Signature>& found);

// Those of all images in an OCI layout.
std::vector<Signature> find_archive_signatures(const ArchiveFiles& files);
// The ImageSignatures::text() of the archive's image with these manifests and indexes.
std::string archived_signatures(const ArchiveFiles& files,
                                const std::vector<Signature>& all,
                                const std::vector<std::string>& digests);

}  // namespace coracle::node
