// The consumer groups of streams. An entry's id is a number with "-1".
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "sim/model/redis.h"

namespace patronus::sim::model {
namespace {

Json id_reply(int64_t id) { return Json("$" + std::to_string(id) + "-1"); }

// A copy of a stream, with one of its groups.
struct InGroup {
  InGroup(const Redis& its_command, size_t key_at, size_t group_at)
      : r(its_command),
        name(r.words[key_at]),
        group_name(r.words[group_at]),
        exists(r.key(key_at) != nullptr) {
    if (exists) key = *r.key(key_at);
    if (key.kind() != "stream") throw WrongType{};
  }

  bool has_group() const { return key.groups.contains(group_name); }
  ConsumerGroup& group() { return key.groups.at(group_name); }
  void store() const { r.run.put(r.space, name, key); }
  void touch(const std::string& name_of_consumer, bool is_served) {
    Consumer& consumer = group().consumers[name_of_consumer];
    if (is_served) consumer.active_ms = r.run.wall_ms;
    consumer.seen_ms = r.run.wall_ms;
  }
  // The consumer has asked in vain. True if that is recorded. The clock of its node decides whether a known
  // consumer's poll becomes an entry.
  bool note_poll(const std::string& consumer) {
    const auto known = group().consumers.find(consumer);
    const bool is_due = known == group().consumers.end() ||
                        (r.run.is_entry && r.run.wall_ms - known->second.seen_ms >= 5'000);
    if (!is_due) return false;
    touch(consumer, false);
    return true;
  }
  // Null if it was trimmed.
  Json fields(int64_t id) const {
    const auto entry = std::ranges::find(key.elements, id, &Element::number);
    return entry == key.elements.end() ? Json()
                                       : to_json(List{Json("$" + entry->name), Json("$" + entry->value)});
  }
  Json entry(int64_t id) const { return to_json(List{id_reply(id), fields(id)}); }

  const Redis& r;
  std::string name;
  std::string group_name;
  bool exists;
  Key key{.type = std::string(kCollectionType) + "stream"};
};

Json no_group() { return beginning_with("-NOGROUP"); }

}  // namespace

// CREATE key group 0|$ MKSTREAM ENTRIESREAD 0; DESTROY key group; DELCONSUMER key group consumer
Json redis_xgroup(const Redis& r) {
  InGroup in(r, 2, 3);
  if (r.words[1] == "CREATE") {
    if (in.has_group()) return beginning_with("-BUSYGROUP");
    int64_t highest = 0;
    for (const auto& [name, group] : in.key.groups) highest = std::max(highest, group.number);
    in.key.groups[in.group_name] = {highest + 1, r.words[4] == "$" ? in.key.last_id : 0};
    in.store();
    return Json("+OK");
  }
  if (!in.exists) return beginning_with("-ERR The XGROUP subcommand requires the key to exist");
  if (r.words[1] == "DESTROY") {
    const size_t removed = in.key.groups.erase(in.group_name);
    if (removed > 0) in.store();
    return to_json(removed);
  }
  if (!in.has_group()) return no_group();
  if (in.group().consumers.erase(r.words[4]) == 0) return to_json(0);
  const size_t removed = std::erase_if(
      in.group().pending, [&](const auto& pending) { return pending.second.consumer == r.words[4]; });
  in.store();
  return to_json(removed);
}

// XREADGROUP GROUP group consumer COUNT count [NOACK] STREAMS key >|0
Json redis_xreadgroup(const Redis& r) {
  InGroup in(r, r.words.size() - 2, 2);
  if (!in.has_group()) return no_group();
  ConsumerGroup& group = in.group();
  const std::string& consumer = r.words[3];
  List entries;
  if (r.words.back() == ">") {
    for (const Element& element : in.key.elements) {
      if (element.number <= group.last_delivered || std::ssize(entries) == r.number(5)) continue;
      group.last_delivered = element.number;
      ++group.entries_read;
      if (!r.has("NOACK")) group.pending[element.number] = {consumer, r.run.wall_ms, 1};
      entries.push_back(in.entry(element.number));
    }
    if (entries.empty() && in.note_poll(consumer)) in.store();
    if (entries.empty()) return {};
  } else {
    for (auto& [id, pending] : group.pending) {
      if (pending.consumer != consumer || std::ssize(entries) == r.number(5)) continue;
      if (in.fields(id) != Json()) pending = {consumer, r.run.wall_ms, pending.deliveries + 1};
      entries.push_back(in.entry(id));
    }
  }
  in.touch(consumer, r.words.back() == ">" && !r.has("NOACK"));
  in.store();
  return to_json(List{to_json(List{Json("$" + in.name), to_json(entries)})});
}

// XACK key group id
Json redis_xack(const Redis& r) {
  InGroup in(r, 1, 2);
  const int64_t id = whole_number(r.words[3].substr(0, r.words[3].find('-'))).value();
  if (!in.has_group() || in.group().pending.erase(id) == 0) return to_json(0);
  in.store();
  return to_json(1);
}

// XAUTOCLAIM key group consumer 0 0 COUNT count
Json redis_xautoclaim(const Redis& r) {
  InGroup in(r, 1, 2);
  if (!in.has_group()) return no_group();
  ConsumerGroup& group = in.group();
  List claimed;
  List deleted;
  auto next = group.pending.begin();
  for (int64_t left = r.number(7); left > 0 && next != group.pending.end(); --left) {
    if (in.fields(next->first) == Json()) {
      deleted.push_back(id_reply(next->first));
      next = group.pending.erase(next);
      continue;
    }
    next->second = {r.words[3], r.run.wall_ms, next->second.deliveries + 1};
    in.touch(r.words[3], true);
    claimed.push_back(in.entry(next++->first));
  }
  if (!claimed.empty() || in.note_poll(r.words[3]) || !deleted.empty()) in.store();
  const Json cursor = next == group.pending.end() ? Json("$0-0") : id_reply(next->first);
  return to_json(List{cursor, to_json(claimed), to_json(deleted)});
}

// XPENDING key group - + count, with a count that covers all
Json redis_xpending(const Redis& r) {
  InGroup in(r, 1, 2);
  if (!in.has_group()) return no_group();
  List all;
  for (const auto& [id, pending] : in.group().pending)
    all.push_back(
        to_json(List{id_reply(id), Json("$" + pending.consumer), anything(), to_json(pending.deliveries)}));
  return to_json(all);
}

}  // namespace patronus::sim::model
