// The cost of a large state: a million keys, a million keys that expire, and a million sessions. A node of
// one member writes its checkpoint store while it accepts writes. For each content, this reports
// - the time of a complete checkpoint and of a usual one, and the longest step of the event loop meanwhile,
// - the time to start from the checkpoint store, and how much memory one item takes then,
// - how long it takes until all have expired, if they do so at the same time, and the longest step meanwhile.
// Exit code 3 if a step or a session is above its target.
//
// Steps are reported as elapsed time and as CPU time: on a busy machine the elapsed time includes other
// programs' work. A run of writes without any checkpoint shows how much that is.
//
//   patronus-image [DIRECTORY] [COUNT]
#include <jemalloc/jemalloc.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/result.h"
#include "core/node/node.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/limits.h"

namespace {

using namespace patronus;
using Clock = std::chrono::steady_clock;

constexpr Incarnation kIncarnation{1};
constexpr double kPauseMsMax = 10;
constexpr double kSessionBytesMax = 400;
constexpr size_t kValueBytes = 32;
constexpr int64_t kEndMs = 600'000;  // when everything expires, in lease time
// Of Chrome on Windows.
constexpr const char* kAgent =
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/131.0.0.0 "
    "Safari/537.36";

enum class Content { kKeys, kTemporaryKeys, kSessions };

double ms_since(Clock::time_point start) {
  return std::chrono::duration<double, std::milli>(Clock::now() - start).count();
}

double computed_ms() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) * 1e3 + static_cast<double>(used.tv_nsec) / 1e6;
}

Clock::duration skipped{};  // time that has passed for the node without waiting for it

Now now() {
  return {Instant{(Clock::now().time_since_epoch() + skipped).count()}, WallTime{1'700'000'000'000}};
}

std::string numbered(const char* format, uint64_t number) {
  char text[64];
  std::snprintf(text, sizeof(text), format, static_cast<unsigned long long>(number));
  return text;
}

size_t allocated_bytes() {
  uint64_t epoch = 1;  // jemalloc updates its figures when this is written
  size_t bytes = 0;
  size_t size = sizeof(bytes);
  (void)::mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch));
  (void)::mallctl("stats.allocated", &bytes, &size, nullptr, 0);
  return bytes;
}

