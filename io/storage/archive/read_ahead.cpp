#include "io/storage/archive/read_ahead.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "io/base/worker.h"
#include "io/storage/archive/archive_limits.h"

namespace patronus::archive {

class ReadAhead::Threads {
 public:
  explicit Threads(std::function<std::unique_ptr<backup::Objects>()> open)
      : open_(std::move(open)), worker_([] {}, [this] { run(); }, limits::kArchiveReadsAhead) {}

  std::future<Read> fetch(const std::string& name) {
    Request request(
        [name](backup::Objects& objects) { return objects.read(name, limits::kArchiveObjectBytesMax); });
    std::future<Read> result = request.get_future();
    worker_.submit([&](Requests& queue) { queue.push_back(std::move(request)); });
    return result;
  }

 private:
  using Request = std::packaged_task<Read(backup::Objects&)>;
  using Requests = std::deque<Request>;

  void run() {
    const std::unique_ptr<backup::Objects> objects = open_();
    while (worker_.wait([](const Requests& queue) { return !queue.empty(); })) {
      // Empty if another thread was faster.
      std::optional<Request> request = worker_.locked([](Requests& queue) { return take_front(queue); });
      if (request) (*request)(*objects);
    }
  }

  std::function<std::unique_ptr<backup::Objects>()> open_;
  Worker<Requests> worker_;  // last, since its threads use the other members
};

ReadAhead::ReadAhead(backup::Objects& direct, std::function<std::unique_ptr<backup::Objects>()> open)
    : direct_(direct), open_(std::move(open)) {}

ReadAhead::~ReadAhead() = default;

void ReadAhead::expect(std::vector<std::string> names) {
  fetches_.clear();
  expected_.clear();
  if (names.size() < 2) return;
  expected_.assign(std::make_move_iterator(names.begin()), std::make_move_iterator(names.end()));
  if (!threads_) threads_ = std::make_unique<Threads>(open_);
  start_fetches();
}

void ReadAhead::start_fetches() {
  for (; !expected_.empty() && fetches_.size() < limits::kArchiveReadsAhead; expected_.pop_front())
    fetches_.push_back({expected_.front(), threads_->fetch(expected_.front())});
}

ReadAhead::Read ReadAhead::read(const std::string& name, size_t bytes_max) {
  const auto found = std::ranges::find(fetches_, name, &Fetch::name);
  if (found == fetches_.end()) {
    // The caller has skipped more objects than are being fetched.
    if (const auto later = std::ranges::find(expected_, name); later != expected_.end()) {
      fetches_.clear();
      expected_.erase(expected_.begin(), later + 1);
      start_fetches();
    }
    return direct_.read(name, bytes_max);
  }
  Read result = found->result.get();
  fetches_.erase(fetches_.begin(), found + 1);
  start_fetches();
  // A thread's connection may be new, and so give up sooner than the caller's.
  return result.ok() ? result : direct_.read(name, bytes_max);
}

}  // namespace patronus::archive
