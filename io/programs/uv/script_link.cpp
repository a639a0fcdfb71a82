#include "io/programs/uv/script_link.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <utility>

#include "core/base/bytes.h"
#include "core/node/scripts/messages.h"

namespace patronus::uv {
namespace {

constexpr size_t kRingBytes = 128 * limits::kKiB;
constexpr size_t kCacheLineBytes = 64;
// About the time that a virtual machine needs to wake an idle processor. A call takes far less.
constexpr auto kSpinTime = std::chrono::microseconds(50);

enum class Sleep : uint8_t { kAwake, kUntilInput, kUntilInputOrSpace };

}  // namespace

// One end's half of the shared memory. Only that end writes it, except that the other end resets `sleep` to
// wake it.
struct ScriptLink::Side {
  alignas(kCacheLineBytes) std::atomic<uint64_t> written;
  std::atomic<uint64_t> read;
  std::atomic<int> processor;
  alignas(kCacheLineBytes) std::atomic<Sleep> sleep;
  alignas(kCacheLineBytes) std::array<char, kRingBytes> ring;
};
static_assert(std::atomic<uint64_t>::is_always_lock_free, "a lock would not be shared between processes");

int ScriptLink::make_memory() {
  const int memory = ::memfd_create("patronus-lua", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (memory < 0 || (::ftruncate(memory, 2 * sizeof(Side)) == 0 &&
                     ::fcntl(memory, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) == 0))
    return memory;
  ::close(memory);
  return -1;
}

std::unique_ptr<ScriptLink> ScriptLink::open(End end, int socket, int memory) {
  void* sides = ::mmap(nullptr, 2 * sizeof(Side), PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
  if (sides == MAP_FAILED) return nullptr;
  return std::unique_ptr<ScriptLink>(new ScriptLink(end, socket, static_cast<Side*>(sides)));
}

ScriptLink::ScriptLink(End end, int socket, Side* sides)
    : sides_(sides),
      own_(sides[end == End::kNode ? 0 : 1]),
      other_(sides[end == End::kNode ? 1 : 0]),
      socket_(socket) {}

ScriptLink::~ScriptLink() { ::munmap(sides_, 2 * sizeof(Side)); }

void ScriptLink::post(std::string_view message) {
  std::string header;
  Writer(header).u32(static_cast<uint32_t>(message.size()));
  for (const std::string_view part : {std::string_view(header), message})
    output_ += has_output() ? part : write(part);
  publish();
}

void ScriptLink::flush() {
  if (!has_output()) return;
  const size_t before = flushed_;
  flushed_ = output_.size() - write(std::string_view(output_).substr(flushed_)).size();
  if (flushed_ > before) publish();
  if (flushed_ < output_.size()) return;
  flushed_ = 0;
  output_.clear();
  output_.shrink_to_fit();
}

std::string_view ScriptLink::write(std::string_view bytes) {
  const uint64_t unread = written_ - other_.read;
  is_broken_ = is_broken_ || unread > kRingBytes;
  if (is_broken_) return bytes;
  const std::string_view fits = bytes.substr(0, kRingBytes - unread);
  const size_t at = written_ % kRingBytes;
  const size_t first = fits.copy(own_.ring.data() + at, kRingBytes - at);
  fits.copy(own_.ring.data(), kRingBytes, first);
  written_ += fits.size();
  return bytes.substr(fits.size());
}

void ScriptLink::publish() {
  own_.processor.store(::sched_getcpu(), std::memory_order_relaxed);
  own_.written = written_;
  if (other_.sleep != Sleep::kAwake) ring();
}

// Wakes the other end. If the socket is full, the other end already has wake-ups pending.
void ScriptLink::ring() {
  other_.sleep = Sleep::kAwake;
  while (::send(socket_, "!", 1, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno == EINTR) {
  }
}

void ScriptLink::read_up_to(size_t size) {
  const uint64_t unread = other_.written - read_;
  is_broken_ = is_broken_ || unread > kRingBytes;
  const size_t count = is_broken_ ? 0 : std::min<uint64_t>(unread, size - input_.size());
  const size_t at = read_ % kRingBytes;
  const size_t first = std::min(count, kRingBytes - at);
  input_.append(other_.ring.data() + at, first).append(other_.ring.data(), count - first);
  read_ += count;
}

std::optional<std::string> ScriptLink::take() {
  const uint64_t before = read_;
  if (!size_) read_up_to(sizeof(uint32_t));
  if (!size_ && input_.size() == sizeof(uint32_t)) {
    size_ = Reader(input_).u32();
    is_broken_ = is_broken_ || *size_ > scripts::kMessageBytesMax;
    input_.clear();
    if (!is_broken_) input_.reserve(*size_);
  }
  if (size_) read_up_to(*size_);
  if (read_ == before) return std::nullopt;
  own_.read = read_;
  if (other_.sleep == Sleep::kUntilInputOrSpace) ring();
  if (size_ != input_.size()) return std::nullopt;
  size_.reset();
  return std::exchange(input_, {});
}

bool ScriptLink::has_news() const {
  return other_.written != read_ || (has_output() && written_ - other_.read != kRingBytes);
}

// Don't spin if the other end is on the same CPU: it can run only when this end sleeps.
bool ScriptLink::spin() {
  if (other_.processor == ::sched_getcpu()) return has_news();
  const auto until = std::chrono::steady_clock::now() + kSpinTime;
  while (!has_news() && other_.sleep == Sleep::kAwake && std::chrono::steady_clock::now() < until) {
  }
  return has_news();
}

bool ScriptLink::doze() {
  own_.sleep = has_output() ? Sleep::kUntilInputOrSpace : Sleep::kUntilInput;
  if (!has_news()) return true;
  own_.sleep = Sleep::kAwake;
  return false;
}

bool ScriptLink::wake_up() {
  std::array<char, kCacheLineBytes> rings{};
  const ssize_t got = ::read(socket_, rings.data(), rings.size());
  own_.sleep = Sleep::kAwake;
  return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

}  // namespace patronus::uv
