// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/quarantine/quarantine.h"

#include <algorithm>
#include <atomic>
#include <cstring>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::api {
namespace {

template <size_t kCapacity>
struct Text {
  void set(std::string_view text) { size = static_cast<uint8_t>(text.copy(bytes, kCapacity)); }
  std::string_view view() const { return {bytes, std::min<size_t>(size, kCapacity)}; }
  bool is(std::string_view text) const { return view() == text.substr(0, kCapacity); }

  uint8_t size;
  char bytes[kCapacity];
};

struct Name {
  bool is(const Kind& of, std::string_view in, std::string_view called) const {
    return name.is(called) && ns.is(in) && plural.is(of.plural) && group.is(of.group);
  }
  bool is(const Name& other) const {
    return name.is(other.name.view()) && ns.is(other.ns.view()) && plural.is(other.plural.view()) &&
           group.is(other.group.view());
  }

  Text<63> plural;
  Text<63> version;
  Text<63> ns;
  Text<253> name;
  Text<253> group;
};

// Status updates and a deletion do not change what the object asks for.
struct Revision {
  void set(const Object& object) {
    uid.set(object.uid());
    version = object.version();
    generation = generation_of(object);
  }
  bool is(const Object& object) const {
    return uid.is(object.uid()) && (version == object.version() || object.deleting() ||
                                    (generation != 0 && generation == generation_of(object)));
  }
  static uint64_t generation_of(const Object& object) {
    return parse_unsigned(skim_value(object.text(), {"metadata", "generation"})).value_or(0);
  }

  uint64_t version;
  uint64_t generation;
  Text<47> uid;
};

struct Mark {
  volatile bool is_set;
  Text<46> component;
  Name name;
};

struct Record {
  uint32_t deaths;  // 0: the record is free
  Name name;
  Revision revision;  // that was worked on last, since the first death
  Text<255> components;
};

// The layout is private to one build and one boot. It is not a stored format.
struct Table {
  uint32_t size;
  uint32_t records_used;  // Those from here on are free.
  uint64_t oom_kills;     // when the process started
  volatile bool has_crashed;
  Text<47> boot_id;
  Mark marks[2];  // of the event loop, and of the thread that prepares Pods
  Record records[16];
};

constexpr uint32_t kDeathsMax = 2;

constinit Table* table = nullptr;
constinit std::atomic<bool> is_job_mark_taken = false;

std::span<Record> records() {
  if (table == nullptr) return {};
  return std::span(table->records)
      .first(std::min<size_t>(table->records_used, std::size(table->records)));
}

void free_record(Record& record) {
  record.deaths = 0;
  while (!records().empty() && records().back().deaths == 0)
    table->records_used = static_cast<uint32_t>(records().size() - 1);
}

// If all are in use, the one with fewest deaths gives way.
Record& record_for(const Name& name) {
  for (Record& each : records()) {
    if (each.deaths > 0 && each.name.is(name)) return each;
  }
  Record& record = *std::ranges::min_element(table->records, {}, &Record::deaths);
  record = {};
  record.name = name;
  table->records_used =
      std::max(table->records_used, static_cast<uint32_t>(&record - table->records + 1));
  return record;
}

void count_death(const Mark& mark) {
  Record& record = record_for(mark.name);
  ++record.deaths;
  const std::string_view known = record.components.view();
  const std::string_view component = mark.component.view();
  if (!has_word(known, ' ', component))
    record.components.set(join({known, known.empty() ? "" : " ", component}));
  LOG(kError,
      record.deaths < kDeathsMax ? "api: the daemon died while it worked on an object"
                                 : "api: object quarantined after repeated deaths of the daemon",
      kv("resource", mark.name.plural.view()), kv("namespace", mark.name.ns.view()),
      kv("name", mark.name.name.view()), kv("component", component));
}

volatile bool* set_mark(Mark& mark,
                        std::string_view component,
                        const Kind& kind,
                        std::string_view ns,
                        std::string_view name) {
  if (mark.is_set) return nullptr;
  mark.component.set(component);
  mark.name.plural.set(kind.plural);
  mark.name.version.set(kind.version);
  mark.name.group.set(kind.group);
  mark.name.ns.set(ns);
  mark.name.name.set(name);
  std::atomic_signal_fence(std::memory_order_seq_cst);  // The name is stored first.
  mark.is_set = true;
  before_object_work(component, name);
  return &mark.is_set;
}

}  // namespace

