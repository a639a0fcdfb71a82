#include "io/services/redis/sentinel.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/state/redis/text.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/node_info.h"

namespace patronus::redis {
namespace {

std::string in_two_words(const Address& address) { return address.host + " " + std::to_string(address.port); }

void send_event(Connection& client, std::string_view channel, const std::string& text) {
  for (const auto& [kind, name] : client.subscriptions) {
    if (kind == ChannelKind::kShard || !(client.is_at_sentinel_port || is_sentinel_channel(name))) continue;
    if (kind == ChannelKind::kPattern ? glob_matches(name, channel) : name == channel)
      client.push_message(kind, name, channel, text);
  }
}

// The members that have recorded an address in this namespace.
std::map<NodeId, Address> member_addresses(const Gateway& gateway, std::string_view ns) {
  std::map<NodeId, Address> all;
  for (const Member& member : gateway.store().members().configuration().members) {
    const std::optional<KeyView> stored = gateway.store().get(ns, member.id);
    if (const std::optional<Address> address = stored ? parse_address(stored->value) : std::nullopt)
      all.emplace(member.id, *address);
  }
  return all;
}

// Some clients replace their own list of Sentinels by this one, so it has ports of the kind that they use.
std::map<NodeId, Address> other_sentinels(const Gateway& gateway, bool at_sentinel_port) {
  std::map<NodeId, Address> others =
      member_addresses(gateway, at_sentinel_port ? kSentinelAddressNamespace : kRedisAddressNamespace);
  others.erase(gateway.self());
  return others;
}

// A node that can't serve reports no master, so that the client asks the next Sentinel.
std::optional<Master> master_for(const Asked& request) {
  const ServerView& server = request.server;
  if (server.own.is_at_sentinel_port) return common_master(server.gateway, server.now);
  if (!server.serves) return std::nullopt;
  return Master{server.gateway.self(), server.address};
}

void describe_master(const Asked& request, const Master& master, std::string_view name) {
  const size_t voters = voters_of(request.server.gateway.store());
  reply_fields({{"name", std::string(name)},
                {"ip", master.address.host},
                {"port", std::to_string(master.address.port)},
                {"runid", run_id(request.server.gateway, master.id)},
                {"flags", "master"},
                {"role-reported", "master"},
                {"num-slaves", "0"},
                {"num-other-sentinels", std::to_string(std::max<size_t>(voters, 1) - 1)},
                {"quorum", std::to_string(voters / 2 + 1)}},
               request.out);
}

}  // namespace

void list_masters(const Asked& request) {
  const std::optional<Master> master = master_for(request);
  if (!master) return request.out.array(0);
  request.out.array(kMasterNames.size());
  for (const std::string_view name : kMasterNames) describe_master(request, *master, name);
}

void show_master(const Asked& request) {
  const std::optional<Master> master = master_for(request);
  master ? describe_master(request, *master, request.words[2]) : request.out.error(kNoLeader);
}

void get_master_address(const Asked& request) {
  if (request.words[2].size() <= limits::kRedisNameBytesMax) request.session.master = request.words[2];
  const std::optional<Master> master = master_for(request);
  if (!master) return request.out.null_array();
  request.out.array(2);
  request.out.text(master->address.host);
  request.out.text(std::to_string(master->address.port));
}

void list_sentinels(const Asked& request) {
  const std::map<NodeId, Address> others =
      other_sentinels(request.server.gateway, request.server.own.is_at_sentinel_port);
  request.out.array(others.size());
  for (const auto& [id, address] : others)
    reply_fields(
        {{"name", id}, {"ip", address.host}, {"port", std::to_string(address.port)}, {"flags", "sentinel"}},
        request.out);
}

void list_replicas(const Asked& request) { request.out.array(0); }

void get_run_id(const Asked& request) {
  request.out.text(run_id(request.server.gateway, request.server.gateway.self()));
}

bool is_sentinel_channel(std::string_view name) {
  const size_t sign = name.starts_with("[-+]") ? 4 : name.starts_with('+') || name.starts_with('-') ? 1 : 0;
  const bool is_event = sign > 0 && sign < name.size() && name[sign] >= 'a' && name[sign] <= 'z';
  return name.size() <= limits::kRedisSentinelChannelBytesMax && (is_event || name == "switch-master");
}

std::optional<Master> common_master(const Gateway& gateway, Now now) {
  if (!gateway.vouches(now) || gateway.is_draining() || gateway.leader().empty()) return std::nullopt;
  const std::map<NodeId, Address> all = member_addresses(gateway, kRedisAddressNamespace);
  auto chosen = all.find(gateway.leader());
  if (chosen == all.end()) {
    chosen = std::ranges::find_if(all, [&](const auto& member) {
      return member.first == gateway.self() || !gateway.is_silent(member.first, now);
    });
  }
  return chosen == all.end() ? std::nullopt : std::optional(Master{chosen->first, chosen->second});
}

void FailoverNotices::serve(Now now) {
  seen_.next_check = now.mono + limits::kRedisFailoverLook;
  if (!gateway_.vouches(now) || gateway_.is_draining() || gateway_.leader().empty()) return;
  if (const std::optional<Master> master = common_master(gateway_, now)) {
    const std::optional<Master> earlier = std::exchange(seen_.master, master);
    if (earlier && earlier->address != master->address)
      announce_switch(true, earlier->address, master->address);
  }
  // A client of the Redis port may use any node as its master, so the loss of each one is a failover.
  std::map<NodeId, Address> heard = other_sentinels(gateway_, false);
  std::erase_if(heard, [&](const auto& other) { return gateway_.is_silent(other.first, now); });
  // A node must be missing in two checks in a row, since a new leader hasn't heard from any node at first.
  const auto earlier = std::exchange(seen_.heard_before, std::exchange(seen_.heard, heard));
  for (const auto& [id, address] : earlier) {
    if (!heard.contains(id) && !seen_.heard_before.contains(id))
      announce_switch(false, address, own_address_);
  }
}

void FailoverNotices::announce_switch(bool at_sentinel_port, const Address& from, const Address& to) {
  for (const ConnId conn : listeners_) {
    Connection& client = clients_.at(conn);
    if (client.is_at_sentinel_port != at_sentinel_port) continue;
    gateway_.meter().add(limits::kRedisDeliveryWork + client.subscriptions.size() * limits::kRedisFindWork);
    const auto announce = [&](std::string_view name) {
      const std::string old = std::string(name) + " " + in_two_words(from);
      // A leader that has handed over is not down.
      if (!at_sentinel_port) send_event(client, "+sdown", "master " + old);
      send_event(client, "+switch-master", old + " " + in_two_words(to));
    };
    client.session.master.empty() ? void(std::ranges::for_each(kMasterNames, announce))
                                  : announce(client.session.master);
    clients_.touch(client);
  }
}

}  // namespace patronus::redis
