// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/cdi.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/search.h"
#include "json/strict.h"
#include "node/device/cdi_edits.h"

namespace coracle::node {

namespace {

constexpr size_t kCdiFileBytesMax = 512 * 1024;

Result<json::Node> read_cdi_file(port::Disk& disk, const std::string& path, json::Tree& tree) {
  if (TRY(disk.stat(path)).type != port::FileType::kFile)
    return fail(Code::kBadRequest, "it is not a regular file");
  const std::string text = TRY(disk.read_file(path, kCdiFileBytesMax));
  const json::Node spec = TRY(json::parse_strict(tree, text));
  TRY(json::check_fields(spec, "cdiVersion:s kind:s annotations:o devices:O containerEdits:o"));
  std::string_view version = spec["cdiVersion"].string();
  if (version.starts_with('v')) version.remove_prefix(1);
  if (!version.starts_with("0.") && !version.starts_with("1."))
    return fail(Code::kBadRequest, "cdiVersion must be 0.x or 1.x");
  return spec;
}

// YAML reads `name: 0` as a number.
std::string qualified_cdi_name(json::Node spec, json::Node device) {
  const json::Node name = device["name"];
  return join({spec["kind"].string().substr(0, 512), "=",
               name.is_integer() ? json::write(name) : std::string(name.string())});
}

// Finds the file of each device. Only one file is in memory at a time.
class CdiSearch {
 public:
  CdiSearch(port::Disk& disk, const std::vector<std::string>& names)
      : disk_(disk),
        names_(names),
        files_(names.size()) {}
  Result<std::vector<std::string>> run(const std::vector<std::string>& directories);

 private:
  Result<> search_file(const std::string& path, const std::vector<std::string>& overriding);

  port::Disk& disk_;
  const std::vector<std::string>& names_;
  std::vector<std::string> files_;  // for each name
  std::string skipped_;
};

Result<std::vector<std::string>> CdiSearch::run(const std::vector<std::string>& directories) {
  std::string searched;
  for (size_t i = directories.size(); i-- > 0;) {
    searched += join({searched.empty() ? "" : " or ", directories[i]});
    const Result<std::vector<std::string>> listed = disk_.list(directories[i]);
    if (!listed && listed.error().code == Code::kNotFound) continue;
    if (!listed) return listed.error();
    const std::vector<std::string> overriding = files_;
    for (const std::string& name : *listed) {
      if (name.ends_with(".json") || name.ends_with(".yaml"))
        TRY(search_file(join({directories[i], "/", name}), overriding));
      else if (const std::string lower = lower_case(name);
               skipped_.size() < 512 &&
               (contains(lower, ".json") || contains(lower, ".yaml") || contains(lower, ".yml")))
        skipped_ += join(
            {"; skipped ", directories[i], "/", name, ": its name must end with .json or .yaml"});
    }
  }
  for (size_t i = 0; i < names_.size(); ++i) {
    if (files_[i].empty())
      return fail(Code::kNotFound,
                  join({"no file in ", searched, " defines the CDI device ", names_[i], skipped_}));
  }
  return std::move(files_);
}

Result<> CdiSearch::search_file(const std::string& path,
                                const std::vector<std::string>& overriding) {
  json::Tree tree;
  const Result<json::Node> spec = read_cdi_file(disk_, path, tree);
  if (!spec) {
    if (skipped_.size() < 512) skipped_ += join({"; skipped ", path, ": ", spec.error().message});
    return {};
  }
  for (const json::Node device : (*spec)["devices"]) {
    const std::string name = qualified_cdi_name(*spec, device);
    for (size_t i = 0; i < names_.size(); ++i) {
      if (names_[i] != name || !overriding[i].empty()) continue;
      if (!files_[i].empty())
        return fail(Code::kConflict, join({"the CDI device ", name, " is defined twice, in ",
                                           files_[i], " and ", path}));
      files_[i] = path;
    }
  }
  return {};
}

Result<> add_cdi_device(port::Disk& disk,
                        json::Node spec,
                        std::string_view name,
                        ContainerDevices& devices) {
  for (const json::Node device : spec["devices"]) {
    if (qualified_cdi_name(spec, device) != name) continue;
    TRY(json::check_fields(device, "name:x annotations:o containerEdits:o"));
    return add_cdi_edits(disk, device["containerEdits"], devices);
  }
  return fail(Code::kConflict, "the file has changed meanwhile");
}

// The edits of the file itself apply once, before those of its devices.
Result<> add_cdi_file(port::Disk& disk,
                      const std::string& path,
                      const std::vector<std::string>& files,
                      ContainerDevices& devices) {
  json::Tree tree;
  const json::Node spec = TRY(read_cdi_file(disk, path, tree));
  TRY(add_cdi_edits(disk, spec["containerEdits"], devices));
  for (size_t i = 0; i < files.size(); ++i) {
    const std::string& name = devices.cdi.names[i];
    if (files[i] == path) TRY(add_cdi_device(disk, spec, name, devices).with(name));
  }
  return {};
}

}  // namespace

bool is_cdi_device_name(std::string_view name) {
  const size_t slash = name.find('/');
  const size_t equals = name.find('=');
  return name.size() <= 512 && equals != name.npos && slash > 0 && slash < equals &&
         slash + 1 < equals && equals + 1 < name.size() &&
         lower_case(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.:/=") ==
             name.npos;
}

Result<> resolve_cdi_devices(port::Disk& disk, ContainerDevices& devices) {
  if (devices.cdi.names.empty()) return {};
  const std::vector<std::string> files =
      TRY(CdiSearch(disk, devices.cdi.names).run(devices.cdi.directories));
  for (auto file = files.begin(); file != files.end(); ++file) {
    if (std::ranges::find(files, *file) == file)
      TRY(add_cdi_file(disk, *file, files, devices).with(*file));
  }
  return {};
}

}  // namespace coracle::node