[[gnu::weak]] void before_object_work(std::string_view, std::string_view) {}

size_t quarantine_bytes() {
  return sizeof(Table);
}

void attach_quarantine(std::span<char> memory,
                       std::string_view boot_id,
                       std::optional<uint64_t> oom_kills) {
  ASSERT(memory.size() >= sizeof(Table));
  table = reinterpret_cast<Table*>(memory.data());
  if (table->size != sizeof(Table) || !table->boot_id.is(boot_id)) {
    if (table->size != 0) std::ranges::fill(memory, 0);
    table->size = sizeof(Table);
    table->boot_id.set(boot_id);
  }
  Mark* const marks = table->marks;
  if (marks[0].is_set && marks[1].is_set && marks[0].name.is(marks[1].name))
    marks[1].is_set = false;
  const bool may_be_own_fault = table->has_crashed || oom_kills != table->oom_kills;
  for (Mark& mark : table->marks) {
    if (mark.is_set && may_be_own_fault) count_death(mark);
    mark.is_set = false;
  }
  table->has_crashed = false;
  table->oom_kills = oom_kills.value_or(0);
}

void note_crash() {
  if (table != nullptr) table->has_crashed = true;
}

void detach_quarantine() {
  table = nullptr;
}

struct ObjectWork::Subject {
  const Kind& kind;
  std::string_view ns;
  std::string_view name;
  const Object* object;  // or, if it is null,
  const State* state;    // where it is found
};

ObjectWork::ObjectWork(std::string_view component, const Object& object) {
  begin(component, {object.kind(), object.ns(), object.name(), &object, nullptr});
}

ObjectWork::ObjectWork(std::string_view component, const State& state, const Key& key) {
  if (key.kind != nullptr) begin(component, {*key.kind, key.ns, key.name, nullptr, &state});
}

ObjectWork::ObjectWork(std::string_view component, const Change& change) {
  const Object& object = *change.after;
  if (change.type != ChangeType::kDeleted)
    begin(component, {object.kind(), object.ns(), object.name(), &object, nullptr});
}

ObjectWork::ObjectWork(std::string_view component,
                       std::string_view pod_namespace,
                       std::string_view pod_name) {
  if (table == nullptr || is_job_mark_taken.exchange(true)) return;
  is_marked_ = set_mark(table->marks[1], component, kPod, pod_namespace, pod_name);
  has_job_mark_ = true;
}

ObjectWork::~ObjectWork() {
  if (is_marked_ != nullptr) *is_marked_ = false;
  if (has_job_mark_) is_job_mark_taken = false;
}

void ObjectWork::begin(std::string_view component, const Subject& subject) {
  if (table == nullptr) return;
  for (Record& record : records()) {
    if (record.deaths == 0 || !record.name.is(subject.kind, subject.ns, subject.name)) continue;
    const ObjectRef object = subject.object != nullptr
                                 ? ObjectRef(subject.object)
                                 : subject.state->get(subject.kind, subject.ns, subject.name);
    if (!object) continue;
    if (!record.revision.is(*object)) {  // The next death is the second at this revision, at most.
      record.revision.set(*object);
      record.deaths = std::min(record.deaths, kDeathsMax - 1);
    }
    is_quarantined_ =
        record.deaths >= kDeathsMax && has_word(record.components.view(), ' ', component);
  }
  if (!is_quarantined_)
    is_marked_ = set_mark(table->marks[0], component, subject.kind, subject.ns, subject.name);
}

std::vector<QuarantinedObject> quarantined_objects(const State& state) {
  std::vector<QuarantinedObject> all;
  for (Record& record : records()) {
    if (record.deaths < kDeathsMax) continue;
    const Name& name = record.name;
    const Kind* kind = find_kind(name.group.view(), name.version.view(), name.plural.view());
    if (kind == nullptr) continue;
    ObjectRef object = state.get(*kind, name.ns.view(), name.name.view());
    if (!object || !record.revision.uid.is(object->uid())) {
      free_record(record);
    } else if (record.revision.is(*object)) {
      all.push_back({std::move(object), std::string(record.components.view())});
    }
  }
  return all;
}

bool has_quarantine_records() {
  return !records().empty();
}

void forget_single_deaths() {
  for (Record& record : records()) {
    if (record.deaths < kDeathsMax) free_record(record);
  }
}

}  // namespace coracle::api
