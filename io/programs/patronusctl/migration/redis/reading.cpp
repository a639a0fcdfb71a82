#include "io/programs/patronusctl/migration/redis/reading.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "core/base/hash.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/redis/text.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

// The command that returns a key's size, indexed by ValueType. Streams use XINFO instead.
constexpr std::array<const char*, 5> kSizeCommands{"STRLEN", "HLEN", "SCARD", "LLEN", "ZCARD"};

std::optional<ValueType> type_called(std::string_view name) {
  for (uint8_t number = 0; number <= static_cast<uint8_t>(kLastValueType); ++number) {
    if (type_name(ValueType{number}) == name) return ValueType{number};
  }
  return std::nullopt;
}

// Normalizes a score: versions of Redis print the same score with different digits.
std::string usual_score(const std::string& text) {
  const double score = std::strtod(text.c_str(), nullptr);
  return redis::real_text(score == 0 ? 0 : score);
}

uint64_t hash_of_element(const Element& element, uint64_t hash = 0) {
  for (const std::string& word : element) hash = hash64(word, hash + word.size() + 1);
  return hash;
}

Expiry expiry_after(int64_t left_ms, int64_t sent_ms, int64_t received_ms) {
  left_ms = std::min(left_ms, INT64_MAX / 2);
  return {sent_ms + left_ms, received_ms + left_ms};
}

}  // namespace

int64_t steady_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::vector<Reading> Reading::look_up(Side& side, std::span<const std::string> keys) {
  Commands commands;
  for (const std::string& key : keys) {
    commands.push_back({"TYPE", key});
    commands.push_back({"PTTL", key});
  }
  const int64_t sent_ms = steady_ms();
  Replies replies = side.read(commands);
  const int64_t received_ms = steady_ms();
  std::vector<Reading> all(keys.size());
  std::vector<Reading*> measured;
  commands.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    Reading& reading = all[i];
    const Reply& name = replies[2 * i];
    const Reply& ttl = replies[2 * i + 1];
    const std::optional<ValueType> known = type_called(name.text);
    reading.key = keys[i];
    reading.exists = name.text != "none" && ttl.number != -2;
    if (!reading.exists) continue;
    if (name.is_error() || ttl.is_error()) {
      reading.fault = name.is_error() ? name.text : ttl.text;
    } else if (!known) {
      reading.fault = "unsupported module type " + name.text;
      reading.is_of_module = true;
    } else {
      reading.type = *known;
      if (ttl.number >= 0) reading.expiry = expiry_after(ttl.number, sent_ms, received_ms);
      commands.push_back(reading.type == ValueType::kStream
                             ? Command{"XINFO", "STREAM", reading.key}
                             : Command{kSizeCommands.at(static_cast<size_t>(reading.type)), reading.key});
      measured.push_back(&reading);
    }
  }
  replies = side.read(commands);
  for (size_t i = 0; i < measured.size(); ++i) {
    Reading& reading = *measured[i];
    // The short form of XINFO STREAM includes the first and the last entry, and may be too large. FULL COUNT
    // 1 includes only one entry.
    if (replies[i].text.starts_with("TOOLARGE"))
      replies[i] = side.read_one({"XINFO", "STREAM", reading.key, "FULL", "COUNT", "1"});
    if (replies[i].text.starts_with("TOOLARGE")) reading.fault = replies[i].text;
    if (replies[i].is_error()) reading.take_error(replies[i].text);
    const bool is_stream = reading.type == ValueType::kStream;
    reading.size = static_cast<size_t>((is_stream ? replies[i].field("length") : replies[i]).number);
    if (is_stream) reading.stream = std::move(replies[i]);
  }
  return all;
}

size_t Reading::group_end(std::span<const Reading> all, size_t first) {
  size_t bytes = 0;
  size_t end = first;
  for (; end < all.size(); ++end) {
    bytes += all[end].size * (all[end].type == ValueType::kBytes ? 1 : limits::kMoveElementBytes);
    if (end > first && bytes > limits::kMoveGroupBytes) break;
  }
  return end;
}

bool Reading::read_chunks(Side& side, std::span<Reading> group,
                          const std::function<void(size_t, std::vector<Element>&&)>& take) {
  Commands commands;
  std::vector<size_t> positions;
  for (size_t i = 0; i < group.size(); ++i) {
    if (!group[i].has_more()) continue;
    commands.push_back(group[i].next_command());
    positions.push_back(i);
  }
  Replies replies = side.read(commands);
  std::vector<std::vector<Element>> chunks(group.size());
  for (size_t i = 0; i < positions.size(); ++i)
    chunks[positions[i]] = group[positions[i]].take_reply(std::move(replies[i]));
  read_field_expiries(side, group, chunks);
  for (const size_t position : positions) take(position, std::move(chunks[position]));
  return !positions.empty();
}

