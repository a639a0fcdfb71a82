#include "io/programs/patronusctl/migration/redis/database_copy.h"

#include <algorithm>
#include <iterator>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/migration/redis/limits.h"
#include "io/programs/patronusctl/migration/redis/progress.h"
#include "io/programs/patronusctl/migration/redis/reading.h"

namespace patronus::ctl::moving {
namespace {

using KeySpan = std::span<const std::string>;

void for_each_batch(KeySpan keys, const std::function<void(KeySpan)>& take) {
  for (size_t first = 0; first < keys.size(); first += limits::kMoveScanKeys)
    take(keys.subspan(first, std::min(limits::kMoveScanKeys, keys.size() - first)));
}

// The keys for which `command` returns a number that `is_wanted` accepts. An error never counts as a number.
KeyNames keys_where(Side& side, const char* command, KeySpan keys, bool (*is_wanted)(int64_t)) {
  Commands commands;
  for (const std::string& key : keys) commands.push_back({command, key});
  const Replies replies = side.read(commands);
  KeyNames found;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (replies[i].kind == Reply::Kind::kNumber && is_wanted(replies[i].number)) found.push_back(keys[i]);
  }
  return found;
}

KeyNames absent_keys(Side& side, KeySpan keys) {
  return keys_where(side, "EXISTS", keys, [](int64_t count) { return count == 0; });
}

std::vector<Reading> read_whole(Side& side, KeySpan keys, const std::function<void(size_t)>& count) {
  std::vector<Reading> all = Reading::look_up(side, keys);
  Reading::read_to_end(side, all, [&](size_t, std::vector<Element>&& chunk) { count(chunk.size()); });
  return all;
}

void ignore_count(size_t) {}

}  // namespace

bool DatabaseCopy::select() {
  if (is_refused_) return false;
  Result<> selected = context_.from.select(database_);
  if (selected.ok()) selected = context_.to.select(database_);
  is_refused_ = !selected.ok();
  if (is_refused_)
    database_differences_.push_back({Difference::Kind::kNotCopied, database_, {}, selected.message()});
  return !is_refused_;
}

void DatabaseCopy::note(Difference::Kind kind, const std::string& key, std::string reason) {
  differences_.insert_or_assign(key,
                                Difference{kind, database_, contract::AnyBytes::of(key), std::move(reason)});
}

void DatabaseCopy::check_sides() {
  if (!context_.check_sides) return;
  context_.check_sides();
  context_.checked_ms = steady_ms();
  if (!select()) throw Stop{kError, "database " + std::to_string(database_) + " can no longer be selected"};
}

void DatabaseCopy::check_sides_if_due() {
  if (context_.check_sides && steady_ms() - context_.checked_ms >= limits::kFollowPollMs) check_sides();
}

DestinationLimits DatabaseCopy::destination_limits() {
  return {context_.to.ttl_ms_max(), context_.to.has_field_expiry()};
}

void DatabaseCopy::copy_all() {
  if (!select()) return;
  if (!context_.from.has_field_expiry() && has_expiring_fields(context_.from, database_)) {
    database_differences_.push_back({Difference::Kind::kNotCopied,
                                     database_,
                                     {},
                                     "hash field TTLs were not copied because the source rejected HPTTL"});
  }
  CopyProgress progress("copying", database_, context_.from.key_count());
  context_.from.scan_keys([&](KeyNames& keys) {
    std::erase_if(keys, [&](const std::string& key) { return !keys_.try_emplace(key).second; });
    // The copy below includes all changes to these keys so far.
    for (const std::string& key : keys) outdated_.erase(key);
    copy_keys(keys, [&](size_t count) { progress.add(0, count); });
    progress.add(keys.size(), 0);
    check_sides_if_due();
  });
}

