// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/run_command.h"

#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/clock.h"
#include "port/linux/disk.h"
#include "port/linux/sandbox/process_tree.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kSaidBytesMax = 4096;
constexpr size_t kSocketPathBytesMax = 100;
constexpr Duration kLookAgain = milliseconds(20);
// What a command leaves behind may hold its pipes for ever; what was written before is in them.
constexpr Duration kDrain = milliseconds(100);
constexpr const char* kFiles[] = {".json", ".pid"};

struct Pipe {
  Fd read;
  Fd write;
};

Result<Pipe> make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "pipe");
  return Pipe{Fd(ends[0]), Fd(ends[1])};
}

}  // namespace

RunCommand::RunCommand(ShimSandboxes& owner, std::string path, port::CommandEvents& events)
    : Stdio(owner.loop()),
      owner_(owner),
      path_(std::move(path)),
      events_(events),
      timer_(LoopClock(owner.loop()).timer(*this)) {}

// Without a terminal nobody would hang up. The command may run before crun has written who it is.
RunCommand::~RunCommand() {
  if (!exited_ && process_ != nullptr && !(is_terminal_ && terminal_.valid())) {
    const int64_t command = pid();
    if (command <= 0) kill_children_of(process_->pid());
    if (command > 0 && kills_descendants_)
      owner_.kill_process_tree({command, process_->pid(), std::move(output_pipes_), mark_});
    else
      kill(command > 0 ? command : process_->pid());
  }
  RealDisk disk;
  console_.reset();
  for (const char* suffix : kFiles)
    static_cast<void>(disk.remove(path_ + suffix));
  if (!console_path_.empty()) static_cast<void>(disk.remove(console_path_));
}

Result<> RunCommand::start(const port::CommandOptions& options,
                           const std::string& directory,
                           int64_t shim) {
  RealDisk disk;
  is_terminal_ = options.terminal;
  kills_descendants_ = options.kill_descendants;
  TRY(disk.remove(path_ + ".pid"));
  TRY(disk.write_file(path_ + ".json", options.process, 0600));
  if (is_terminal_) {
    Taker& taker = *this;
    console_ = std::make_unique<HandedFd>(loop_, taker);
    console_path_ = path_ + ".sock";
    if (console_path_.size() > kSocketPathBytesMax)
      console_path_ = directory + console_path_.substr(path_.rfind('/'));
    TRY(console_->listen(console_path_));
  }
  return spawn(options, directory, shim);
}

Result<> RunCommand::spawn(const port::CommandOptions& options,
                           const std::string& directory,
                           int64_t shim) {
  port::SpawnOptions spawn;
  spawn.arguments = {owner_.programs().shim, "enter",       directory,   owner_.programs().runtime,
                     std::to_string(shim),   "exec",        "--process", path_ + ".json",
                     "--pid-file",           path_ + ".pid"};
  if (is_terminal_) {  // a long path goes by way of the shim's working directory
    const std::string socket =
        console_path_.starts_with(directory)
            ? join({"/proc/", std::to_string(shim), "/cwd", console_path_.substr(directory.size())})
            : console_path_;
    spawn.arguments.insert(spawn.arguments.end(), {"--tty", "--console-socket", socket});
  }
  spawn.arguments.push_back(options.id);
  Pipe in = options.input && !is_terminal_ ? TRY(make_pipe()) : Pipe{};
  Pipe out = is_terminal_ ? Pipe{} : TRY(make_pipe());
  Pipe err = TRY(make_pipe());
  for (const Pipe* pipe : {&out, &err}) {
    struct stat found;
    if (::fstat(pipe->write.get(), &found) == 0)
      output_pipes_.push_back(join({"pipe:[", std::to_string(found.st_ino), "]"}));
  }
  const std::array<int, 4> fds = {in.read.get(), out.write.get(), err.write.get(), -1};
  port::ProcessEvents& events = *this;
  std::optional<ProcessMark> mark;
  if (kills_descendants_) mark_ = mark.emplace().value();
  process_ = TRY(owner_.processes().spawn_with(spawn, fds, events));
  if (in.write.valid()) TRY(open_end(in_, std::move(in.write)));
  if (out.read.valid()) TRY(open_end(out_, std::move(out.read)));
  return open_end(err_, std::move(err.read));
}

