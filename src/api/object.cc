// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/object.h"

#include <charconv>

#include "api/crd/custom_kinds.h"
#include "api/skim.h"
#include "base/assert.h"
#include "base/search.h"
#include "json/stored.h"
#include "json/writer.h"

namespace coracle::api {
namespace {

constexpr std::string_view kMetadataKey = "\"metadata\":{";

// Position just behind `"metadata":{`; npos if the text is not in normal form. Kinds and versions
// are plain words, so the first occurrence of the key is the object's own.
size_t metadata_begin(std::string_view text) {
  const size_t key = text.substr(0, 256).find(kMetadataKey);
  return key == std::string_view::npos ? key : key + kMetadataKey.size();
}

struct Identity {
  std::string_view ns;
  std::string_view name;
  std::string_view uid;
  bool deleting = false;
  bool has_owners = false;
  size_t metadata_end = 0;
};

bool read_member(Skimmer& skimmer, Identity& identity) {
  std::string_view key;
  if (!skimmer.take_string(key) || !skimmer.take(':')) return false;
  if (key == "name") return skimmer.take_string(identity.name);
  if (key == "namespace") return skimmer.take_string(identity.ns);
  if (key == "uid") return skimmer.take_string(identity.uid);
  if (key == "resourceVersion") return false;
  if (key == "deletionTimestamp") identity.deleting = true;
  if (key == "ownerReferences") identity.has_owners = skimmer.rest().starts_with("[{");
  return skimmer.skip_value();
}

// What the text of a custom resource says that it is: its own version of the kind that its key
// told of.
const Kind* custom_kind_of(const Kind& kind, std::string_view text) {
  Skimmer skimmer(text);
  std::string_view name;
  std::string_view version;
  if (!skimmer.take("{\"kind\":") || !skimmer.take_string(name)) return nullptr;
  if (!skimmer.take(",\"apiVersion\":") || !skimmer.take_string(version)) return nullptr;
  if (!version.starts_with(kind.group) || version.substr(kind.group.size(), 1) != "/")
    return nullptr;
  return intern_custom_kind(kind.group, kind.plural, version.substr(kind.group.size() + 1), name,
                            kind.namespaced);
}

bool read_identity(const Kind& kind, std::string_view text, Identity& identity) {
  if (text.size() < 2 || text.back() != '}') return false;
  Skimmer skimmer(text);
  std::string_view name;
  std::string_view version;
  if (!skimmer.take("{\"kind\":") || !skimmer.take_string(name) || name != kind.name) return false;
  if (!skimmer.take(",\"apiVersion\":") || !skimmer.take_string(version)) return false;
  if (version != group_version(kind) || !skimmer.take(',') || !skimmer.take(kMetadataKey))
    return false;
  if (skimmer.take('}')) return true;
  do {
    if (!read_member(skimmer, identity)) return false;
  } while (skimmer.take(','));
  identity.metadata_end = text.size() - skimmer.rest().size();
  return skimmer.take('}');
}

// Names are checked before they are stored and need no escapes; anything else is damage.
bool is_plain(std::string_view text) {
  return text.find('\\') == std::string_view::npos;
}

void write_members(json::Writer& writer,
                   std::string& out,
                   json::Node object,
                   std::initializer_list<std::string_view> but) {
  for (json::Node child : object) {
    bool dropped = false;
    for (std::string_view name : but)
      dropped = dropped || child.key() == name;
    if (dropped) continue;
    writer.key(child.key());
    writer.raw({});
    json::write_to(out, child);
  }
}

}  // namespace

void Object::write_to(std::string& out) const {
  splice_version(out, text_, version_);
}

json::Node Object::parse(json::Tree& tree) const {
  Result<json::Node> root = json::parse_stored(tree, text_);
  ASSERT(root);
  char version[24];
  const auto end = std::to_chars(version, version + sizeof version, version_);
  (*root)["metadata"].set("resourceVersion", std::string_view(version, end.ptr));
  return *root;
}

json::Node parse_part(const Object& object,
                      std::initializer_list<std::string_view> path,
                      json::Tree& tree) {
  const std::string_view text = skim_value(object.text(), path);
  if (text.empty()) return {};
  const Result<json::Node> value = json::parse_stored(tree, text);
  return value ? *value : json::Node();
}

Result<ObjectRef> make_object(const Kind& kind, std::string text, uint64_t version) {
  ObjectRef reference;
  Object* object = new Object();
  reference = ObjectRef(object);
  object->kind_ = kind.is_custom ? custom_kind_of(kind, text) : &kind;
  if (object->kind_ == nullptr) return fail(Code::kCorrupt, "object is not in normal form");
  object->version_ = version;
  // Whoever put it together may have left as much room behind it; the copy has none.
  if (text.capacity() > text.size() + text.size() / 16) {
    object->text_ = std::string_view(text);
  } else {
    object->text_ = std::move(text);
  }
  Identity identity;
  if (!read_identity(*object->kind_, object->text_, identity) || !is_plain(identity.ns) ||
      !is_plain(identity.name) || !is_plain(identity.uid)) {
    return fail(Code::kCorrupt, "object is not in normal form");
  }
  object->ns_ = identity.ns;
  object->name_ = identity.name;
  object->uid_ = identity.uid;
  object->deleting_ = identity.deleting;
  object->has_owners_ = identity.has_owners;
  object->metadata_end_ = static_cast<uint32_t>(identity.metadata_end);
  return reference;
}

std::string_view node_of(const Object& pod) {
  if (!contains(pod.after_metadata(), "\"nodeName\":\"")) return {};
  return skim(pod.text(), {"spec", "nodeName"});
}

namespace {

// Up to this size, the stored text escapes <, > and & as Go does, at six bytes each. Earlier
// releases stored nothing larger, so the text of no existing object changes.
constexpr size_t kHtmlEscapedBytesMax = 1536 * 1024;

// In place, because defaults can have made the text several times as large as any that is stored.
void remove_html_escapes(std::string& text) {
  size_t size = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string_view escape = std::string_view(text).substr(at, text[at] == '\\' ? 6 : 0);
    if (escape == "\\u003c" || escape == "\\u003e" || escape == "\\u0026") {
      text[size++] = escape[5] == 'c' ? '<' : escape[5] == 'e' ? '>' : '&';
      at += 5;
      continue;
    }
    text[size++] = text[at];
    if (!escape.empty()) text[size++] = text[++at];  // the escaped character may be a backslash
  }
  text.resize(size);
}

}  // namespace

