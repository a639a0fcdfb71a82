#include "io/services/cluster/records/placement.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "core/raft/quorum.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

// The release that the member runs; empty if this node has no connection to it.
std::string_view program_of(const NodeContext& node, const Member& member) {
  if (member.id == node.boot.id) return node.version;
  return node.reaches(member.id, member.incarnation) ? std::string_view(node.links.at(member.id).version)
                                                     : "";
}

bool stands_out(const NodeContext& node, const Member& member) {
  if (weight_of(node.store, member.id) < kFullWeight) return true;
  const std::string_view own = program_of(node, member);
  return !own.empty() && quorum::has_majority(node.raft.log().configuration(), [&](const Member& other) {
    const std::string_view program = program_of(node, other);
    return !program.empty() && program != own;
  });
}

}  // namespace

std::string zone_of(const StateView& store, const NodeId& id) {
  return stored_value(store, kZoneNamespace, id);
}

std::string etcd_address_of(const StateView& store, const NodeId& id) {
  return stored_value(store, kEtcdAddressNamespace, id);
}

std::optional<BatchOp> missing_record(const StateView& store, std::string_view ns, const NodeId& id,
                                      const std::string& text) {
  if (stored_value(store, ns, id) == text || store.rooms().system < limits::kKiB) return std::nullopt;
  return settings_batch(ns, id, text.empty() ? std::nullopt : std::optional(text), std::nullopt);
}

std::optional<BatchOp> outdated_placement(const StateView& store) {
  for (const auto& [ns, prefix] : {std::pair{kZoneNamespace, std::string_view()},
                                   {kEtcdAddressNamespace, ""},
                                   {kRedisAddressNamespace, ""},
                                   {kSentinelAddressNamespace, ""},
                                   {kConfigNamespace, kWeightKeyPrefix}}) {
    const ListQuery all{std::string(ns), std::string(prefix), "", 2 * limits::kMembersMax, false};
    for (const auto& item : store.list(all).items) {
      const NodeId id = item.key.substr(prefix.size());
      if (store.members().wanted(id) == nullptr && store.members().configuration().find(id) == nullptr)
        return settings_batch(ns, item.key, std::nullopt, item.record.mod_revision);
    }
  }
  return std::nullopt;
}

uint8_t weight_of(const StateView& store, const NodeId& id) {
  const std::optional<KeyView> stored = store.get(kConfigNamespace, std::string(kWeightKeyPrefix) + id);
  const int64_t weight = stored ? exact_number(stored->value).value_or(kFullWeight) : kFullWeight;
  return static_cast<uint8_t>(std::clamp<int64_t>(weight, 0, kFullWeight));
}

bool is_canary(const NodeContext& node, const NodeId& id) {
  if (!node.store.is_version_held()) return false;
  const Configuration& configuration = node.raft.log().configuration();
  const Member* member = configuration.find(id);
  return member != nullptr && stands_out(node, *member) &&
         quorum::has_majority(configuration, [&](const Member& other) { return !stands_out(node, other); });
}

void fill_zones(const Configuration& configuration, const OutcomeWith& outcome_with, Status& status) {
  const auto zone_of_member = [&](const Member& member) -> const std::string& {
    return status.nodes.at(static_cast<size_t>(&member - configuration.members.data())).zone;
  };
  std::map<std::string, size_t> voters;
  for (const Member& member : configuration.members) {
    if (member.votes() && !zone_of_member(member).empty()) ++voters[zone_of_member(member)];
  }
  if (voters.empty()) return;
  for (const auto& [name, count] : voters) status.zones.push_back({name, count, IfLost::kStops});
  // `lost` is a bit mask of zones. A voter without a zone may be in any of them, so it always counts as lost.
  const auto loss_of = [&](unsigned lost) {
    return outcome_with([&](const Member& member) {
      const auto zone = std::ranges::find(status.zones, zone_of_member(member), &ZoneView::name);
      return zone != status.zones.end() && (lost >> (zone - status.zones.begin()) & 1U) == 0;
    });
  };
  for (size_t i = 0; i < status.zones.size(); ++i) status.zones[i].if_lost = loss_of(1U << i);
  size_t fatal = status.zones.size();
  for (unsigned lost = 1; lost < 1U << status.zones.size(); ++lost) {
    const auto count = static_cast<size_t>(std::popcount(lost));
    if (count < fatal && loss_of(lost) == IfLost::kStops) fatal = count;
  }
  status.zone_tolerance = fatal - 1;
}

}  // namespace patronus::api
