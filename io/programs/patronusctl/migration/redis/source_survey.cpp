#include "io/programs/patronusctl/migration/redis/source_survey.h"

#include <algorithm>
#include <span>
#include <unordered_set>
#include <vector>

#include "core/base/hash.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/kv/collections/long_string.h"
#include "core/state/kv/key_rows.h"
#include "core/state/redis/consumer_group.h"
#include "io/programs/patronusctl/migration/redis/limits.h"
#include "io/programs/patronusctl/migration/redis/progress.h"
#include "io/programs/patronusctl/migration/redis/reading.h"

namespace patronus::ctl::moving {
namespace {

// A long string is stored in parts, without the zeros at their ends
// (core/state/kv/collections/long_string.h).
size_t long_string_cost(std::string_view bytes) {
  size_t cost = 0;
  for (size_t at = 0; at < bytes.size(); at += kStringPartBytes) {
    const size_t last = bytes.substr(at, kStringPartBytes).find_last_not_of('\0');
    if (last != std::string_view::npos) cost += kElementOverheadBytes + kStringPartNameBytes + last + 1;
  }
  return cost;
}

// What an element counts in a quota, within a few bytes (core/state/kv/collections/collection.h).
size_t element_cost(ValueType type, const Element& element) {
  constexpr size_t kNumberBytes = 8;  // a position, a score, an expiry or half an id
  const size_t first = element.front().size();
  if (type == ValueType::kBytes)
    return first > limits::kWideValueBytesMax ? long_string_cost(element.front()) : first;
  if (type == ValueType::kSet) return kElementOverheadBytes + kElementHashBytes + first;
  if (type == ValueType::kList) return kElementOverheadBytes + 4 + first;
  if (type == ValueType::kSortedSet)
    return kElementOverheadBytes + kElementHashBytes + 2 * (kNumberBytes + element[1].size());
  if (type == ValueType::kHash)
    return kElementOverheadBytes + kElementHashBytes + 2 + first + element[1].size() +
           (element.size() - 2) * 64;
  size_t bytes = kElementOverheadBytes + 2 * kNumberBytes;
  for (const std::string& word : std::span(element).subspan(1)) bytes += word.size() + 1;
  return bytes;
}

size_t cost_without_elements(const Reading& key) {
  constexpr std::string_view kContentTypeOfStrings = "application/octet-stream";
  return key_cost(key.key.size(), 0, key.type == ValueType::kBytes ? kContentTypeOfStrings.size() : 0) +
         (key.expiry ? kExpiryOverheadBytes : 0);
}

// Why the cluster can't store an element; empty if it can.
std::string element_refusal(ValueType type, const Element& element) {
  if (type == ValueType::kStream && is_of_group(element)) {
    const size_t name_bytes = std::max(element[1].size(), element[0] == "group" ? 0 : element[2].size());
    return name_bytes <= redis::kGroupNameBytesMax
               ? ""
               : "a group or consumer name exceeds " + std::to_string(redis::kGroupNameBytesMax) + " bytes";
  }
  size_t bytes = 0;
  for (const std::string& word : element) {
    bytes += word.size();
    if (word.size() > limits::kRedisValueBytesMax || bytes > kNamedElementBytesMax)
      return "an element exceeds " + std::to_string(limits::kRedisValueBytesMax) + " bytes";
  }
  return "";
}

class DatabaseScan {
 public:
  DatabaseScan(Copier& copier, int64_t database, bool imports, SourceScan& scan)
      : context_(copier.context()), database_(database), imports_(imports), scan_(scan) {}

  void read_source() {
    CopyProgress progress("checking", database_, context_.from.key_count());
    std::unordered_set<uint64_t> seen;
    context_.from.scan_keys([&](KeyNames& keys) {
      std::erase_if(keys, [&](const std::string& key) { return !seen.insert(hash64(key)).second; });
      read_batch(keys, progress);
      progress.add(keys.size(), 0);
    });
    // A collection or a huge string is built beside the one that it replaces.
    scan_.added_bytes[database_] += largest_replaced_;
  }

  void note_extra(const KeyNames& keys, bool are_deleted) {
    for (size_t first = 0; first < keys.size(); first += limits::kMoveScanKeys) {
      const auto batch = std::span(keys).subspan(first, std::min(limits::kMoveScanKeys, keys.size() - first));
      for (const std::string& key : batch) {
        if (!key.starts_with(kDraftPrefix)) scan_.extra.add(database_, key);
      }
      if (!are_deleted) continue;
      for (const Reply& usage : usage_at_destination(batch)) scan_.added_bytes[database_] -= usage.number;
    }
  }

