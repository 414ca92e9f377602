// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/local_image_store.h"

namespace coracle::control {

LocalImageStore::LocalImageStore(port_linux::Machine& machine, const node::ImageOptions& options)
    : machine_(machine),
      directory_(options.directory),
      images_(
          {machine.clock(), machine.disk(), machine.random(), machine.queues()}, options, *this) {}

Result<> LocalImageStore::open(Access access) {
  control_.open(images_);
  if (access == Access::kRead) return images_.open_read_only();
  TRY(machine_.disk().make_directories(directory_, 0711));
  Result<std::unique_ptr<port_linux::PidFile>> lock =
      port_linux::PidFile::take(directory_ + "/lock");
  if (!lock && lock.error().code == Code::kAlreadyExists)
    return fail(Code::kConflict, "another `coracle image` command is using " + directory_);
  lock_ = TRY(std::move(lock));
  return images_.open();
}

Result<std::string> LocalImageStore::ask(const std::vector<std::string>& words,
                                         NoticeCallback on_notice) {
  on_notice_ = std::move(on_notice);
  answer_.reset();
  ASSERT(control_.take(0, words));
  is_waiting_ = !answer_;
  if (is_waiting_) machine_.run();
  return *answer_;
}

void LocalImageStore::answer(uint64_t, const Result<std::string>& text) {
  // A daemon's refusal has this code too, and the exit status follows from it.
  answer_ = text ? text : fail(Code::kUnavailable, text.error().message);
  if (std::exchange(is_waiting_, false)) machine_.stop();
}

bool LocalImageStore::notify(uint64_t, const Notice& notice) {
  on_notice_(notice);
  return true;
}

}  // namespace coracle::control
