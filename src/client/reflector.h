// SPDX-License-Identifier: GPL-2.0-or-later
// Follows one list of objects by a watch that begins with the list itself (sendInitialEvents) and
// goes on from the last resourceVersion when it is cut off; 410 Expired begins anew. A list names
// what is already known by digests, and the server sends only the rest. A foreign server is asked
// for pages and then watched, which every version of Kubernetes can do.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/backoff.h"
#include "http/channel.h"

namespace coracle::client {

struct Selection {
  const api::Kind* kind = nullptr;
  std::string ns;    // empty: everywhere
  std::string name;  // empty: all
  std::string node;  // spec.nodeName; empty: any
  Duration every;    // > 0: not followed but read again after so long (one named object)
  std::string_view accept = "application/json";
  Duration bookmarks = {};  // how often; 0: never, and a watch that was cut off may have to list
  std::string_view own_node = {};  // of Nodes: all others come as api::node_view()
  bool is_foreign = false;         // the server is not Coracle's
  bool covers(const api::Object& object) const {
    return &object.kind() == kind && (ns.empty() || object.ns() == ns) &&
           (name.empty() || object.name() == name);
  }
};

class Reflector;

class Reflected {
 public:
  virtual const api::State& known() const = 0;
  virtual void on_list_begins(Reflector& from) = 0;
  virtual void on_unchanged(Reflector& from, const api::Object& object) = 0;  // of known()
  virtual void on_object(Reflector& from, api::ObjectRef object) = 0;
  virtual void on_gone(Reflector& from, const api::Object& last) = 0;
  // What was not told since on_list_begins and is not newer than `version` is gone.
  virtual void on_list_complete(Reflector& from, uint64_t version) = 0;
  // For a list of so many views that one checksum is cheaper than their digests: the version up to
  // which they are known, or else 0; and whether they have this sum. If so, all count as unchanged.
  virtual uint64_t checksum_version(const Reflector&) const { return 0; }
  virtual bool confirm_checksum(const Reflector&, uint64_t) { return false; }
  // The watch is over; run() it again at due().
  virtual void on_stopped(Reflector& from) = 0;

 protected:
  ~Reflected() = default;
};

class Reflector final : http::ClientEvents {
 public:
  Reflector(port::Clock& clock, Reflected& reflected, Selection selection)
      : clock_(clock),
        reflected_(reflected),
        selection_(std::move(selection)) {}
  Reflector(const Reflector&) = delete;
  Reflector& operator=(const Reflector&) = delete;

  void run(http::Channel& channel);
  const Selection& selection() const { return selection_; }
  bool is_fetching() const { return running() && (listing_ || polled()); }  // not only watching
  bool is_listing() const { return listing_; }
  bool running() const { return running_; }
  Mono due() const { return due_; }
  bool complete() const { return complete_; }  // the list was seen whole at least once
  // Complete, or the server has said no: nothing better will come soon.
  bool answered() const { return complete_ || refused_; }
  uint64_t version() const { return version_; }
  void remember(uint64_t version) { version_ = version; }  // of what was known before the start
  void list_again() {                                      // at the next run()
    listing_ = true;
    next_page_.clear();
  }
  const std::string& refusal() const {
    return refusal_;
  }  // the server's last message, if it said no
  const std::string& refusal_reason() const { return refusal_reason_; }  // of its first cause
  bool is_forbidden() const { return status_ == 403 || (selection_.is_foreign && status_ == 404); }
  bool unauthorized() const { return unauthorized_; }
  bool unavailable() const { return status_ == 503; }  // the server's last answer
  bool ahead() const { return ahead_; }                // of the server

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override { stop(why); }
  bool polled() const { return selection_.every.ns > 0; }
  std::string offer_known();
  void take_unchanged(std::string_view text);
  void take_read();
  void take_page();
  void complete_list(uint64_t version);
  void take_line(std::string_view line);
  void take_event(std::string_view type, json::Node object, std::string stored_text = {});
  void take_bookmark(json::Node object);
  void take_error(json::Node status);
  void stop(std::string_view why);
  std::string query() const;

  port::Clock& clock_;
  Reflected& reflected_;
  const Selection selection_;
  std::string rest_;                     // of a line not yet whole
  std::vector<api::ObjectRef> offered_;  // while a list is under way
  std::string refusal_;
  std::string refusal_reason_;
  std::string next_page_;  // the continue token
  uint64_t version_ = 0;
  int status_ = 0;
  bool listing_ = false;
  bool paging_ = false;  // the request under way is for a page
  bool running_ = false;
  bool complete_ = false;
  bool refused_ = false;
  bool ahead_ = false;
  bool unauthorized_ = false;
  bool bad_ = false;
  bool needs_digests_ = false;  // A checksum has not sufficed for this list.
  Mono began_;
  Mono due_;
  Backoff backoff_{milliseconds(250), seconds(10)};
  Handle request_;
};

}  // namespace coracle::client