 private:
  // Returns each key's size at the destination for an import, or 1 for an export. The number is 0 if the key
  // doesn't exist.
  Replies usage_at_destination(std::span<const std::string> keys) {
    Commands commands;
    for (const std::string& key : keys)
      commands.push_back(imports_ ? Command{"MEMORY", "USAGE", key} : Command{"EXISTS", key});
    return context_.to.read(commands);
  }

  void read_batch(const KeyNames& keys, CopyProgress& progress) {
    const int64_t began_ms = steady_ms();
    std::vector<Reading> all = Reading::look_up(context_.from, keys);
    std::vector<size_t> costs(all.size());
    std::vector<std::string> refusals(all.size());
    for (size_t i = 0; i < all.size(); ++i) {
      if (!all[i].has_more()) continue;
      refusals[i] =
          context_.to.refusal(keys[i], all[i].type == ValueType::kBytes ? all[i].size : 0).value_or("");
      all[i].fault = refusals[i];
    }
    Reading::read_to_end(context_.from, all, [&](size_t i, std::vector<Element>&& chunk) {
      progress.add(0, chunk.size());
      scan_.elements += chunk.size();
      for (const Element& element : chunk) {
        costs[i] += element_cost(all[i].type, element);
        if (imports_ && refusals[i].empty()) refusals[i] = element_refusal(all[i].type, element);
      }
    });
    const int64_t read_ms = steady_ms();
    const Replies usage = usage_at_destination(keys);
    scan_.source_ms += read_ms - began_ms;
    scan_.destination_ms += steady_ms() - read_ms;
    for (size_t i = 0; i < all.size(); ++i) {
      if (!all[i].exists) continue;
      ++scan_.keys;
      if (!refusals[i].empty()) {
        scan_.refused.add(database_, keys[i], refusals[i]);
      } else if (!all[i].fault.empty()) {
        (all[i].is_of_module ? scan_.of_modules : scan_.unreadable).add(database_, keys[i], all[i].fault);
      } else {
        count_key(all[i], static_cast<int64_t>(cost_without_elements(all[i]) + costs[i]), usage[i].number);
      }
    }
  }

  void count_key(const Reading& key, int64_t bytes, int64_t present_bytes) {
    scan_.bytes += static_cast<uint64_t>(bytes);
    if (!key.field_expiries.empty()) scan_.with_field_expiry.add(database_, key.key);
    if (DestinationLimits{context_.to.ttl_ms_max()}.shortens(key.expiry))
      scan_.shortened.add(database_, key.key);
    if (present_bytes > 0) scan_.existing.add(database_, key.key);
    if (present_bytes > 0 && !context_.replaces) return;
    scan_.added_bytes[database_] += bytes - present_bytes;
    if (key.type != ValueType::kBytes || key.is_read_in_ranges())
      largest_replaced_ = std::max(largest_replaced_, present_bytes);
  }

  CopyContext& context_;
  int64_t database_;
  bool imports_;
  SourceScan& scan_;
  int64_t largest_replaced_ = 0;
};

}  // namespace

void KeyTally::add(int64_t database, const std::string& key, const std::string& detail) {
  constexpr size_t kExamplesMax = 10;
  constexpr size_t kDetailsMax = 3;
  constexpr size_t kShownKeyBytesMax = 100;
  const size_t shown_max = detail.empty() ? kExamplesMax : kDetailsMax;
  if (++count == shown_max + 1) examples += ", ...";
  if (count > shown_max) return;
  const Difference named{
      .database = database, .key = contract::AnyBytes::of(key.substr(0, kShownKeyBytesMax)), .reason = {}};
  examples += (count == 1 ? "" : ", ") + named.shown_key() + (key.size() > kShownKeyBytesMax ? "..." : "") +
              (database == 0 ? "" : " in database " + std::to_string(database)) +
              (detail.empty() ? "" : " (" + detail + ")");
}

SourceScan scan_source(Copier& copier, bool imports) {
  SourceScan scan;
  for (auto& [number, database] : copier.databases()) {
    if (!database.select()) continue;
    DatabaseScan of_database(copier, number, imports, scan);
    of_database.read_source();
    of_database.note_extra(database.find_extra_keys(), copier.options().mirrors);
  }
  return scan;
}

}  // namespace patronus::ctl::moving