void DatabaseCopy::copy_keys(KeySpan keys, const CountElements& count) {
  const CopyHooks hooks{[&](size_t elements) {
                          count(elements);
                          check_sides_if_due();
                        },
                        [this] { check_sides(); }};
  KeyNames vanished;
  std::vector<Reading> all = look_up_for_copy(keys);
  for (size_t first = 0, end = 0; first < all.size(); first = end) {
    end = Reading::group_end(all, first);
    const std::span group = std::span(all).subspan(first, end - first);
    const KeySpan names = keys.subspan(first, end - first);
    check_sides();
    writing_.insert(names.begin(), names.end());
    bool is_repeated = false;
    retry_uncertain([&] {
      if (std::exchange(is_repeated, true)) std::ranges::move(look_up_for_copy(names), group.begin());
      const std::vector<Written> results =
          copy_group(context_.from, context_.to, group, context_.replaces, hooks);
      for (size_t i = 0; i < group.size(); ++i) record(group[i], results[i]);
    });
    check_sides();
    writing_.clear();
    for (const std::string& key : names) {
      if (keys_[key].record.state == CopyRecord::State::kAbsent) vanished.push_back(key);
    }
  }
  if (context_.check_sides) delete_missing(vanished);
}

// Looks up the keys at the source. Marks the keys that the destination refuses or keeps, so that their values
// aren't read.
std::vector<Reading> DatabaseCopy::look_up_for_copy(KeySpan keys) {
  std::vector<Reading> all = Reading::look_up(context_.from, keys);
  Commands commands;
  std::vector<Reading*> queried;
  for (Reading& source : all) {
    if (!source.has_more()) continue;
    source.fault =
        context_.to.refusal(source.key, source.type == ValueType::kBytes ? source.size : 0).value_or("");
    if (context_.replaces || !source.fault.empty()) continue;
    commands.push_back({"EXISTS", source.key});
    queried.push_back(&source);
  }
  const Replies replies = context_.to.read(commands);
  for (size_t i = 0; i < queried.size(); ++i) {
    if (replies[i].number == 0) continue;
    keys_[queried[i]->key].record.state = CopyRecord::State::kTaken;
    queried[i]->exists = false;
  }
  return all;
}

void DatabaseCopy::record(const Reading& source, const Written& result) {
  using State = CopyRecord::State;
  KnownKey& known = keys_[source.key];
  const State state = !result.fault.empty()                                    ? State::kFailed
                      : result.is_stored                                       ? State::kStored
                      : result.is_taken || known.record.state == State::kTaken ? State::kTaken
                                                                               : State::kAbsent;
  const size_t elements = source.type == ValueType::kBytes ? 0 : source.size;
  known = {.record = CopyRecord::of(source, state),
           .is_shortened = result.is_stored && destination_limits().shortens(source.expiry),
           .next_copy_ms = steady_ms() + static_cast<int64_t>(elements / limits::kFollowElementsPerMs)};
  streams_.erase(source.key);
  differences_.erase(source.key);
  if (state == State::kFailed) note(Difference::Kind::kNotCopied, source.key, result.fault);
}

void DatabaseCopy::verify_all() {
  if (!select()) return;
  CopyProgress progress("verifying", database_, context_.from.key_count());
  context_.from.scan_keys([&](KeyNames& keys) {
    std::erase_if(keys, [&](const std::string& key) {
      return std::exchange(keys_[key].is_checked, true) || outdated_.contains(key);
    });
    verify_keys(keys, [&](size_t count) { progress.add(0, count); });
    progress.add(keys.size(), 0);
    check_sides_if_due();
  });
  for (const auto& [key, known] : keys_) {
    if (!known.is_checked && known.record.state != CopyRecord::State::kFailed)
      take_comparison(key, compare_vanished_key(known.record));
  }
  note_extra_keys();
}