// The node, a log that is durable at once, and the real checkpoint store. Measures the time of each step.
class Bench {
 public:
  Bench(const std::string& path, CheckpointPace pace)
      : writer_(path, limits::kCheckpointMapBytes, open(path), kIncarnation, std::chrono::seconds(1), [] {}),
        node_(boot(pace), "bench", now()) {
    Effects effects;
    node_.start(now(), effects);
    take(std::move(effects));
    while (!node_.raft().is_leader()) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      step(Wake{});
    }
  }

  // Writes the item with this number for the first time, or again.
  void put(Content content, uint64_t number, bool is_new) {
    const int64_t left_ms = kEndMs - node_.cluster_stamp(now()).lease_ms;
    if (content == Content::kSessions) {
      const std::string id = numbered("session-%014llu", number);
      if (!is_new) return write(AccountOp{TouchSessionsOp{{id}}});
      return write(AccountOp{OpenSessionOp{id, user(number / limits::kSessionsPerUserMax), 1, left_ms,
                                           left_ms, "203.0.113.77", kAgent}});
    }
    write(PutOp{"bench",
                numbered("key-%08llu", number),
                Blob(std::string(kValueBytes, static_cast<char>('a' + writes_++ % 26))),
                "",
                {},
                content == Content::kTemporaryKeys ? left_ms : 0});
  }
  void create_users(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      write(AccountOp{CreateUserOp{user(i), numbered("user%llu@example.org", i), "A user", UserRole::kViewer,
                                   "password"}});
    }
  }
  // Lets time pass for the node.
  void skip(std::chrono::milliseconds time) {
    skipped += time;
    step(Wake{});
    poll();
  }
  // Takes results of the checkpoint store's thread.
  void poll() {
    if (const std::optional<CheckpointWriter::Done> done = writer_.take_done()) {
      if (!done->error.empty()) {
        std::fprintf(stderr, "%s\n", done->error.c_str());
        std::exit(1);
      }
      if (ends_) ++checkpoints_;
      step(CheckpointTaken{});
    }
  }
  // Draining makes the node write a checkpoint at once.
  void hurry() {
    step(Drain{false});
    step(Drain{true});
  }
  uint64_t checkpoints() const { return checkpoints_; }
  // The longest step since forget_longest().
  struct Longest {
    double passed_ms = 0;
    double computed_ms = 0;
  };
  const Longest& longest() const { return longest_; }
  void forget_longest() { longest_ = {}; }
  const Node& node() const { return node_; }
  size_t rows() const { return rows_; }
  size_t items(Content content) const {
    const Store& store = node_.store();
    return content == Content::kSessions ? store.accounts().session_count() : store.keys();
  }

 private:
  static std::string user(uint64_t number) { return numbered("user-of-the-bench-%04llu", number); }
  void write(WriteOp&& op) {
    step(ClientWrite{RequestId{1}, std::move(op), {}, now().mono + std::chrono::seconds(10), {}});
    poll();
  }
  static CheckpointStore open(const std::string& path) {
    Result<CheckpointStore> opened = CheckpointStore::open(path, limits::kCheckpointMapBytes);
    if (!opened.ok()) {
      std::fprintf(stderr, "%s\n", opened.message().c_str());
      std::exit(1);
    }
    return std::move(*opened);
  }
  static Boot boot(CheckpointPace pace) {
    Boot boot;
    boot.id = "a";
    boot.incarnation = kIncarnation;
    boot.election_timeout = std::chrono::milliseconds(500);
    boot.heartbeat_interval = std::chrono::milliseconds(100);
    boot.pace = pace;
    return boot;
  }
  void step(Event&& event) {
    const double computed = computed_ms();
    const Clock::time_point start = Clock::now();
    Effects effects;
    node_.step(now(), std::move(event), effects);
    take(std::move(effects));
    longest_.passed_ms = std::max(longest_.passed_ms, ms_since(start));
    longest_.computed_ms = std::max(longest_.computed_ms, computed_ms() - computed);
  }
  void take(Effects&& effects) {
    std::vector<PersistId> written;
    for (Effect& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect)) written.push_back(persist->id);
      if (auto* piece = std::get_if<Checkpoint>(&effect)) {
        ends_ = piece->end.has_value();
        rows_ += piece->rows.size();
        writer_.submit(std::move(*piece));
      }
    }
    for (const PersistId id : written) {
      Effects more;
      node_.step(now(), WriteDone{id}, more);
      take(std::move(more));
    }
  }

  CheckpointWriter writer_;
  Node node_;
  uint64_t writes_ = 0;
  uint64_t checkpoints_ = 0;
  size_t rows_ = 0;
  bool ends_ = false;
  Longest longest_;
};

struct Longest {
  double computed_ms = 0;
  void note(const Bench& bench) { computed_ms = std::max(computed_ms, bench.longest().computed_ms); }
};

// Does random writes until the next checkpoint is finished.
double write_until_checkpoint(Bench& bench, Content content, Random& random, uint64_t count) {
  const uint64_t before = bench.checkpoints();
  bench.forget_longest();
  const Clock::time_point start = Clock::now();
  while (bench.checkpoints() == before) bench.put(content, random.below(count), false);
  return ms_since(start);
}

// Returns the memory that one item takes, or nullopt if the state can't be loaded.
std::optional<double> start_from(const std::string& directory, uint64_t count) {
  const std::string path = checkpoint_path(directory);
  Base base;
  {
    Result<CheckpointStore> opened = CheckpointStore::open(path, limits::kCheckpointMapBytes);
    if (!opened.ok()) return std::nullopt;
    const auto about = opened->about();
    if (!about.ok()) return std::nullopt;
    base = (*about)->end.base;
  }
  LogDirectory log{directory, {}, {}};
  wal::Recovered& recovered = log.recovered;
  recovered.verdict = wal::Verdict::kWhole;
  recovered.incarnation = kIncarnation;
  recovered.hard.term = base.term;
  recovered.segments = {{2, base.index}};
  const size_t before = allocated_bytes();
  const Clock::time_point start = Clock::now();
  // This compares the state's hash too.
  const auto loaded = load_state(log, limits::kCheckpointMapBytes, [](uint64_t, uint64_t) {});
  const double took = ms_since(start);
  if (const auto* fault = loaded.if_error()) {
    std::fprintf(stderr, "%s\n", fault->reason.c_str());
    return std::nullopt;
  }
  const double each = static_cast<double>(allocated_bytes() - before) / static_cast<double>(count);
  std::printf("  start from a checkpoint store of %.0f MB: %.0f ms; %.0f bytes of memory for each\n",
              static_cast<double>(std::filesystem::file_size(path)) / 1e6, took, each);
  return each;
}

