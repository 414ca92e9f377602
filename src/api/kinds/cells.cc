// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/cells.h"

#include <map>

#include "api/selector.h"

namespace coracle::api {
std::string time_since(json::Node time, Wall now) {
  const std::optional<Wall> at = parse_rfc3339(time.string());
  return at ? human_duration(now - *at) : "<unknown>";
}

std::string labels_text(json::Node map) {
  std::map<std::string_view, std::string_view> sorted;
  for (json::Node label : map)
    sorted[label.key()] = label.string();
  if (sorted.empty()) return "<none>";
  std::string text;
  for (const auto& [key, value] : sorted) {
    add_listed(text, key);
    text.append("=").append(value);
  }
  return text;
}

std::string shown_and_more(std::string_view shown, size_t count, size_t most) {
  std::string text(shown);
  if (count > most) text.append(" + ").append(std::to_string(count - most)).append(" more...");
  return text;
}

void add_listed(std::string& list, std::string_view item) {
  if (!list.empty()) list.push_back(',');
  list.append(item);
}

std::string joined_members(json::Node list, std::string_view member) {
  std::string text;
  for (json::Node entry : list)
    add_listed(text, entry[member].string());
  return text;
}

std::string listed(json::Node strings) {
  std::string text;
  for (const json::Node each : strings)
    add_listed(text, each.string());
  return text.empty() ? std::string("<none>") : text;
}

void phase_cell(json::Node object, Wall, json::Writer& out) {
  if (object["metadata"]["deletionTimestamp"]) return out.value("Terminating");
  out.value(object["status"]["phase"].string());
}

void attributes_class_cell(json::Node object, Wall, json::Writer& out) {
  out.value(object["spec"]["volumeAttributesClassName"].string("<unset>"));
}

void ready_replicas_cell(json::Node object, Wall, json::Writer& out) {
  out.value(join({std::to_string(object["status"]["readyReplicas"].integer()), "/",
                  std::to_string(object["spec"]["replicas"].integer())}));
}

void age_cell(json::Node object, Wall now, json::Writer& out) {
  out.value(time_since(object["metadata"]["creationTimestamp"], now));
}

void template_containers_cell(json::Node object, Wall, json::Writer& out) {
  out.value(joined_members(object["spec"]["template"]["spec"]["containers"], "name"));
}

void template_images_cell(json::Node object, Wall, json::Writer& out) {
  out.value(joined_members(object["spec"]["template"]["spec"]["containers"], "image"));
}

void write_selector(json::Node selector, json::Writer& out) {
  const std::string text = LabelSelector::from_object(selector).text();
  out.value(text.empty() ? std::string_view("<none>") : text);
}

void label_selector_cell(json::Node object, Wall, json::Writer& out) {
  write_selector(object["spec"]["selector"], out);
}

}  // namespace coracle::api