void Reading::read_to_end(Side& side, std::span<Reading> all,
                          const std::function<void(size_t, std::vector<Element>&&)>& take) {
  for (size_t first = 0, end = 0; first < all.size(); first = end) {
    end = group_end(all, first);
    const auto take_of_group = [&](size_t at, std::vector<Element>&& chunk) {
      take(first + at, std::move(chunk));
    };
    while (read_chunks(side, all.subspan(first, end - first), take_of_group)) continue;
  }
}

void Reading::read_field_expiries(Side& side, std::span<Reading> group,
                                  std::span<std::vector<Element>> chunks) {
  Commands commands;
  std::vector<std::pair<Reading*, std::span<Element>>> queried;
  for (size_t i = 0; i < group.size(); ++i) {
    if (group[i].type != ValueType::kHash || chunks[i].empty() || !side.has_field_expiry()) continue;
    for (std::span<Element> rest = chunks[i]; !rest.empty();) {
      Command command{"HPTTL", group[i].key, "FIELDS", ""};
      size_t count = 0;
      size_t bytes = 0;
      for (; count < rest.size() && (count == 0 || bytes + rest[count][0].size() < limits::kMoveCommandBytes);
           ++count) {
        bytes += rest[count][0].size() + 16;
        command.push_back(rest[count][0]);
      }
      command[3] = std::to_string(count);
      commands.push_back(std::move(command));
      queried.emplace_back(&group[i], rest.first(count));
      rest = rest.subspan(count);
    }
  }
  const int64_t sent_ms = steady_ms();
  const Replies replies = side.read(commands);
  const int64_t received_ms = steady_ms();
  for (size_t i = 0; i < queried.size(); ++i) {
    const auto [hash, fields] = queried[i];
    // No read over HTTP can name a huge field. The hash is still copied.
    if (replies[i].is_error() && fields.front().front().size() > limits::kMoveCommandBytes) {
      hash->has_unknown_field_expiry = true;
    } else if (replies[i].is_error()) {
      hash->take_error(replies[i].text);
    }
    for (size_t n = 0; n < std::min(fields.size(), replies[i].items.size()); ++n) {
      const int64_t left_ms = replies[i].items[n].number;
      if (left_ms >= 0) {
        const Expiry when = expiry_after(left_ms, sent_ms, received_ms);
        hash->field_expiries[hash_of_element(fields[n])] = when;
        fields[n].push_back(std::to_string(when.latest_ms));
      } else if (left_ms == -2) {
        hash->digest_ -= hash_of_element(std::exchange(fields[n], {}));
      }
    }
  }
  for (std::vector<Element>& chunk : chunks) std::erase(chunk, Element());
}

bool Reading::is_read_in_ranges() const {
  return type == ValueType::kBytes && size > limits::kRedisValueBytesMax;
}

// The full form of XINFO STREAM lists the groups instead of counting them.
bool Reading::has_groups() const {
  const Reply& groups = stream.field("groups");
  return groups.number > 0 || !groups.items.empty();
}

void Reading::skip_entries() {
  reads_groups_ = has_groups();
  is_complete_ = !reads_groups_;
}

Command Reading::next_command() const {
  if (reads_groups_) return groups_.next_command(key);
  const size_t count = limits::kMoveChunkElements >> halvings_;
  const std::string first = std::to_string(offset_);
  const std::string last = std::to_string(offset_ + count - 1);
  if (is_read_in_ranges())
    return {"GETRANGE", key, first, std::to_string(offset_ + limits::kMoveStringChunkBytes - 1)};
  if (type == ValueType::kBytes) return {"GET", key};
  if (type == ValueType::kList) return {"LRANGE", key, first, last};
  if (type == ValueType::kSortedSet) return {"ZRANGE", key, first, last, "WITHSCORES"};
  // End at the last id that look_up() has seen, so that entries added since then are left out.
  if (type == ValueType::kStream) {
    return {"XRANGE",
            key,
            cursor_.empty() ? "-" : cursor_,
            stream.field("last-generated-id").text,
            "COUNT",
            std::to_string(count)};
  }
  if (needs_fields_) return fields_.empty() ? Command{"HKEYS", key} : Command{"HGET", key, fields_[offset_]};
  return {type == ValueType::kHash ? "HSCAN" : "SSCAN", key, cursor_.empty() ? "0" : cursor_, "COUNT",
          std::to_string(count)};
}

