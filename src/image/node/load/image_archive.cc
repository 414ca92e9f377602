// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/load/image_archive.h"

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "image/api/string_list.h"
#include "image/node/load/archive_catalog.h"
#include "image/node/signature/signature_search.h"

namespace coracle::node {

namespace {

// The name annotation of an OCI layout is a whole reference or only a tag. A single word such as
// "app" is taken as a repository unless it looks like a version.
bool is_bare_tag(std::string_view name) {
  if (!api::is_image_tag(name)) return false;
  const std::string_view rest = name.starts_with('v') ? name.substr(1) : name;
  return name == "latest" || (!rest.empty() && rest[0] >= '0' && rest[0] <= '9') ||
         !api::parse_image_reference(name);
}

// "name:tag@digest" gives the image both the tag and the digest.
void add_name(Image& image, api::ImageReference reference) {
  if (!reference.digest.empty()) add_once(image.digests, reference.digest);
  if (!reference.tag.empty()) reference.digest.clear();
  add_once(image.names, reference.name());
}

Result<> name_by_request(Image& image, const ArchivedImage& archived, const std::string& name) {
  api::ImageReference reference = TRY(api::parse_image_reference(name));
  if (reference.tag.empty() && reference.digest.empty() && !archived.names.empty() &&
      api::is_image_tag(archived.names.front()))
    reference.tag = archived.names.front();
  add_name(image, std::move(reference));
  return {};
}

Result<> name_by_archive(Image& image,
                         const ArchivedImage& archived,
                         std::vector<std::string>& warnings) {
  for (const std::string& name : archived.names) {
    if (!is_bare_tag(name)) add_name(image, TRY(api::parse_image_reference(name)));
  }
  if (image.names.empty())
    warnings.push_back(join({"the archive gives image ", digest_hex(image.id).substr(0, 12),
                             archived.names.empty() ? " no name" : " only the tag ",
                             archived.names.empty() ? "" : archived.names.front(),
                             "; load it with --name REPOSITORY[:TAG]"}));
  return {};
}

Result<std::string> import_member(const ImportContext& context,
                                  const ArchiveFiles::Member& member,
                                  const ArchivedLayer& layer,
                                  const LayerIdentity& identity,
                                  const std::vector<std::string>& lower) {
  if (layer.size && *layer.size != member.size)
    return fail(Code::kCorrupt, "the blob does not have the size that the manifest states");
  const std::optional<std::string> name = find_layer(context.disk, context.paths, identity);
  if (name && context.disk.stat(context.paths.header_file(*name))) return *name;
  FileSource content = member.content();
  // The blob of an uncompressed layer is verified by its diff ID.
  const std::string digest = layer.digest == identity.diff_id ? "" : layer.digest;
  LayerImport import(context, identity);
  const Result<> unpacked = import.unpack({content, digest, archive_bytes_max(member.size)}, lower);
  if (!unpacked && name) return *name;  // it was unpacked again only for its tar headers
  if (!unpacked) return unpacked.error();
  return import.commit();
}

Result<> import_layers(const ImportContext& context,
                       const ArchiveFiles& files,
                       const ArchivedImage& archived,
                       Image& image) {
  if (archived.root.diff_ids.size() != archived.layers.size()) return layer_count_mismatch();
  for (const LayerIdentity& identity : layer_identities(archived.root.diff_ids)) {
    const ArchivedLayer& layer = archived.layers[image.layers.size()];
    const ArchiveFiles::Member member = TRY(files.member(layer.member));
    image.layers.push_back(TRY(import_member(context, member, layer, identity, image.layers)
                                   .with("layer " + identity.diff_id)));
    image.bytes += member.size;
  }
  return {};
}

}  // namespace

Result<LoadedArchive> load_archive(const ImportContext& context, const LoadRequest& request) {
  ArchiveFiles files(context);
  TRY(files.open(request.path));
  ArchiveCatalog catalog = TRY(read_catalog(files, *request.platform));
  if (!request.name.empty() && catalog.images.size() > 1)
    return fail(Code::kBadRequest, join({"--name needs an archive with one image; this one has ",
                                         std::to_string(catalog.images.size())}));
  LoadedArchive loaded{{}, std::move(catalog.warnings)};
  const std::vector<Signature> signatures = find_archive_signatures(files);
  for (ArchivedImage& archived : catalog.images) {
    Image image;
    image.id = digest_of(archived.config);
    image.digests = archived.digests;
    TRY(request.name.empty() ? name_by_archive(image, archived, loaded.warnings)
                             : name_by_request(image, archived, request.name));
    TRY(import_layers(context, files, archived, image));
    loaded.images.push_back({std::move(image), std::move(archived.config),
                             archived_signatures(files, signatures, archived.digests)});
  }
  return loaded;
}

}  // namespace coracle::node
