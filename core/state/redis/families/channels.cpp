// Commands that publish messages, and that count the subscribers of all nodes. The client's node handles
// subscriptions itself, and reports them to the cluster (holdings.h).
#include <set>
#include <string>
#include <vector>

#include "core/state/redis/holdings.h"
#include "core/state/redis/scans.h"

namespace patronus::redis {
namespace {

// The classes of keyspace events, in the order in which Redis lists them. 'A' is an alias for the letters up
// to 'd'.
constexpr std::string_view kEventLetters = "g$lshzxetdnKEm";
constexpr std::string_view kAllEventLetters = kEventLetters.substr(0, 10);

ChannelKind kind_named_in(std::string_view command) {
  return command == "spublish" || command.contains("shard") ? ChannelKind::kShard : ChannelKind::kChannel;
}

size_t subscribers_of(Call& c, ChannelKind kind, std::string_view channel) {
  size_t count = 0;
  for_each_subscription(c, kind, &channel, [&](std::string_view, size_t clients) { count += clients; });
  return count;
}

bool pattern_matches(Call& c, std::string_view text, std::string_view channel) {
  const Pattern pattern(text);
  c.spend(pattern.work_for(channel));
  return pattern.matches(channel);
}

void publish(Call& c) {
  if (c[1].size() > limits::kRedisChannelBytesMax)
    fail("ERR a channel has at most " + std::to_string(limits::kRedisChannelBytesMax) + " bytes");
  if (c[2].size() > limits::kRedisValueBytesMax)
    fail("ERR a message has at most " + std::to_string(limits::kRedisValueBytesMax) + " bytes");
  const ChannelKind kind = kind_named_in(c.name());
  size_t count = subscribers_of(c, kind, c[1]);
  if (kind == ChannelKind::kChannel) {
    for_each_subscription(c, ChannelKind::kPattern, nullptr, [&](std::string_view pattern, size_t clients) {
      if (pattern_matches(c, pattern, c[1])) count += clients;
    });
  }
  c.spend(limits::kRedisChangeWork, c[2].size());
  if (count > 0) {
    c.keys.news().push_back({kind == ChannelKind::kShard ? News::Kind::kShardMessage : News::Kind::kMessage,
                             std::string(c.context.application), std::string(c[1]), std::string(c[2])});
  }
  c.number(count);
}

std::set<std::string_view> names_of(Call& c, ChannelKind kind, std::string_view pattern) {
  std::set<std::string_view> names;
  for_each_subscription(c, kind, nullptr, [&](std::string_view name, size_t) {
    if (pattern_matches(c, pattern, name)) names.insert(name);
  });
  return names;
}

void list_channels(Call& c) {
  if (c.count() > 3) fail_subcommand(c, "PUBSUB");
  const std::set<std::string_view> names = names_of(c, kind_named_in(c.name()), c.count() == 3 ? c[2] : "*");
  c.out.array(names.size());
  for (const std::string_view name : names) c.text(name);
}

void count_subscribers(Call& c) {
  c.out.array(2 * (c.count() - 2));
  for (const std::string_view channel : c.from(2)) {
    c.spend(limits::kRedisFindWork);
    c.text(channel);
    c.number(subscribers_of(c, kind_named_in(c.name()), channel));
  }
}

// CONFIG SET notify-keyspace-events.
void set_key_events(Call& c) {
  std::string requested(c[1]);
  if (requested.find_first_not_of(std::string(kEventLetters) + 'A') != std::string::npos) {
    fail(
        "ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - Invalid event class "
        "character. Use 'Ag$lshzxeKEtmdn'.");
  }
  if (requested.contains('A')) requested += kAllEventLetters;
  std::string letters;
  for (const char letter : kEventLetters) {
    if (requested.contains(letter)) letters += letter;
  }
  if (letters.starts_with(kAllEventLetters)) letters.replace(0, kAllEventLetters.size(), "A");
  const std::string_view application = c.context.application;
  c.keys.put(kKeyEventsNamespace, application,
             letters.empty() ? Value() : Value{Item(KeyView{application, letters})});
  c.out.ok();
}

constexpr CommandInfo kChannelCommands[] = {
    {"publish", publish, 3, kWrites | kShared, kNoKeys, "Sends a message to the subscribers on all nodes",
     kSince2},
    {"spublish", publish, 3, kWrites | kShared, kOneKey, "Sends a message to those of a shard channel",
     kSince2},
    {"pubsub|channels", list_channels, -2, kReadsShared, kNoKeys, "Lists the channels with subscribers",
     kSince2},
    {"pubsub|numpat", [](Call& c) { c.number(names_of(c, ChannelKind::kPattern, "*").size()); }, 2,
     kReadsShared, kNoKeys, "Counts the patterns with subscribers", kSince2},
    {"pubsub|numsub", count_subscribers, -2, kReadsShared, kNoKeys, "Counts the subscribers of channels",
     kSince2},
    {"pubsub|shardchannels", list_channels, -2, kReadsShared, kNoKeys,
     "Lists the shard channels with subscribers", kSince2},
    {"pubsub|shardnumsub", count_subscribers, -2, kReadsShared, kNoKeys,
     "Counts the subscribers of shard channels", kSince2},
    {"@events", set_key_events, 2, kWrites | kShared, kNoKeys, "", kSince2},
};

}  // namespace

std::span<const CommandInfo> channel_commands() { return kChannelCommands; }

}  // namespace patronus::redis