void Reading::take_error(const std::string& error) {
  const bool is_too_large = error.starts_with("TOOLARGE");
  if (error.starts_with("WRONGTYPE") || error == "ERR no such key") {
    exists = false;  // it was deleted or replaced meanwhile
  } else if (is_too_large && (limits::kMoveChunkElements >> halvings_) > 1) {
    ++halvings_;
  } else if (is_too_large && type == ValueType::kHash && !needs_fields_) {
    needs_fields_ = true;
  } else {
    fault = error;
  }
}

std::vector<Element> Reading::take_reply(Reply&& reply) {
  if (reply.is_error()) {
    take_error(reply.text);
    return {};
  }
  std::vector<Element> chunk;
  if (reads_groups_) {
    chunk = groups_.take_reply(reply);
    is_complete_ = groups_.is_complete();
    return chunk;
  }
  const bool is_grouped = has_groups();
  for (Element& element : elements_in(std::move(reply))) {
    if (is_grouped) groups_.note_entry(element.front());
    if (add_to_digest(element)) chunk.push_back(std::move(element));
  }
  if (is_complete_) seen_ = std::unordered_set<uint64_t>();
  if (is_grouped) reads_groups_ = std::exchange(is_complete_, false);
  return chunk;
}

std::vector<Element> Reading::elements_in(Reply&& reply) {
  const size_t count = limits::kMoveChunkElements >> halvings_;
  std::vector<Element> found;
  if (is_read_in_ranges()) {
    offset_ += reply.text.size();
    is_complete_ = reply.text.size() < limits::kMoveStringChunkBytes;
    if (!reply.text.empty()) found.push_back({std::move(reply.text)});
  } else if (type == ValueType::kBytes) {
    is_complete_ = true;
    exists = !reply.is_null();
    if (exists) found.push_back({std::move(reply.text)});
  } else if (needs_fields_) {
    if (fields_.empty()) {
      for (Reply& field : reply.items) fields_.push_back(std::move(field.text));
    } else if (const std::string& field = fields_[offset_++]; !reply.is_null()) {
      found.push_back({field, std::move(reply.text)});
    }
    is_complete_ = offset_ == fields_.size();
  } else if (type == ValueType::kStream) {
    for (const Reply& entry : reply.items) {
      found.push_back({entry.at(0).text});
      for (const Reply& word : entry.at(1).items) found.back().push_back(word.text);
    }
    if (!found.empty()) cursor_ = id_after(found.back().front());
    is_complete_ = found.size() < count || cursor_.empty();
  } else {
    const bool is_scan = type == ValueType::kHash || type == ValueType::kSet;
    const Reply& values = is_scan ? reply.at(1) : reply;
    const size_t width = type == ValueType::kHash || type == ValueType::kSortedSet ? 2 : 1;
    for (size_t i = 0; i + width <= values.items.size(); i += width) {
      const std::string& name = values.items[i].text;
      found.push_back(width == 1                 ? Element{name}
                      : type == ValueType::kHash ? Element{name, values.items[i + 1].text}
                                                 : Element{usual_score(values.items[i + 1].text), name});
    }
    if (is_scan) cursor_ = reply.at(0).text;
    if (!is_scan) offset_ += found.size();
    is_complete_ = is_scan ? cursor_ == "0" || cursor_.empty() : found.size() < count;
  }
  return found;
}

bool Reading::add_to_digest(const Element& element) {
  const bool has_order = type != ValueType::kHash && type != ValueType::kSet;
  const uint64_t hash = hash_of_element(element, has_order ? digest_ : 0);
  if (!has_order && !seen_.insert(hash).second) return false;
  digest_ = has_order ? hash : digest_ + hash;
  return true;
}

uint64_t Reading::digest_of(uint64_t elements) const {
  return hash64(stream.field("last-generated-id").text, hash64(type_name(type), elements));
}

uint64_t Reading::digest() const { return digest_of(digest_ + groups_.digest()); }

uint64_t Reading::lasting_digest() const {
  uint64_t elements = digest_ + groups_.digest();
  for (const auto& [hash, when] : field_expiries) elements -= hash;
  return digest_of(elements);
}

uint64_t Reading::group_digest() const { return digest_of(groups_.unfiltered_digest()); }

std::optional<Expiry> Reading::first_expiry() const {
  std::optional<Expiry> first = expiry;
  for (const auto& [hash, when] : field_expiries) {
    if (!first || when.earliest_ms < first->earliest_ms) first = when;
  }
  return first;
}

std::optional<Expiry> Reading::last_expiry() const {
  if (field_expiries.empty() || lasting_digest() != digest_of(0)) return expiry;
  Expiry last;
  for (const auto& [hash, when] : field_expiries) {
    if (when.earliest_ms > last.earliest_ms) last = when;
  }
  return expiry && expiry->earliest_ms < last.earliest_ms ? expiry : last;
}

}  // namespace patronus::ctl::moving
