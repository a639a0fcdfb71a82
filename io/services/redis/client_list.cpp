#include "io/services/redis/client_list.h"

#include <algorithm>
#include <string_view>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "core/state/redis/text.h"
#include "io/node/activity/query.h"
#include "io/node/activity/report.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

int64_t age_in_seconds(const Connection& client, Instant now) {
  return in_ms(now - client.client.accepted_at) / 1'000;
}

Result<> read_client_type(std::string_view word, ClientFilter& filter) {
  filter.type = ascii_lower(word);
  for (const std::string_view known : {"normal", "pubsub", "master", "replica", "slave"}) {
    if (filter.type == known) return {};
  }
  return Error::invalid("ERR Unknown client type '" + std::string(word.substr(0, 128)) + "'");
}

Result<> read_kill_option(std::string_view name, std::string_view value, ClientFilter& filter) {
  if (is_word(name, "type")) return read_client_type(value, filter);
  if (is_word(name, "id")) {
    const int64_t id = exact_number(value).value_or(0);
    if (id <= 0) return Error::invalid("ERR client-id should be greater than 0");
    filter.ids = {static_cast<uint64_t>(id)};
  } else if (is_word(name, "maxage")) {
    const std::optional<int64_t> age_s = exact_number(value);
    if (!age_s) return Error::invalid("ERR maxage is not an integer or out of range");
    if (*age_s <= 0) return Error::invalid("ERR maxage should be greater than 0");
    filter.least_age_s = *age_s;
  } else if (is_word(name, "addr")) {
    filter.address = value;
  } else if (is_word(name, "laddr")) {
    filter.local_address = value;
  } else if (is_word(name, "user")) {
    filter.user = value;
  } else if (is_word(name, "skipme") && (is_word(value, "yes") || is_word(value, "no"))) {
    filter.skips_caller = is_word(value, "yes");
  } else {
    return Error::invalid(std::string(kSyntaxError));
  }
  return {};
}

// Sends the filter to all nodes. Returns null if it has replied with an error, or if the reports haven't
// arrived yet.
const activity::Gathered* ask_with_filter(const Asked& request, activity::Topic topic,
                                          const Result<ClientFilter>& filter) {
  const Words args = request.words.subspan(2);
  const auto is_long = [](std::string_view word) { return word.size() > activity::Query::kArgumentBytesMax; };
  if (!filter.ok()) {
    request.out.error(filter.message());
  } else if (args.size() > activity::Query::kArgumentsMax || std::ranges::any_of(args, is_long)) {
    request.out.error("ERR a filter can have at most " + std::to_string(activity::Query::kArgumentsMax) +
                      " arguments of up to " + std::to_string(activity::Query::kArgumentBytesMax) +
                      " bytes each");
  } else {
    return request.server.ask_nodes(
        {.topic = topic,
         .arguments = {args.begin(), args.end()},
         .client = topic == activity::Topic::kRedisKill ? request.session.id : 0});
  }
  return nullptr;
}

}  // namespace

bool ClientFilter::selects(const Connection& connection, const Address& own, uint64_t caller_id,
                           Instant now) const {
  return (ids.empty() || ids.contains(connection.session.id)) &&
         age_in_seconds(connection, now) >= least_age_s &&
         (!type || type == (connection.subscriptions.empty() ? "normal" : "pubsub")) &&
         (!address || address == connection.client.address.text()) &&
         (!local_address || local_address == own.text()) && (!user || user == connection.session.user) &&
         (!skips_caller || connection.session.id != caller_id);
}

Result<ClientFilter> read_list_filter(Words args) {
  ClientFilter filter;
  if (args.size() == 2 && is_word(args[0], "type")) {
    TRY(read_client_type(args[1], filter));
  } else if (args.size() >= 2 && is_word(args[0], "id")) {
    for (const std::string_view word : args.subspan(1)) {
      const std::optional<int64_t> id = exact_number(word);
      if (!id) return Error::invalid("ERR Invalid client ID");
      filter.ids.insert(static_cast<uint64_t>(*id));
    }
  } else if (!args.empty()) {
    return Error::invalid(std::string(kSyntaxError));
  }
  return filter;
}

