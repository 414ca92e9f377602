// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/slice_publisher.h"

#include <algorithm>
#include <utility>

#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"

namespace coracle::node {
namespace {

// A device chooses its own strings. Anything but printable ASCII becomes '?'.
void put_attribute(json::Node attributes, std::string_view name, std::string_view value) {
  constexpr size_t kAttributeBytesMax = 64;
  std::string text(value.substr(0, kAttributeBytesMax));
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < ' ' || static_cast<unsigned char>(c) >= 0x7f) c = '?';
  }
  attributes.object(name).set("string", text);
}

// Every device has every attribute: one that is missing would make a selector fail.
void put_device(json::Node row, const PublishedDevice& published) {
  const LocalDevice& device = published.device;
  const DeviceAttributes& sysfs = device.attributes;
  row.set("name", device.name);
  const json::Node attributes = row.object("attributes");
  put_attribute(attributes, api::kResourceAttribute, device.resource);
  put_attribute(attributes, "path", device.path);
  put_attribute(attributes, "subsystem", sysfs.subsystem);
  put_attribute(attributes, "driver", sysfs.driver);
  put_attribute(attributes, "idVendor", sysfs.vendor_id);
  put_attribute(attributes, "idProduct", sysfs.product_id);
  put_attribute(attributes, "manufacturer", sysfs.manufacturer);
  put_attribute(attributes, "product", sysfs.product);
  put_attribute(attributes, "serial", sysfs.serial);
  put_attribute(attributes, "usbPort", sysfs.usb_port);
  put_attribute(attributes, "usbInterface", sysfs.usb_interface);
  for (const PublishedDevice::Taint& taint : published.taints) {
    const json::Node made = row.array("taints").append_object();
    made.set("key", taint.key);
    if (!taint.value.empty()) made.set("value", taint.value);
    made.set("effect", "NoSchedule");
  }
}

}  // namespace

SlicePublisher::SlicePublisher(api::Client& client,
                               port::Clock& clock,
                               std::string node_name,
                               Callback<> on_ready)
    : client_(client),
      node_name_(std::move(node_name)),
      writer_(client, clock, {{milliseconds(200), seconds(30)}}, std::move(on_ready)) {}

std::string SlicePublisher::name_of(int64_t index) const {
  return api::slice_name_prefix(node_name_) + std::to_string(index);
}

void SlicePublisher::publish(const std::vector<PublishedDevice>& devices, int64_t& slices) {
  constexpr size_t kEach = api::kTaintedSliceDevicesMax;
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  const auto wanted = static_cast<int64_t>((devices.size() + kEach - 1) / kEach);
  if (std::exchange(deleted_, -1) == slices - 1 && slices > 0) --slices;
  slices = std::max(slices, wanted);
  if (writer_.is_busy() || !node) return;
  written_.resize(static_cast<size_t>(wanted));
  for (int64_t index = 0; index < wanted; ++index) {
    json::Tree tree;
    const json::Node spec = tree.make_object();
    spec.set("driver", api::kDeviceDriver);
    spec.set("nodeName", node_name_);
    const json::Node pool = spec.object("pool");
    pool.set("name", node_name_);
    pool.set("generation", 1);
    pool.set("resourceSliceCount", wanted);
    const size_t first = static_cast<size_t>(index) * kEach;
    for (size_t at = first; at < std::min(first + kEach, devices.size()); ++at)
      put_device(spec.array("devices").append_object(), devices[at]);
    if (write(*node, index, spec)) return;
  }
  if (slices == wanted && client_.state().get(api::kResourceSlice, {}, name_of(slices))) ++slices;
  if (slices > wanted) submit(api::CallVerb::kDelete, slices - 1, {});
}

// False if the stored slice is as wanted.
bool SlicePublisher::write(const api::Object& node, int64_t index, json::Node spec) {
  const std::string name = name_of(index);
  const api::ObjectRef stored = client_.state().get(api::kResourceSlice, {}, name);
  json::Tree tree;
  const json::Node slice = stored ? stored->parse(tree) : tree.make_object();
  for (const json::Node device : slice["spec"]["devices"]) {
    for (const json::Node taint : device["taints"])
      taint.remove("timeAdded");  // kube-apiserver sets it
  }
  const json::Node owners = slice.object("metadata").array("ownerReferences");
  if (json::equal(slice["spec"], spec) && owners.first()["uid"].string() == node.uid())
    return false;
  Written& last = written_[static_cast<size_t>(index)];
  std::string body = join({node.uid(), json::write(spec)});
  if (stored && stored->version() == last.version && body == last.body) return false;
  last = {std::move(body), 0};
  slice.set("apiVersion", "resource.k8s.io/v1");
  slice.set("kind", "ResourceSlice");
  slice["metadata"].set("name", name);
  owners.clear();
  const json::Node owner = owners.append_object();
  owner.set("apiVersion", "v1");
  owner.set("kind", "Node");
  owner.set("name", node_name_);
  owner.set("uid", node.uid());
  owner.set("controller", true);
  slice.set("spec", spec);
  submit(stored ? api::CallVerb::kUpdate : api::CallVerb::kCreate, index, json::write(slice));
  return true;
}

void SlicePublisher::submit(api::CallVerb verb, int64_t index, std::string body) {
  api::Call call;
  call.verb = verb;
  call.key = {&api::kResourceSlice, {}, name_of(index)};
  call.body = std::move(body);
  deleting_ = verb == api::CallVerb::kDelete ? index : -1;
  writer_.submit(std::move(call), [this, index](Result<api::ObjectRef> answer) {
    on_answer(static_cast<size_t>(index), std::move(answer));
  });
}

void SlicePublisher::on_answer(size_t index, Result<api::ObjectRef> answer) {
  const Code code = answer ? Code::kInternal : answer.error().code;
  // The Node authorizer refuses what does not exist.
  const bool is_gone = deleting_ >= 0 && (code == Code::kNotFound || code == Code::kForbidden);
  if (answer || is_gone) {
    deleted_ = deleting_;
    if (answer && *answer && index < written_.size())
      written_[index].version = (*answer)->version();
    has_warned_ = false;
    // The watch may show a deletion later than its answer.
    if (deleting_ >= 0) writer_.pause(seconds(1));
    return;
  }
  if (code == Code::kConflict || code == Code::kAlreadyExists || std::exchange(has_warned_, true))
    return;
  log_api_error("node: cannot publish the devices as a ResourceSlice", answer.error());
}

}  // namespace coracle::node