void DatabaseCopy::verify_keys(KeySpan keys, const CountElements& count) {
  KeyNames names;
  for (const std::string& key : keys) {
    if (keys_[key].record.state != CopyRecord::State::kFailed) names.push_back(key);
  }
  const std::vector<Reading> sources = read_whole(context_.from, names, [&](size_t elements) {
    count(elements);
    check_sides_if_due();
  });
  const std::vector<Reading> copies = read_whole(context_.to, names, [&](size_t) {
    count(0);
    check_sides_if_due();
  });
  for (size_t i = 0; i < names.size(); ++i) {
    KnownKey& known = keys_[names[i]];
    known.is_at_source = sources[i].exists;
    take_comparison(names[i], compare_key(sources[i], copies[i], known.record, destination_limits()));
    if (known.outcome == Comparison::Outcome::kEqual && sources[i].type == ValueType::kStream)
      streams_[names[i]] = {sources[i].group_digest(), copies[i].group_digest()};
  }
}

void DatabaseCopy::take_comparison(const std::string& key, const Comparison& comparison) {
  keys_[key].outcome = comparison.outcome;
  differences_.erase(key);
  if (comparison.outcome != Comparison::Outcome::kDifferent) return;
  note(comparison.kind, key, comparison.reason);
  if (context_.check_sides && comparison.kind == Difference::Kind::kChanged) outdated_.insert(key);
}

KeyNames DatabaseCopy::find_extra_keys() {
  KeyNames extra;
  if (!select()) return extra;
  CopyProgress progress("scanning destination", database_, context_.to.key_count());
  context_.to.scan_keys([&](KeyNames& keys) {
    progress.add(keys.size(), 0);
    std::erase_if(keys, [&](const std::string& key) {
      const auto known = keys_.find(key);
      return known != keys_.end() && known->second.is_at_source;
    });
    std::ranges::move(absent_keys(context_.from, keys), std::back_inserter(extra));
    check_sides_if_due();
  });
  std::ranges::sort(extra);
  extra.erase(std::ranges::unique(extra).begin(), extra.end());
  return extra;
}

void DatabaseCopy::note_extra_keys() {
  // Where extra keys are allowed, the user of an export needs no right to list the keys.
  if (const Reply listed = context_.to.read_one({"SCAN", "0", "COUNT", "1"});
      listed.is_error() && !context_.refuses_extra)
    return print_warning("cannot check the destination for extra keys: " + listed.text);
  KeyNames extra = find_extra_keys();
  std::erase_if(extra, [&](const std::string& key) {
    return key.starts_with(kDraftPrefix) || differences_.contains(key);
  });
  // A copy expires a moment after its original.
  const auto stays = [](int64_t ttl_ms) { return ttl_ms == -1 || ttl_ms > limits::kMoveExpiryToleranceMs; };
  for_each_batch(extra, [&](KeySpan batch) {
    for (const std::string& key : keys_where(context_.to, "PTTL", batch, stays)) {
      note(Difference::Kind::kExtra, key, "exists only at the destination");
      if (context_.check_sides) outdated_.insert(key);
    }
  });
}

void DatabaseCopy::delete_missing(KeySpan keys) {
  if (!select()) return;
  for_each_batch(keys, [&](KeySpan batch) {
    const KeyNames present =
        keys_where(context_.to, "EXISTS", batch, [](int64_t count) { return count > 0; });
    const KeyNames missing = absent_keys(context_.from, present);
    if (missing.empty()) return;
    // After the reads, so that a source that was emptied before them is noticed.
    check_sides();
    Commands commands;
    for (const std::string& key : missing) commands.push_back({"DEL", key});
    writing_.insert(missing.begin(), missing.end());
    const Replies replies = context_.to.write_idempotent(commands);
    for (size_t i = 0; i < missing.size(); ++i) {
      if (replies[i].is_error()) {
        keys_[missing[i]].record.state = CopyRecord::State::kFailed;
        note(Difference::Kind::kNotCopied, missing[i], "could not be deleted: " + replies[i].text);
      } else if (!missing[i].starts_with(kDraftPrefix)) {
        ++deleted_;
      }
    }
    check_sides();
    writing_.clear();
  });
}

