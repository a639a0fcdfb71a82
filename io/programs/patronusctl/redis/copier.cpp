#include "io/programs/patronusctl/redis/copier.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/redis/limits.h"
#include "io/programs/patronusctl/redis/reading.h"
#include "io/programs/patronusctl/redis/writing.h"

namespace patronus::ctl::moving {
namespace {

using Kind = Difference::Kind;

// What became of a key.
struct Copied {
  enum class State : uint8_t { kAbsent, kStored, kTaken, kFailed };

  State state = State::kAbsent;
  bool is_checked = false;
  uint64_t digest = 0;
  std::optional<Expiry> expiry;
};

class CopyProgress {
 public:
  CopyProgress(std::string what, int64_t keys_expected) : what_(std::move(what)), expected_(keys_expected) {}

  void add(size_t keys, size_t elements) {
    keys_ += keys;
    elements_ += elements;
    if (!timer_.is_due()) return;
    print_error(what_ + ": " + std::to_string(keys_) + " of about " + std::to_string(expected_) + " keys, " +
                std::to_string(elements_) + " values and elements");
  }

 private:
  std::string what_;
  int64_t expected_;
  size_t keys_ = 0;
  size_t elements_ = 0;
  ProgressTimer timer_;
};

// A scan may return a key twice.
void scan_keys(Side& side, const std::function<void(std::vector<std::string>&)>& take) {
  std::string cursor = "0";
  do {
    const Reply reply = side.read_one({"SCAN", cursor, "COUNT", std::to_string(limits::kMoveScanKeys)});
    if (reply.items.size() != 2) {
      throw Stop{reply.text.starts_with("NOPERM") ? kNotAllowed : kError,
                 "the keys can't be listed: " + reply.text};
    }
    std::vector<std::string> keys;
    for (const Reply& key : reply.at(1).items) keys.push_back(key.text);
    take(keys);
    cursor = reply.at(0).text;
  } while (cursor != "0");
}

bool is_due(const std::optional<Expiry>& expiry) { return expiry && expiry->earliest_ms <= steady_ms(); }

class DatabaseCopy {
 public:
  DatabaseCopy(Side& from, Side& to, int64_t database, bool replaces, CopyReport& report)
      : from_(from), to_(to), database_(database), replaces_(replaces), report_(report) {}

  void copy() {
    if (!select()) return;
    if (from_.has_expiring_fields())
      note(Kind::kNotCopied, std::nullopt, "some fields of hashes expire; their copies never do");
    CopyProgress progress = begin("copying");
    scan_keys(from_, [&](std::vector<std::string>& keys) {
      std::erase_if(keys, [&](const std::string& key) { return !keys_.try_emplace(key).second; });
      std::vector<Reading> all = Reading::look_up(from_, keys);
      leave_out_refused(all);
      for (size_t first = 0, end = 0; first < all.size(); first = end) {
        end = Reading::group_end(all, first);
        const std::span group = std::span(all).subspan(first, end - first);
        const std::vector<Written> results =
            copy_group(from_, to_, group, replaces_, [&](size_t count) { progress.add(0, count); });
        for (size_t i = 0; i < group.size(); ++i) record(group[i], results[i]);
      }
      progress.add(keys.size(), 0);
    });
  }

  void verify() {
    if (!select()) return;
    CopyProgress progress = begin("verifying");
    scan_keys(from_, [&](std::vector<std::string>& keys) {
      std::erase_if(keys, [&](const std::string& key) {
        Copied& known = keys_[key];
        return std::exchange(known.is_checked, true) || known.state == Copied::State::kFailed;
      });
      const std::vector<Reading> sources =
          read_all(from_, keys, [&](size_t count) { progress.add(0, count); });
      const std::vector<Reading> copies = read_all(to_, keys, [&](size_t) { progress.add(0, 0); });
      for (size_t i = 0; i < keys.size(); ++i) compare(sources[i], copies[i]);
      progress.add(keys.size(), 0);
    });
    for (const auto& [key, known] : keys_) {
      if (!known.is_checked) note_vanished(key, known);
    }
  }

 private:
  void note(Kind kind, const std::optional<std::string>& key, std::string reason) {
    report_.differences.push_back(
        {kind, database_, key ? contract::AnyBytes::of(*key) : contract::AnyBytes(), std::move(reason)});
  }

  bool select() {
    if (is_refused_) return false;
    Result<> selected = from_.select(database_);
    if (selected.ok()) selected = to_.select(database_);
    is_refused_ = !selected.ok();
    if (is_refused_) note(Kind::kNotCopied, std::nullopt, selected.message());
    return !is_refused_;
  }

  CopyProgress begin(const std::string& what) {
    return {what + " database " + std::to_string(database_), from_.read_one({"DBSIZE"}).number};
  }

