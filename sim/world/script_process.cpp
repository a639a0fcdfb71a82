#include "sim/world/script_process.h"

#include <sys/mman.h>
#include <ucontext.h>

#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "io/node/scripts/engine.h"

// They exist only with the address sanitizer, which must know the stack that is in use.
extern "C" {
// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the sanitizer's names
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** saved, const void* bottom, size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* saved, const void** old_bottom, size_t* old_size);
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
}

namespace patronus::sim {

class ScriptProcess::Fiber final : private scripts::Channel {
 public:
  Fiber()
      : stack_(::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK,
                      -1, 0)) {
    PATRONUS_ASSERT(stack_ != MAP_FAILED, "there is memory for a stack");
    ::mprotect(stack_, kGuardBytes, PROT_NONE);
    ::getcontext(&inside_);
    inside_.uc_stack.ss_sp = stack_;
    inside_.uc_stack.ss_size = kStackBytes;
    inside_.uc_link = &outside_;
    ::makecontext(&inside_, [] { entered->serve(); }, 0);
  }
  // Without a message, the engine returns.
  ~Fiber() override {
    while (!has_ended_) enter();
    ::munmap(stack_, kStackBytes);
  }
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  std::vector<std::string> tell(std::string_view message) {
    message_ = message;
    if (!has_ended_) enter();
    return std::exchange(said_, {});
  }
  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  static constexpr size_t kStackBytes = 8 * limits::kMiB;
  static constexpr size_t kGuardBytes = 64 * limits::kKiB;
  static inline thread_local Fiber* entered = nullptr;

  void say(std::string&& message) override { said_.push_back(std::move(message)); }
  std::optional<std::string> hear() override {
    if (!message_) {
      void* saved = nullptr;
      leave_stack(&saved, outer_stack_, outer_bytes_);
      jump(inside_, outside_);
      reach_stack(saved, &outer_stack_, &outer_bytes_);
    }
    return std::exchange(message_, std::nullopt);
  }

  void enter() {
    entered = this;
    void* saved = nullptr;
    leave_stack(&saved, stack_, kStackBytes);
    jump(outside_, inside_);
    reach_stack(saved, nullptr, nullptr);
  }
  // The sanitizer frees what it keeps of this stack before the function returns.
  [[gnu::no_sanitize_address]] void serve() {
    reach_stack(nullptr, &outer_stack_, &outer_bytes_);
    engine_.serve();
    has_ended_ = true;
    leave_stack(nullptr, outer_stack_, outer_bytes_);
  }
  // Like swapcontext(), of which the address sanitizer warns.
  [[gnu::noinline]] static void jump(ucontext_t& from, const ucontext_t& to) {
    volatile bool is_back = false;
    ::getcontext(&from);
    if (is_back) return;
    is_back = true;
    ::setcontext(&to);
  }
  [[gnu::no_sanitize_address]] static void leave_stack(void** saved, const void* next, size_t bytes) {
    if (__sanitizer_start_switch_fiber != nullptr) __sanitizer_start_switch_fiber(saved, next, bytes);
  }
  static void reach_stack(void* saved, const void** last, size_t* bytes) {
    if (__sanitizer_finish_switch_fiber != nullptr) __sanitizer_finish_switch_fiber(saved, last, bytes);
  }

  scripts::Engine engine_{*this};
  void* stack_;
  const void* outer_stack_ = nullptr;
  size_t outer_bytes_ = 0;
  ucontext_t inside_{};
  ucontext_t outside_{};
  std::optional<std::string> message_;
  std::vector<std::string> said_;
  bool has_ended_ = false;
};

ScriptProcess::ScriptProcess() : fiber_(std::make_unique<Fiber>()) {}
ScriptProcess::~ScriptProcess() = default;

std::vector<std::string> ScriptProcess::tell(std::string_view message) { return fiber_->tell(message); }
bool ScriptProcess::has_ended() const { return fiber_->has_ended(); }

}  // namespace patronus::sim
