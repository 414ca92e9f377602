// SPDX-License-Identifier: GPL-2.0-or-later
// A QEMU plugin that counts every instruction of an ARMv7 Linux board with one core, by thread and
// by chain of calls. The kernel's instructions go to the function that it serves or interrupts.
// Arguments: directory=DIR, and NAME=ADDRESS for each name in kEvents.
//
// An interval ends at `pod_entry`, or when the board is idle and DIR/request exists. Its counts go
// to DIR/interval.N, in lines of "ID PARENT FUNCTION CALLS USER KERNEL", parents first.
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <unistd.h>

// Version 1 of the interface, as in QEMU 7.2. Debian 12 has no package with its header.
extern "C" {
int qemu_plugin_version = 1;
void qemu_plugin_register_vcpu_tb_trans_cb(uint64_t, void (*)(uint64_t, void*));
void qemu_plugin_register_vcpu_tb_exec_cb(void*, void (*)(unsigned, void*), int, void*);
void qemu_plugin_register_vcpu_insn_exec_inline(void*, int, void*, uint64_t);
void qemu_plugin_register_vcpu_mem_cb(
    void*, void (*)(unsigned, uint32_t, uint64_t, void*), int, int, void*);
size_t qemu_plugin_tb_n_insns(const void*);
uint64_t qemu_plugin_tb_vaddr(const void*);
void* qemu_plugin_tb_get_insn(const void*, size_t);
uint64_t qemu_plugin_insn_vaddr(const void*);
size_t qemu_plugin_insn_size(const void*);
char* qemu_plugin_insn_disas(const void*);
}

