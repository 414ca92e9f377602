// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/image_record.h"

#include "api/pod/shared_images.h"
#include "base/bytes.h"
#include "cli/remote/command_call.h"
#include "storage/cli/volume_api.h"

namespace coracle::cli {

Result<> record_loaded_images(port_linux::Machine& machine,
                              ApiSession& session,
                              const std::string& node,
                              std::string_view output) {
  VolumeApi api(machine, session);
  const std::string path = "/api/v1/nodes/" + http::percent_encode(node);
  Document object;
  TRY(api.get(path, object));
  if (api::TagAuthority::of(object.root).is_server) return {};
  const std::string listing =
      TRY(command_output(machine, session, {node, "image-ls", {"--output=json"}}));
  json::Tree tree;
  const json::Node images = TRY(tree.parse(listing))["items"];
  for (size_t attempt = 1;; ++attempt) {
    api::TagAuthority authority = api::TagAuthority::of(object.root);
    for (const json::Node image : images) {
      const std::string_view name = image["name"].string();
      if (has_word(output, '\n', join({"loaded ", name})))
        authority.record(name, image["id"].string());
    }
    json::Tree patch;
    const json::Node metadata = patch.make_object().object("metadata");
    metadata.set("resourceVersion", object.root["metadata"]["resourceVersion"]);
    metadata.object("annotations").set(api::kSharedImagesAnnotation, authority.shared_images);
    Result<> patched = api.patch(path, patch.root());
    if (patched || !api.should_retry(attempt)) return patched;
    TRY(api.get(path, object));
  }
}

}  // namespace coracle::cli
