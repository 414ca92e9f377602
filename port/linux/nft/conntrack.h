// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/linux/os_error.h"
#include "port/packet_filter.h"

namespace coracle::port_linux {

enum class Flows : uint8_t { kAll, kUnanswered };

// Deletes the tracked UDP flows that a change of services left behind: those to a virtual port that
// do not end at one of its backends, even if they began before it, and those that no service leads
// any more. TCP flows to vanished backends end by themselves, unless their service
// has resets_connections or they were never answered. Flows that lead to a backend are
// never touched. Returns how many it deleted.
Result<size_t> flush_stale_flows(const port::Ruleset& ruleset, Flows flows = Flows::kAll);

// The kernel tracks nothing while no table needs it, as after `nft flush ruleset`. If it then
// resumes a connection at a retransmission, all acknowledgments count as invalid for good, and are
// dropped. This makes it treat the Pods' existing TCP connections like those whose start it has not
// seen. Returns their number.
Result<size_t> relax_window_checks(const port::Ruleset& ruleset);

// How many flows may use up 1/32 of the memory, up to what kube-proxy asks for on any machine.
uint64_t flows_for(uint64_t memory_bytes);
// Lets the kernel track that many: by itself it takes 4,096 on a device with 512 MiB, and then
// drops what is new. Never lowers it. Only the machine's first network namespace may; others share
// its limit.
void allow_flows();

// kube-proxy's timeouts for established and half-closed TCP connections, unless the host has
// changed the kernel's defaults.
void set_flow_timeouts();

}  // namespace coracle::port_linux