void RunCommand::kill(int64_t process) {
  static_cast<void>(owner_.processes().signal(process, SIGKILL));
}

void RunCommand::kill_children_of(int64_t process) {
  const std::string pid = std::to_string(process);
  const Result<std::string> children =
      RealDisk().read_file(join({"/proc/", pid, "/task/", pid, "/children"}), 256);
  if (!children) return;
  for (const std::string_view child : split(*children, ' ')) {
    if (const auto number = parse_unsigned(child)) kill(static_cast<int64_t>(*number));
  }
}

int64_t RunCommand::pid() const {
  RealDisk disk;
  const Result<std::string> text = disk.read_file(path_ + ".pid", 32);
  return text ? static_cast<int64_t>(parse_unsigned(trim(*text)).value_or(0)) : 0;
}

bool RunCommand::learn_start() {
  if (!started_) started_ = pid() > 0;
  return started_;
}

void RunCommand::on_fd(Fd fd) {
  if (!fd.valid()) return;
  terminal_ = Fd(::fcntl(fd.get(), F_DUPFD_CLOEXEC, 0));
  apply_size();
  if (!open_end(out_, std::move(fd))) terminal_.reset();
}

void RunCommand::resize(uint16_t columns, uint16_t rows) {
  columns_ = columns;
  rows_ = rows;
  if (out_.is_open()) apply_size();
}

void RunCommand::apply_size() {
  if (!terminal_.valid() || columns_ == 0) return;
  const winsize size{rows_, columns_, 0, 0};
  ::ioctl(terminal_.get(), TIOCSWINSZ, &size);
}

// Until the command is known to run, what comes on stderr may be crun's reason why it does not. A
// terminal has no stderr: that pipe is crun's alone.
void RunCommand::take_output(bool is_error, std::string_view bytes) {
  if (is_error && (is_terminal_ || !learn_start())) {
    said_ += bytes.substr(0, kSaidBytesMax - std::min(said_.size(), kSaidBytesMax));
    if (!is_terminal_ && !timer_->armed()) timer_->arm(loop_.now() + kLookAgain);
    return;
  }
  if (is_error && !said_.empty()) events_.on_output(true, std::exchange(said_, {}));
  events_.on_output(is_error, bytes);
}

// libuv takes a stream for ended when the other side has hung up and a read gave less than was
// asked for. A terminal gives a line at a time.
void RunCommand::read_rest() {
  std::array<char, 4096> bytes;
  while (terminal_.valid()) {
    const ssize_t got = ::read(terminal_.get(), bytes.data(), bytes.size());
    if (got <= 0) return terminal_.reset();
    events_.on_output(false, {bytes.data(), static_cast<size_t>(got)});
  }
}

void RunCommand::output_ended() {
  if (!out_.is_open()) read_rest();
  if (exited_ && !has_output()) finish();
}

void RunCommand::on_exit(int code, int signal) {
  exited_ = true;
  exit_code_ = signal > 0 ? 128 + signal : code;
  learn_start();
  if (!has_output()) return finish();
  timer_->arm(loop_.now() + kDrain);
}

void RunCommand::on_alarm(port::Timer&) {
  if (exited_) {
    if (is_quiet()) return finish();
    return timer_->arm(loop_.now() + kDrain);
  }
  if (!said_.empty() && learn_start()) return events_.on_output(true, std::exchange(said_, {}));
  if (!said_.empty()) timer_->arm(loop_.now() + kLookAgain);
}

void RunCommand::finish() {
  if (std::exchange(over_, true)) return;
  timer_->disarm();
  out_.close();
  err_.close();
  in_.close();
  terminal_.reset();
  if (started_ && !is_terminal_ && !said_.empty())
    events_.on_output(true, std::exchange(said_, {}));
  events_.on_command_over({started_, exit_code_, std::string(trim(said_))});
}

}  // namespace coracle::port_linux