void DatabaseCopy::add_to(CopyReport& report) const {
  for (const auto& [key, known] : keys_) {
    const bool is_equal = known.outcome == Comparison::Outcome::kEqual;
    report.copied += known.record.state == CopyRecord::State::kStored ? 1 : 0;
    report.verified += is_equal ? 1 : 0;
    report.unchanged += is_equal && known.record.state == CopyRecord::State::kTaken ? 1 : 0;
    report.expired += known.outcome == Comparison::Outcome::kExpired ? 1 : 0;
    report.shortened += known.is_shortened ? 1 : 0;
  }
  report.deleted += deleted_;
  std::ranges::copy(database_differences_, std::back_inserter(report.differences));
  for (const auto& [key, difference] : differences_) report.differences.push_back(difference);
}

KeyNames DatabaseCopy::changed_streams(Side& side, uint64_t GroupDigests::* digest) {
  KeyNames names;
  KeyNames changed;
  for (const auto& [key, digests] : streams_) {
    if (!outdated_.contains(key)) names.push_back(key);
  }
  if (!select()) return changed;
  for_each_batch(names, [&](KeySpan batch) {
    std::vector<Reading> all = Reading::look_up(side, batch);
    for (Reading& stream : all) stream.skip_entries();
    while (Reading::read_chunks(side, all, [](size_t, std::vector<Element>&&) {})) continue;
    for (const Reading& stream : all) {
      // A deleted stream is skipped here, because the change feed reports it.
      if (stream.exists && stream.group_digest() != streams_[stream.key].*digest)
        changed.push_back(stream.key);
    }
  });
  return changed;
}

void DatabaseCopy::mark_changed_streams() {
  for (std::string& key : changed_streams(context_.from, &GroupDigests::source))
    mark_outdated(std::move(key));
}

std::optional<std::string> DatabaseCopy::find_foreign_stream_write() {
  const KeyNames changed = changed_streams(context_.to, &GroupDigests::copy);
  return changed.empty() ? std::nullopt : std::optional(changed.front());
}

void DatabaseCopy::mark_different() {
  for (const auto& [key, difference] : differences_) outdated_.insert(key);
}

size_t DatabaseCopy::update_outdated(bool is_final) {
  if (!select()) outdated_.clear();
  KeyNames due;
  for (const std::string& key : outdated_) {
    const auto known = keys_.find(key);
    if (is_final || known == keys_.end() || known->second.next_copy_ms <= steady_ms()) due.push_back(key);
  }
  for_each_batch(due, [&](KeySpan batch) {
    // Before the keys are read, so that any later change marks them again.
    for (const std::string& key : batch) outdated_.erase(key);
    copy_keys(batch, ignore_count);
    KeyNames stored;
    for (const std::string& key : batch) {
      if (keys_[key].record.state == CopyRecord::State::kAbsent) {
        keys_.erase(key);
      } else if (!outdated_.contains(key)) {
        stored.push_back(key);
      }
    }
    verify_keys(stored, ignore_count);
  });
  return due.size();
}

std::optional<std::string> DatabaseCopy::verify_outdated() {
  if (!select()) outdated_.clear();
  const KeyNames keys(outdated_.begin(), outdated_.end());
  std::optional<std::string> changed;
  for_each_batch(keys, [&](KeySpan batch) {
    for (const std::string& key : batch) outdated_.erase(key);
    verify_keys(batch, ignore_count);
    for (const std::string& key : batch) {
      const auto found = differences_.find(key);
      if (found == differences_.end() || found->second.kind == Difference::Kind::kNotCopied) continue;
      note(Difference::Kind::kChanged, key, "written at the source during the cutover");
      outdated_.insert(key);
      changed = key;
    }
  });
  return changed;
}

std::optional<std::string> DatabaseCopy::find_foreign_write(KeySpan keys) {
  std::optional<std::string> found;
  if (keys.empty() || !select()) return found;
  for_each_batch(keys, [&](KeySpan batch) {
    if (found) return;
    for (const Reading& copy : read_whole(context_.to, batch, ignore_count)) {
      const auto known = keys_.find(copy.key);
      if (!is_as_recorded(copy, known == keys_.end() ? CopyRecord() : known->second.record,
                          destination_limits()))
        found = copy.key;
    }
  });
  return found;
}

}  // namespace patronus::ctl::moving
