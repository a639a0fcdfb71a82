// The elements, whose last word is not compared:
//
//   group     name, last delivered id, entries read or nothing
//   consumer  group, name, nothing
//   pending   group, consumer, id, deliveries, idle time
#include "io/programs/patronusctl/migration/redis/stream_groups.h"

#include <cstdlib>
#include <span>

#include "core/base/hash.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {

std::string id_after(const std::string& id) {
  char* dash = nullptr;
  const uint64_t ms = std::strtoull(id.c_str(), &dash, 10);
  const uint64_t sequence = *dash == '-' ? std::strtoull(dash + 1, nullptr, 10) : 0;
  if (sequence < UINT64_MAX) return std::to_string(ms) + "-" + std::to_string(sequence + 1);
  return ms < UINT64_MAX ? std::to_string(ms + 1) + "-0" : "";
}

void GroupReading::note_entry(const std::string& id) { entries_.insert(hash64(id)); }

Command GroupReading::next_command(const std::string& key) const {
  if (!has_names_) return {"XINFO", "GROUPS", key};
  if (cursor_.empty()) return {"XINFO", "CONSUMERS", key, names_[next_group_]};
  return {"XPENDING", key, names_[next_group_], cursor_, "+", std::to_string(limits::kMoveChunkElements)};
}

std::vector<Element> GroupReading::take_reply(const Reply& reply) {
  std::vector<Element> found;
  if (!has_names_) {
    has_names_ = true;
    for (const Reply& group : reply.items) {
      const Reply& read = group.field("entries-read");
      names_.push_back(group.field("name").text);
      found.push_back({"group", names_.back(), group.field("last-delivered-id").text,
                       read.is_null() ? "" : std::to_string(read.number)});
    }
  } else if (cursor_.empty()) {
    for (const Reply& consumer : reply.items)
      found.push_back({"consumer", names_[next_group_], consumer.field("name").text, ""});
    cursor_ = "-";
  } else {
    for (const Reply& pending : reply.items) {
      found.push_back({"pending", names_[next_group_], pending.at(1).text, pending.at(0).text,
                       std::to_string(pending.at(3).number), std::to_string(pending.at(2).number)});
    }
    cursor_ = reply.items.size() < limits::kMoveChunkElements ? "" : id_after(reply.items.back().at(0).text);
    if (cursor_.empty()) ++next_group_;
  }
  const auto add_to = [&](uint64_t& digest) {
    for (const Element& element : found) {
      for (const std::string& word : std::span(element).first(element.size() - 1))
        digest = hash64(word, digest + word.size() + 1);
    }
  };
  add_to(unfiltered_digest_);
  std::erase_if(found, [&](const Element& element) {
    return element[0] == "pending" && !entries_.contains(hash64(element[3]));
  });
  add_to(digest_);
  if (is_complete()) entries_ = std::unordered_set<uint64_t>();
  return found;
}

bool is_of_group(const Element& element) {
  return element.front() == "group" || element.front() == "consumer" || element.front() == "pending";
}

Command group_command(const Element& element, const std::string& key, bool has_counters) {
  if (element[0] == "consumer") return {"XGROUP", "CREATECONSUMER", key, element[1], element[2]};
  if (element[0] == "pending") {
    return {"XCLAIM",     key,        element[1], element[2], "0",     element[3],
            "RETRYCOUNT", element[4], "IDLE",     element[5], "FORCE", "JUSTID"};
  }
  Command command{"XGROUP", "CREATE", key, element[1], element[2], "MKSTREAM"};
  if (has_counters && !element[3].empty()) command.insert(command.end(), {"ENTRIESREAD", element[3]});
  return command;
}

}  // namespace patronus::ctl::moving
