#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "bench/load/histogram.h"
#include "bench/load/runner.h"

namespace patronus::bench {

// Records every write to a few keys, so that later reads can be checked as those of a linearizable register:
// the value must have been written, and no acknowledged write may lie completely after it.
class WriteLog {
 public:
  void issued(std::size_t key, std::uint64_t write);
  void ended(std::size_t key, std::uint64_t write, bool acknowledged);

  const std::vector<std::size_t>& keys() const { return watched_; }
  // Explains why a read at the end of the run can't return this write; empty if it can. nullopt means a value
  // from before the run.
  std::string objection(std::size_t key, std::optional<std::uint64_t> found) const;

 private:
  static constexpr std::size_t kMost = 64;

  struct Write {
    std::uint64_t number = 0;
    std::uint64_t began = 0;
    // Unlimited unless acknowledged: the write may still take effect at any time.
    std::uint64_t ended = UINT64_MAX;
  };

  std::unordered_map<std::size_t, std::size_t> slot_of_key_;
  std::vector<std::size_t> watched_;
  std::vector<std::vector<Write>> writes_;
  std::uint64_t events_ = 0;
};

// The result of a run.
struct Tally {
  std::uint64_t in_window = 0;  // successful requests that ended within the measured time
  // All successful requests, including warm-up and those that ended after the measured time.
  std::uint64_t all = 0;
  std::map<std::string, std::uint64_t> errors;
  Histogram latency;  // nanoseconds, of successful requests that started within the measured time
};

// From now on, SIGUSR1 ends the measured time of a RandomSource.
void end_measured_time_on_signal();

// Random keys until the time is over; or new ones, if the options say so.
class RandomSource final : public Source {
 public:
  RandomSource(const Options& options, Clock::time_point start, WriteLog& log);

  std::optional<Operation> next(Clock::time_point now) override;
  void done(const Operation& operation, const Reply& reply, Clock::time_point issued,
            Clock::time_point now) override;

  const Tally& tally() const { return tally_; }
  double measured_seconds() const { return std::chrono::duration<double>(until_ - from_).count(); }

 private:
  Kind kind_;
  std::mt19937_64 random_;
  std::uniform_int_distribution<std::size_t> key_;
  std::optional<std::size_t> next_new_key_;
  Clock::time_point from_;
  Clock::time_point until_;
  WriteLog& log_;
  std::uint64_t writes_ = 0;
  Tally tally_;
};

// Every key once. Failed requests are repeated, up to a limit.
class EachKeySource final : public Source {
 public:
  EachKeySource(const Options& options, WriteLog& log) : keys_(options.keys), log_(log) {}

  std::optional<Operation> next(Clock::time_point now) override;
  void done(const Operation& operation, const Reply& reply, Clock::time_point issued,
            Clock::time_point now) override;

  const Tally& tally() const { return tally_; }
  bool complete() const { return tally_.all == keys_; }

 private:
  std::size_t keys_;
  std::size_t next_key_ = 0;
  std::vector<std::size_t> again_;
  std::size_t failures_ = 0;
  WriteLog& log_;
  std::uint64_t writes_ = 0;
  Tally tally_;
};

// Reads the recorded keys back and checks their values. A failed read is repeated a few times, since it says
// nothing about the stored value. A read that finds no value is not repeated.
class VerifySource final : public Source {
 public:
  VerifySource(const WriteLog& log, const Values& values) : log_(log), values_(values) {}

  std::optional<Operation> next(Clock::time_point now) override;
  void done(const Operation& operation, const Reply& reply, Clock::time_point issued,
            Clock::time_point now) override;

  std::size_t checked() const { return checked_; }
  const std::vector<std::string>& objections() const { return objections_; }

 private:
  const WriteLog& log_;
  const Values& values_;
  std::size_t at_ = 0;
  std::size_t retries_ = 0;
  std::vector<std::size_t> again_;
  std::size_t checked_ = 0;
  std::vector<std::string> objections_;
};

}  // namespace patronus::bench