namespace {

constexpr int kNoRegisters = 0, kInlineAdd = 0, kAnyAccess = 3;
constexpr uint64_t kKernelStart = 0xbf000000;
constexpr size_t kDepthMax = 200;

enum class Event : uint8_t { kNone, kSwitch, kNewProgram, kIdle, kPodEntry };
const std::map<std::string, Event> kEvents = {{"__switch_to", Event::kSwitch},
                                              {"ret_from_fork", Event::kNewProgram},
                                              {"begin_new_exec", Event::kNewProgram},
                                              {"arch_cpu_idle", Event::kIdle},
                                              {"pod_entry", Event::kPodEntry}};

struct Block {
  uint64_t start = 0, end = 0;
  Event event = Event::kNone;
  bool ends_in_call = false;
  bool is_plt_entry = false;
};

struct Node {
  size_t id = 0, parent = 0;  // A thread's first node is its own parent.
  uint64_t function = 0, calls = 0, user = 0, kernel = 0;
  std::map<uint64_t, Node*> callees;
  bool written = false;
};

struct Frame {
  Node* node;
  uint64_t return_address;
};

struct Thread {
  std::vector<Frame> stack;
  const Block* caller = nullptr;
};

std::string directory;
std::map<uint64_t, Event> events;
std::deque<Block> blocks;
std::deque<Node> nodes;
std::map<uint64_t, Thread> threads;
Thread* current;
uint64_t executed;  // since the start of the last block
uint64_t* account;  // where those belong

Node* add_node(size_t parent, uint64_t function) {
  Node& node = nodes.emplace_back();
  node.id = nodes.size() - 1;
  node.parent = parent;
  node.function = function;
  return &node;
}

void start_program() {
  *current = {.stack = {{add_node(nodes.size(), 0), 0}}};
}

void switch_thread(unsigned, uint32_t, uint64_t address, void*) {
  current = &threads[address];
  if (current->stack.empty()) start_program();
}

void end_interval() {
  static int number = 0;
  const std::string partial = directory + "/partial";
  std::ofstream out(partial);
  for (Node& node : nodes) {
    if (std::exchange(node.written, true) && node.user + node.kernel == 0) continue;
    out << node.id << ' ' << node.parent << ' ' << node.function << ' ' << node.calls << ' '
        << node.user << ' ' << node.kernel << '\n';
    node.calls = node.user = node.kernel = 0;
  }
  out.close();
  const std::string name = directory + "/interval." + std::to_string(number++);
  if (!out || std::rename(partial.c_str(), name.c_str()) != 0) std::abort();
}

// A tail call counts as part of its caller.
void follow_calls(const Block& block) {
  if (block.is_plt_entry) return;
  std::vector<Frame>& stack = current->stack;
  const Block* caller = std::exchange(current->caller, block.ends_in_call ? &block : nullptr);
  if (caller == nullptr) {
    if (stack.back().return_address == block.start) stack.pop_back();
    return;
  }
  const bool resumed_after_fault = block.start >= caller->start && block.start < caller->end;
  if (resumed_after_fault || stack.size() == kDepthMax) return;
  Node*& callee = stack.back().node->callees[block.start];
  if (callee == nullptr) callee = add_node(stack.back().node->id, block.start);
  callee->calls++;
  stack.push_back({callee, caller->end});
}

void enter_block(unsigned, void* data) {
  const Block& block = *static_cast<const Block*>(data);
  *account += std::exchange(executed, 0);
  if (block.event == Event::kNewProgram) start_program();
  if (block.event == Event::kPodEntry) end_interval();
  if (block.event == Event::kIdle && unlink((directory + "/request").c_str()) == 0) end_interval();
  if (block.start < kKernelStart) follow_calls(block);
  Node& node = *current->stack.back().node;
  account = block.start < kKernelStart ? &node.user : &node.kernel;
}

std::string disassemble(const void* instruction) {
  char* text = qemu_plugin_insn_disas(instruction);
  std::string copy = text;
  std::free(text);
  return copy;
}

// __switch_to has the next thread in r2, so the address of its first load there names that thread.
void watch_switch(void* translation) {
  for (size_t i = 0; i < qemu_plugin_tb_n_insns(translation); i++) {
    void* instruction = qemu_plugin_tb_get_insn(translation, i);
    if (disassemble(instruction).find("[r2") == std::string::npos) continue;
    qemu_plugin_register_vcpu_mem_cb(instruction, switch_thread, kNoRegisters, kAnyAccess, nullptr);
    return;
  }
}

void translate(uint64_t, void* translation) {
  void* instruction = nullptr;
  for (size_t i = 0; i < qemu_plugin_tb_n_insns(translation); i++) {
    instruction = qemu_plugin_tb_get_insn(translation, i);
    qemu_plugin_register_vcpu_insn_exec_inline(instruction, kInlineAdd, &executed, 1);
  }
  Block& block = blocks.emplace_back();
  block.start = qemu_plugin_tb_vaddr(translation);
  block.end = qemu_plugin_insn_vaddr(instruction) + qemu_plugin_insn_size(instruction);
  if (events.contains(block.start)) block.event = events[block.start];
  if (block.event == Event::kSwitch) watch_switch(translation);
  if (block.start < kKernelStart) {
    const std::string last = disassemble(instruction);
    block.ends_in_call = last.starts_with("bl ") || last.starts_with("blx ");
    block.is_plt_entry = last.starts_with("ldr pc, [ip");
  }
  qemu_plugin_register_vcpu_tb_exec_cb(translation, enter_block, kNoRegisters, &block);
}

}  // namespace

extern "C" int qemu_plugin_install(uint64_t id, const void*, int count, char** arguments) {
  for (int i = 0; i < count; i++) {
    const std::string argument = arguments[i];
    const std::string name = argument.substr(0, argument.find('='));
    const std::string value = argument.substr(name.size() + 1);
    if (name == "directory") directory = value;
    if (kEvents.contains(name))
      events[std::strtoull(value.c_str(), nullptr, 16)] = kEvents.at(name);
  }
  if (directory.empty() || events.size() != kEvents.size()) return 1;
  switch_thread(0, 0, 0, nullptr);
  account = &nodes.front().kernel;
  qemu_plugin_register_vcpu_tb_trans_cb(id, translate);
  return 0;
}