// Everything expires at the same time. The leader removes it with many entries, while a client writes.
void expire_all(Bench& bench, Content content, Longest& longest) {
  const auto lease_ms = [&] { return bench.node().cluster_stamp(now()).lease_ms; };
  while (lease_ms() < kEndMs) bench.skip(std::chrono::milliseconds(50));
  const int64_t since_ms = lease_ms();
  const Index first = bench.node().store().applied();
  const Clock::time_point start = Clock::now();
  bench.forget_longest();
  while (bench.items(content) > 1) {
    bench.skip(std::chrono::milliseconds(5));
    bench.put(Content::kKeys, 0, true);
  }
  longest.note(bench);
  std::printf(
      "  all expired at once: gone after %.1f s and %llu entries, which took %.0f ms of work; longest step "
      "%.2f ms, computed %.2f ms\n",
      static_cast<double>(lease_ms() - since_ms) / 1e3,
      static_cast<unsigned long long>(bench.node().store().applied().value - first.value), ms_since(start),
      bench.longest().passed_ms, bench.longest().computed_ms);
}

// Returns the memory that one item takes, or nullopt after an error.
std::optional<double> measure(const std::string& directory, Content content, uint64_t count,
                              Longest& longest) {
  std::filesystem::create_directories(directory);
  Random random(1);
  CheckpointPace pace;
  pace.bytes = SIZE_MAX;
  pace.interval = std::chrono::hours(1);
  Bench bench(checkpoint_path(directory), pace);
  if (content == Content::kSessions)
    bench.create_users((count + limits::kSessionsPerUserMax - 1) / limits::kSessionsPerUserMax);
  Clock::time_point start = Clock::now();
  for (uint64_t i = 0; i < count; ++i) bench.put(content, i, true);
  std::printf("  written in %.0f ms\n", ms_since(start));
  if (bench.items(content) != count) {
    std::fprintf(stderr, "only %zu of them were accepted\n", bench.items(content));
    return std::nullopt;
  }
  start = Clock::now();
  bench.forget_longest();
  while (ms_since(start) < 2000) bench.put(content, random.below(count), false);
  std::printf("  writes without a checkpoint: longest step %.2f ms, computed %.2f ms\n",
              bench.longest().passed_ms, bench.longest().computed_ms);
  for (int i = 0; i < 2; ++i) {
    const size_t rows = bench.rows();
    bench.hurry();
    const double took = write_until_checkpoint(bench, content, random, count);
    longest.note(bench);
    std::printf("  checkpoint of %zu rows, while writing: %.0f ms, longest step %.2f ms, computed %.2f ms\n",
                bench.rows() - rows, took, bench.longest().passed_ms, bench.longest().computed_ms);
  }
  // Two environments of one file can't be open in one process.
  const std::string copy = directory + "/copy";
  std::filesystem::create_directories(copy);
  std::filesystem::copy_file(checkpoint_path(directory), checkpoint_path(copy));
  const std::optional<double> each = start_from(copy, count);
  if (each && content != Content::kKeys) expire_all(bench, content, longest);
  return each;
}

int run(const std::string& directory, uint64_t count) {
  Longest longest;
  std::printf("%llu keys of %zu bytes\n", static_cast<unsigned long long>(count), kValueBytes);
  if (!measure(directory + "/keys", Content::kKeys, count, longest)) return 1;
  std::printf("%llu keys of %zu bytes that expire\n", static_cast<unsigned long long>(count), kValueBytes);
  if (!measure(directory + "/temporary-keys", Content::kTemporaryKeys, count, longest)) return 1;
  std::printf("%llu sessions\n", static_cast<unsigned long long>(count));
  const std::optional<double> session = measure(directory + "/sessions", Content::kSessions, count, longest);
  if (!session) return 1;
  std::printf("longest step of the loop: computed %.2f ms (target: below %.0f ms)\n", longest.computed_ms,
              kPauseMsMax);
  std::printf("memory of a session: %.0f bytes (target: below %.0f)\n", *session, kSessionBytesMax);
  return longest.computed_ms < kPauseMsMax && *session < kSessionBytesMax ? 0 : 3;
}

}  // namespace

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  std::string directory = argc > 1 ? argv[1] : "";
  const bool temporary = directory.empty();
  if (temporary) {
    std::string pattern = (std::filesystem::temp_directory_path() / "patronus-image-XXXXXX").string();
    directory = ::mkdtemp(pattern.data()) == nullptr ? "." : pattern;
  }
  const uint64_t count = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1'000'000;
  const int code = run(directory, std::max<uint64_t>(count, 1));
  if (temporary) std::filesystem::remove_all(directory);
  return code;
}
