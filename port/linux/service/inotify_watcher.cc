// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/inotify_watcher.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <utility>

#include <dirent.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/log.h"

namespace coracle::port_linux {

namespace {

// An editor renames the old file, writes the new one and removes its temporary files within this.
constexpr Duration kFilesSettle = milliseconds(200);
constexpr Duration kWriterPauseMax = seconds(5);
constexpr Duration kFilesDelayMax = seconds(30);  // constant changes must not hide all of them
constexpr Duration kPollFilesEvery = seconds(20);
constexpr int kWatchDepthMax = 4;
constexpr uint32_t kAppears = IN_CREATE | IN_MOVED_TO;
constexpr uint32_t kDisappears = IN_DELETE | IN_MOVED_FROM;
constexpr uint32_t kSelf = IN_DELETE_SELF | IN_MOVE_SELF;
constexpr uint32_t kContentChanges = IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB;

bool is_symlink(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISLNK(status.st_mode);
}

}  // namespace

class InotifyWatcher::Watch final : public port::FileWatch, port::Alarm {
 public:
  Watch(InotifyWatcher& owner, std::string path, port::FileEvents& events, port::WatchScope scope)
      : owner_(owner),
        path_(std::move(path)),
        events_(events),
        scope_(scope),
        timer_(owner.clock_.timer(*this)) {
    while (path_.size() > 1 && path_.ends_with('/'))
      path_.pop_back();
    owner_.watches_.push_back(this);
    arm();
  }
  ~Watch() override {
    std::erase(owner_.watches_, this);
    for (const Target& target : targets_)
      owner_.release(target.descriptor);
  }

  bool uses(int descriptor) const {
    return std::ranges::count(targets_, descriptor, &Target::descriptor) > 0;
  }

  void take(int descriptor, uint32_t mask, std::string_view name) {
    const bool is_ours = std::ranges::any_of(targets_, [&](const Target& target) {
      return target.descriptor == descriptor && (mask & (target.mask | IN_IGNORED)) != 0 &&
             (target.only.empty() || name.empty() || target.only == name);
    });
    if (!is_ours && (mask & IN_Q_OVERFLOW) == 0) return;
    // An editor keeps its hidden swap file open.
    if ((mask & IN_MODIFY) != 0 && !name.starts_with('.')) writing_.emplace(descriptor, name);
    if ((mask & (IN_CLOSE_WRITE | kDisappears)) != 0)
      writing_.erase({descriptor, std::string(name)});
    const Mono now = owner_.clock_.now();
    if (!timer_->armed()) latest_ = now + kFilesDelayMax;
    timer_->arm(std::min(latest_, now + (writing_.empty() ? kFilesSettle : kWriterPauseMax)));
  }

 private:
  struct Target {
    int descriptor;
    uint32_t mask;
    std::string only;  // the entry that matters; empty: all
  };

  // The watches come first, so that no change during the listener's reading is lost.
  void on_alarm(port::Timer&) override {
    writing_.clear();
    arm();
    events_.on_files_changed();
  }

  void arm() {
    const std::vector<Target> before = std::exchange(targets_, {});
    const int earlier_error = std::exchange(error_, 0);
    if (!add_tree(path_, 0) || is_symlink(path_)) add_ancestor();
    for (const Target& target : before)
      owner_.release(target.descriptor);
    if (error_ == 0) return;
    if (earlier_error == 0)
      LOG(kWarn, "port: cannot watch a directory; reading it every 20 s", kv("path", path_),
          kv("error", std::string_view(std::strerror(error_))));
    latest_ = owner_.clock_.now() + kPollFilesEvery;
    timer_->arm(latest_);
  }

  bool add(const std::string& path, uint32_t mask, std::string only = {}) {
    const int descriptor = owner_.add(path, mask);
    if (descriptor >= 0) targets_.push_back({descriptor, mask, std::move(only)});
    if (descriptor < 0 && errno != ENOENT && errno != ENOTDIR && errno != ELOOP && errno != EACCES)
      error_ = errno;
    return descriptor >= 0;
  }

  bool add_tree(const std::string& path, int depth) {
    const bool has_contents = scope_ == port::WatchScope::kContents;
    if (!add(path, kAppears | kDisappears | kSelf | (has_contents ? kContentChanges : 0)))
      return false;
    DIR* const listing = has_contents && depth < kWatchDepthMax ? ::opendir(path.c_str()) : nullptr;
    if (listing == nullptr) return true;
    while (const dirent* entry = ::readdir(listing)) {
      if (entry->d_name[0] != '.' && entry->d_type != DT_REG)
        add_tree(join({path, "/", entry->d_name}), depth + 1);
    }
    ::closedir(listing);
    return true;
  }

  // The nearest directory that exists reports when the next part of the path appears.
  void add_ancestor() {
    for (std::string child = path_; child != "/" && child != ".";) {
      const size_t slash = child.rfind('/');
      std::string parent =
          slash == std::string::npos ? "." : child.substr(0, std::max<size_t>(slash, 1));
      if (!add(parent, kAppears | kDisappears | kSelf, child.substr(slash + 1))) {
        child = std::move(parent);
        continue;
      }
      // It may have appeared since the attempt to watch it.
      if (targets_.size() == 1 && error_ == 0 && ::access(child.c_str(), R_OK) == 0 &&
          (child == path_ || ::access((child + "/").c_str(), R_OK) == 0))
        take(targets_.back().descriptor, IN_CREATE, {});
      return;
    }
  }

  InotifyWatcher& owner_;
  std::string path_;
  port::FileEvents& events_;
  const port::WatchScope scope_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<Target> targets_;
  std::set<std::pair<int, std::string>> writing_;  // modified and not closed yet
  Mono latest_;                                    // of the next report
  int error_ = 0;                                  // why a watch is missing
};

InotifyWatcher::~InotifyWatcher() {
  poll_.reset();
  if (fd_ >= 0) ::close(fd_);
}

std::unique_ptr<port::FileWatch> InotifyWatcher::watch(const std::string& directory,
                                                       port::FileEvents& events,
                                                       port::WatchScope scope) {
  return std::make_unique<Watch>(*this, directory, events, scope);
}

int InotifyWatcher::add(const std::string& path, uint32_t mask) {
  if (fd_ < 0) {
    fd_ = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (fd_ < 0) return -1;
    poll_.reset(new uv_poll_t);
    ASSERT(uv_poll_init(loop_.uv(), poll_.get(), fd_) == 0);
    poll_->data = this;
    uv_poll_start(poll_.get(), UV_READABLE, on_readable);
  }
  return ::inotify_add_watch(fd_, path.c_str(), mask | IN_MASK_ADD);
}

void InotifyWatcher::release(int descriptor) {
  if (std::ranges::none_of(watches_, [&](const Watch* watch) { return watch->uses(descriptor); }))
    ::inotify_rm_watch(fd_, descriptor);
}

void InotifyWatcher::on_readable(uv_poll_t* poll, int, int) noexcept {
  static_cast<InotifyWatcher*>(poll->data)->read_events();
}

void InotifyWatcher::read_events() {
  char buffer[4096];
  const ssize_t bytes = ::read(fd_, buffer, sizeof buffer);
  for (size_t at = 0; bytes > 0 && at < static_cast<size_t>(bytes);) {
    inotify_event event{};
    std::memcpy(&event, buffer + at, sizeof event);
    const char* const name = buffer + at + sizeof event;
    for (Watch* watch : watches_)
      watch->take(event.wd, event.mask, {name, ::strnlen(name, event.len)});
    at += sizeof event + event.len;
  }
}

}  // namespace coracle::port_linux