Result<ClientFilter> read_kill_filter(Words args) {
  if (args.size() == 1) return ClientFilter{.address = std::string(args[0])};
  if (args.size() % 2 != 0) return Error::invalid(std::string(kSyntaxError));
  ClientFilter filter{.skips_caller = true};
  for (size_t i = 0; i < args.size(); i += 2) TRY(read_kill_option(args[i], args[i + 1], filter));
  return filter;
}

// The fields of Redis 7.4, since some clients need them all. Buffers that nodes don't have are empty.
std::string describe_client(const Connection& connection, const Address& own, Instant now, WorkMeter& meter) {
  const Session& session = connection.session;
  const activity::Client& client = connection.client;
  const auto count_of = [&](ChannelKind kind) {
    return std::ranges::count_if(connection.subscriptions,
                                 [&](const auto& each) { return each.first == kind; });
  };
  meter.add(limits::kRedisParsingWork + connection.subscriptions.size() * limits::kLookedKeyWork);
  const auto field = [](const char* name, auto number) {
    return std::string(" ") + name + "=" + std::to_string(number);
  };
  std::string flags = connection.is_monitor              ? "O"
                      : connection.blocked               ? "b"
                      : connection.subscriptions.empty() ? ""
                                                         : "P";
  if (session.tracking.is_on()) flags += 't';
  if (session.tracking.is_redirect_broken) flags += 'R';
  if (session.tracking.mode.broadcasts) flags += 'B';
  if (session.is_read_only) flags += 'r';
  if (session.is_no_touch) flags += 'T';
  if (flags.empty()) flags = "N";
  const std::string& library = session.library;
  const size_t blank = std::min(library.find(' '), library.size());
  return "id=" + std::to_string(session.id) + " addr=" + client.address.text() + " laddr=" + own.text() +
         " fd=-1 name=" + session.name + field("age", age_in_seconds(connection, now)) +
         field("idle", in_ms(now - client.heard_at) / 1'000) + " flags=" + flags +
         field("db", session.database) + field("sub", count_of(ChannelKind::kChannel)) +
         field("psub", count_of(ChannelKind::kPattern)) + field("ssub", connection.shard_channels) +
         field("multi", connection.transaction.queued()) + field("watch", connection.watched.size()) +
         field("qbuf", connection.reader.buffered_bytes()) + " qbuf-free=0 argv-mem=0" +
         field("multi-mem", connection.transaction.bytes()) + " rbs=0 rbp=0" +
         field("obl", connection.output.size()) + " oll=0" + field("omem", connection.place.output) +
         field("tot-mem", connection.place.input + connection.place.output) +
         " events=r cmd=" + std::string(client.last_command) + " user=" + session.user +
         field("redir", session.tracking.shown_redirect()) + field("resp", session.protocol) +
         " lib-name=" + library.substr(0, blank) +
         " lib-ver=" + library.substr(std::min(blank + 1, library.size())) + "\n";
}

void list_clients(const Asked& request) {
  const activity::Gathered* all =
      ask_with_filter(request, activity::Topic::kRedisList, read_list_filter(request.words.subspan(2)));
  if (all == nullptr) return;
  std::string lines;
  for (const auto& [node, report] : all->reports) lines += report.redis.list;
  request.server.gateway.meter().add(work_of_bytes(lines.size()));
  request.out.prose(lines);
}

void kill_clients(const Asked& request) {
  if (refuse_unless_writer(request, "client|kill")) return;
  const Result<ClientFilter> filter = read_kill_filter(request.words.subspan(2));
  const activity::Gathered* all = ask_with_filter(request, activity::Topic::kRedisKill, filter);
  if (all == nullptr) return;
  const uint64_t killed = all->sum(&activity::RedisReport::killed);
  // The old form has only an address.
  if (request.words.size() > 3) return request.out.number(static_cast<int64_t>(killed));
  killed > 0 ? request.out.ok() : request.out.error("ERR No such client");
}

}  // namespace patronus::redis
