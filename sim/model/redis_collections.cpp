// A few commands for each type of collection, and scripts. They show what becomes of collections under
// faults; a comparison with Redis checks the meaning of all commands.
#include <algorithm>
#include <bit>
#include <numeric>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/model/redis.h"

namespace patronus::sim::model {
namespace {

constexpr int64_t kElementOverheadBytes = 32;  // in a quota

Key collection_of(const Redis& r, const std::string& kind) {
  Key key = r.key() == nullptr ? Key{.type = kCollectionType + kind} : *r.key();
  if (key.kind() != kind) throw WrongType{};
  return key;
}

void store_collection(const Redis& r, Key key) {
  const auto sort_key = [by_name = key.kind() == "set" || key.kind() == "zset"](const Element& element) {
    return std::pair(element.number, by_name ? element.name : "");
  };
  std::ranges::stable_sort(key.elements, {}, sort_key);
  if (key.elements.empty() && key.kind() != "stream") {
    r.run.erase(r.space, r.words[1]);
  } else {
    r.run.put(r.space, r.words[1], std::move(key));
  }
}

Element* element_named(Key& key, const std::string& name) {
  const auto found = std::ranges::find(key.elements, name, &Element::name);
  return found == key.elements.end() ? nullptr : &*found;
}

Json remove_element(const Redis& r, const char* kind) {
  Key key = collection_of(r, kind);
  const size_t removed =
      std::erase_if(key.elements, [&](const auto& element) { return element.name == r.words[2]; });
  if (removed > 0) store_collection(r, key);
  return to_json(removed);
}

Json list_elements(const Redis& r, const char* kind, List (*shown_as)(const Element&)) {
  List all;
  for (const Element& element : collection_of(r, kind).elements) {
    for (Json& part : shown_as(element)) all.push_back(std::move(part));
  }
  return to_json(all);
}

Json bulk(const std::string& text) { return Json("$" + text); }
List with_its_score(const Element& element) {
  return {bulk(element.name), bulk(std::to_string(element.number))};
}

Json redis_hset(const Redis& r) {
  Key key = collection_of(r, "hash");
  const bool is_new = element_named(key, r.words[2]) == nullptr;
  if (is_new) key.elements.push_back({key.added++, r.words[2]});
  element_named(key, r.words[2])->value = r.words[3];
  element_named(key, r.words[2])->expires_ms = 0;
  store_collection(r, key);
  return to_json(is_new ? 1 : 0);
}

// HPEXPIRE key milliseconds [condition] FIELDS 1 name; HPERSIST key FIELDS 1 name; HPTTL key FIELDS 1 name
Json redis_field_time(const Redis& r) {
  Key key = collection_of(r, "hash");
  Element* field = element_named(key, r.words.back());
  if (field == nullptr) return to_json(-2);
  const int64_t old = field->expires_ms;
  if (r.words[0] != "HPEXPIRE" && old == 0) return to_json(-1);
  if (r.words[0] == "HPTTL") return r.run.time_left(old, 1, 0);
  const int64_t expiry = r.words[0] == "HPERSIST" ? 0 : r.now_ms() + r.number(2);
  if (!r.permits_end(old, expiry)) return to_json(0);
  field->expires_ms = expiry;
  const bool is_past = expiry != 0 && expiry <= r.now_ms();
  if (is_past)
    std::erase_if(key.elements, [&](const Element& element) { return element.name == r.words.back(); });
  store_collection(r, key);
  return to_json(is_past ? 2 : 1);
}

Json redis_fields_time(const Redis& r) { return to_json(List{redis_field_time(r)}); }

Json redis_sadd(const Redis& r) {
  Key key = collection_of(r, "set");
  if (element_named(key, r.words[2]) != nullptr) return to_json(0);
  key.elements.push_back({0, r.words[2]});
  store_collection(r, key);
  return to_json(1);
}

Json redis_push(const Redis& r) {
  Key key = collection_of(r, "list");
  const bool at_left = r.words[0] == "LPUSH";
  const int64_t end =
      key.elements.empty() ? 0 : (at_left ? key.elements.front() : key.elements.back()).number;
  key.elements.push_back({end + (at_left ? -1 : 1), "", r.words[2]});
  store_collection(r, key);
  return to_json(key.elements.size());
}

Json redis_pop(const Redis& r) {
  const bool is_list = r.words[0] != "ZPOPMIN";
  Key key = collection_of(r, is_list ? "list" : "zset");
  if (key.elements.empty()) return is_list ? Json() : to_json(List());
  const auto at = r.words[0] == "RPOP" ? key.elements.end() - 1 : key.elements.begin();
  Json popped = is_list ? bulk(at->value) : to_json(with_its_score(*at));
  key.elements.erase(at);
  store_collection(r, key);
  return popped;
}

Json redis_zadd(const Redis& r) {
  Key key = collection_of(r, "zset");
  const Element desired{r.number(2), r.words[3]};
  Element* old = element_named(key, desired.name);
  const bool is_new = old == nullptr;
  if (!is_new && *old == desired) return to_json(0);
  (is_new ? key.elements.emplace_back() : *old) = desired;
  store_collection(r, key);
  return to_json(is_new ? 1 : 0);
}

// How many of the first `count` entries of a stream each step removes. Each step is a change of its key
// (core/state/long_writes/README.md). A command has half of a step's work.
std::vector<int64_t> steps_of_trim(const Execution& run, const Key& stream, int64_t count) {
  if (!run.is_long_write) return {count};
  const int64_t enough = run.rules.step_work / 2 + 1;
  const auto work_of = [](int64_t entries, int64_t bytes_of_each) {
    return entries * 40 + entries * bytes_of_each / 16;
  };
  std::vector<int64_t> bytes;
  bytes.reserve(stream.elements.size());
  for (const Element& element : stream.elements)
    bytes.push_back(element_bytes({.type = stream.type, .elements = {element}}) - kElementOverheadBytes);
  const int64_t size = std::ssize(bytes);
  // It is as good to copy the entries that stay.
  if (work_of(std::min(count, size - count), std::reduce(bytes.begin(), bytes.end()) / size) <= enough)
    return {count};
  std::vector<int64_t> steps;
  int64_t left = 0;
  for (const int64_t byte : std::span(bytes).first(static_cast<size_t>(count))) {
    if (left <= 0) {
      steps.push_back(0);
      left = enough;
    }
    ++steps.back();
    left -= work_of(1, byte);
  }
  return steps;
}

// XADD key MAXLEN count number-1 field value
Json redis_xadd(const Redis& r) {
  Key key = collection_of(r, "stream");
  const int64_t id = whole_number(r.words[4].substr(0, r.words[4].find('-'))).value();
  if (id <= key.last_id) return beginning_with("-ERR The ID specified in XADD is equal or smaller");
  key.last_id = id;
  ++key.added;
  key.elements.push_back({id, r.words[5], r.words[6]});
  const int64_t excess = std::max<int64_t>(std::ssize(key.elements) - r.number(3), 0);
  for (const int64_t removed : steps_of_trim(r.run, key, excess)) {
    key.elements.erase(key.elements.begin(), key.elements.begin() + removed);
    store_collection(r, key);
  }
  return bulk(r.words[4]);
}

List as_stream_entry(const Element& element) {
  return {to_json(List{bulk(std::to_string(element.number) + "-1"),
                       to_json(List{bulk(element.name), bulk(element.value)})})};
}

// The new key gets the time of a lease, but not the lease.
Json redis_rename(const Redis& r) {
  if (r.key() == nullptr) return Json("-ERR no such key");
  if (r.words[1] == r.words[2]) return Json("+OK");
  Key key = *r.key();
  key.expires_ms = r.end_ms();
  key.lease = 0;
  r.run.erase(r.space, r.words[2]);
  r.run.erase(r.space, r.words[1]);
  r.run.put(r.space, r.words[2], key);
  return Json("+OK");
}

Json redis_flushdb(const Redis& r) {
  if (const size_t deleted = std::exchange(r.run.state.spaces.at(r.space), {}).size(); deleted > 0) {
    r.run.done.clearings.emplace(r.space, r.run.revision);
    r.run.audit("namespace.clear", r.space, Json("keys: " + std::to_string(deleted)));
  }
  return Json("+OK");
}

// EVAL script 1 key arguments
Json redis_eval(const Redis& r) {
  const std::string& key = r.words[3];
  const auto call = [&](const Words& args) {
    if (!permits(rights_of(r.run.state, r.run.credential), "redis " + args[0], r.space)) refuse(403, "");
    return r.as(args);
  };
  if (r.words[1] == kCountScript) {
    Json size = call({"STRLEN", key});
    call({"SET", key, std::string(static_cast<size_t>(size.get<int64_t>() + 1) % 9, 'x')});
    return size;
  }
  if (r.words[1] == kSwapScript)
    return call({"GET", key}) != bulk(r.words[4]) ? to_json(0) : call({"SET", key, r.words[5], "EX", "1000"});
  if (call({"RPUSH", key, r.words[4]}).get<int64_t>() > 2) call({"LPOP", key});
  return call({"LRANGE", key, "0", "-1"});
}

int64_t bytes_for(int64_t number, int bits_in_byte) {
  const int bits = std::bit_width(static_cast<uint64_t>(number < 0 ? ~number : number));
  return (bits + bits_in_byte - 1) / bits_in_byte;
}

}  // namespace

int64_t element_bytes(const Key& key) {
  const auto counted = [](int64_t number) { return std::max<int64_t>(bytes_for(number, 7), 1); };
  if (key.is_long()) return long_string_bytes(key.bytes());
  int64_t bytes = 0;
  for (const Element& element : key.elements) {
    const int64_t name = std::ssize(element.name);
    const int64_t value = std::ssize(element.value);
    const std::string kind = key.kind();
    bytes += kElementOverheadBytes + name + value +
             (kind == "hash"   ? 4 + counted(element.number)
              : kind == "set"  ? 4
              : kind == "zset" ? 20 + name
              : kind == "list" ? 1 + bytes_for(element.number, 8)
                               : 4 + bytes_for(element.number, 8) + counted(name) + counted(value));
    if (element.expires_ms != 0) bytes += 22 + name;
  }
  for (const auto& [name, group] : key.groups) {
    bytes += 106 + std::ssize(name);
    for (const auto& [consumer, times] : group.consumers) bytes += 58 + std::ssize(consumer);
    for (const auto& [id, pending] : group.pending)
      bytes += 107 + 2 * (bytes_for(id, 8) + std::ssize(pending.consumer));
  }
  return bytes;
}

const RedisCommands& redis_collection_commands() {
  static const RedisCommands kCommands = {
      {"SETBIT", redis_setbit},
      {"BITCOUNT", redis_bitcount},
      {"SETRANGE", redis_setrange},
      {"HSET", redis_hset},
      {"HDEL", [](const Redis& r) { return remove_element(r, "hash"); }},
      {"HGETALL",
       [](const Redis& r) {
         return list_elements(r, "hash", [](const Element& e) { return List{bulk(e.name), bulk(e.value)}; });
       }},
      {"HPEXPIRE", redis_fields_time},
      {"HPERSIST", redis_fields_time},
      {"HPTTL", redis_fields_time},
      {"SADD", redis_sadd},
      {"SREM", [](const Redis& r) { return remove_element(r, "set"); }},
      {"SMEMBERS",
       [](const Redis& r) {
         return list_elements(r, "set", [](const Element& e) { return List{bulk(e.name)}; });
       }},
      {"LPUSH", redis_push},
      {"RPUSH", redis_push},
      {"LPOP", redis_pop},
      {"RPOP", redis_pop},
      // The generator asks for whole ranges.
      {"LRANGE",
       [](const Redis& r) {
         return list_elements(r, "list", [](const Element& e) { return List{bulk(e.value)}; });
       }},
      {"ZADD", redis_zadd},
      {"ZREM", [](const Redis& r) { return remove_element(r, "zset"); }},
      {"ZPOPMIN", redis_pop},
      {"ZRANGE", [](const Redis& r) { return list_elements(r, "zset", with_its_score); }},
      {"XADD", redis_xadd},
      {"XRANGE", [](const Redis& r) { return list_elements(r, "stream", as_stream_entry); }},
      {"XGROUP", redis_xgroup},
      {"XREADGROUP", redis_xreadgroup},
      {"XACK", redis_xack},
      {"XAUTOCLAIM", redis_xautoclaim},
      {"XPENDING", redis_xpending},
      {"RENAME", redis_rename},
      {"FLUSHDB", redis_flushdb},
      {"EVAL", redis_eval},
  };
  return kCommands;
}

}  // namespace patronus::sim::model