  // Marks the keys that the destination won't take, so that they aren't read.
  void leave_out_refused(std::vector<Reading>& all) {
    Commands commands;
    std::vector<Reading*> asked;
    for (Reading& one : all) {
      if (!one.has_more()) continue;
      one.fault = to_.refusal(one.key, one.type == ValueType::kBytes ? one.size : 0).value_or("");
      if (replaces_ || !one.fault.empty()) continue;
      commands.push_back({"EXISTS", one.key});
      asked.push_back(&one);
    }
    const Replies replies = to_.read(commands);
    for (size_t i = 0; i < asked.size(); ++i) {
      if (replies[i].number == 0) continue;
      keys_[asked[i]->key].state = Copied::State::kTaken;
      asked[i]->exists = false;
    }
  }

  void record(const Reading& one, const Written& result) {
    Copied& known = keys_[one.key];
    known.digest = one.digest();
    known.expiry = one.expiry;
    if (!result.fault.empty()) {
      known.state = Copied::State::kFailed;
      return note(Kind::kNotCopied, one.key, result.fault);
    }
    if (result.is_taken) known.state = Copied::State::kTaken;
    if (result.is_stored) known.state = Copied::State::kStored;
    report_.copied += result.is_stored ? 1 : 0;
    report_.shortened += result.is_stored && is_beyond_limit(one.expiry) ? 1U : 0U;
  }

  static std::vector<Reading> read_all(Side& side, std::span<const std::string> keys,
                                       const std::function<void(size_t)>& on_elements) {
    std::vector<Reading> all = Reading::look_up(side, keys);
    const auto count = [&](size_t, std::vector<Element>&& piece) { on_elements(piece.size()); };
    for (size_t first = 0, end = 0; first < all.size(); first = end) {
      end = Reading::group_end(all, first);
      while (Reading::read_pieces(side, std::span(all).subspan(first, end - first), count)) continue;
    }
    return all;
  }

  [[nodiscard]] bool is_beyond_limit(const std::optional<Expiry>& expiry) const {
    return expiry && expiry->latest_ms - steady_ms() > to_.ttl_ms_max();
  }

  // A copy expires a little later, since its write took time. And the cluster's time stands still without a
  // leader.
  [[nodiscard]] static bool is_same(const std::optional<Expiry>& a, const std::optional<Expiry>& b) {
    if (!a || !b) return !a && !b;
    return std::max(a->earliest_ms, b->earliest_ms) - std::min(a->latest_ms, b->latest_ms) <=
           limits::kMoveExpiryToleranceMs;
  }

  void note_vanished(const std::string& key, const Copied& known) {
    if (known.state == Copied::State::kFailed) return;
    if (is_due(known.expiry)) {
      ++report_.expired;
    } else if (known.state != Copied::State::kAbsent) {
      note(Kind::kChanged, key, "it was deleted at the source, and is still at the destination");
    }
  }

  void compare(const Reading& source, const Reading& copy) {
    const Copied& known = keys_[source.key];
    if (!source.exists) return note_vanished(source.key, known);
    if (!source.fault.empty()) return note(Kind::kNotCopied, source.key, source.fault);
    const bool has_content = copy.exists && copy.fault.empty() && copy.digest() == source.digest();
    const bool is_shortened = is_beyond_limit(source.expiry) && copy.expiry &&
                              copy.expiry->latest_ms - steady_ms() > to_.ttl_ms_max() / 2;
    const std::string what = has_content ? "expiry" : "value";
    if (has_content && (is_shortened || is_same(source.expiry, copy.expiry))) {
      ++report_.verified;
      report_.unchanged += known.state == Copied::State::kTaken ? 1 : 0;
    } else if (is_due(source.expiry)) {
      ++report_.expired;
    } else if (known.state == Copied::State::kTaken && copy.exists) {
      note(Kind::kExists, source.key, "the destination has it with another " + what);
    } else if (known.state == Copied::State::kAbsent) {
      note(Kind::kChanged, source.key, "it was written at the source during the copy");
    } else if (known.state == Copied::State::kStored &&
               (known.digest != source.digest() || !is_same(known.expiry, source.expiry))) {
      note(Kind::kChanged, source.key, "it has changed at the source since it was copied");
    } else {
      note(Kind::kDiffers, source.key,
           !copy.fault.empty() ? "the copy can't be read: " + copy.fault
           : copy.exists       ? "the copy has another " + what
                               : "the copy is gone; the destination may evict keys");
    }
  }

  Side& from_;
  Side& to_;
  int64_t database_;
  bool replaces_;
  CopyReport& report_;
  bool is_refused_ = false;
  std::map<std::string, Copied> keys_;
};

}  // namespace

void copy_databases(Side& from, Side& to, std::optional<int64_t> database, bool replaces,
                    CopyReport& report) {
  std::map<int64_t, DatabaseCopy> copies;
  const auto find_databases = [&] {
    for (const int64_t number : database ? std::vector{*database} : from.databases())
      copies.try_emplace(number, from, to, number, replaces, report);
  };
  find_databases();
  for (auto& [number, one] : copies) one.copy();
  // One that was empty may have keys by now.
  find_databases();
  for (auto& [number, one] : copies) one.verify();
  report.is_finished = true;
}

}  // namespace patronus::ctl::moving