std::string normal_text(const Kind& kind, json::Node object) {
  std::string out;
  out.reserve(2048);
  json::Writer writer(out);
  writer.begin_object();
  writer.member("kind", kind.name);
  writer.member("apiVersion", group_version(kind));
  writer.key("metadata");
  writer.begin_object();
  write_members(writer, out, object["metadata"], {"resourceVersion"});
  writer.end_object();
  write_members(writer, out, object, {"kind", "apiVersion", "metadata"});
  writer.end_object();
  if (out.size() <= kHtmlEscapedBytesMax) return out;
  remove_html_escapes(out);
  if (out.size() < out.capacity() / 2) std::string(out).swap(out);
  return out;
}

Result<ObjectRef> seal(const Kind& kind, json::Node object, uint64_t version) {
  return make_object(kind, normal_text(kind, object), version);
}

void splice_version(std::string& out, std::string_view text, uint64_t version) {
  const size_t begin = metadata_begin(text);
  ASSERT(begin != std::string_view::npos);
  char digits[24];
  const auto end = std::to_chars(digits, digits + sizeof digits, version);
  const bool alone = text.substr(begin, 1) == "}";
  out.reserve(out.size() + text.size() + 44);
  out.append(text.substr(0, begin));
  out.append("\"resourceVersion\":\"");
  out.append(digits, end.ptr);
  out.append(alone ? "\"" : "\",");
  out.append(text.substr(begin));
}

}  // namespace coracle::api
