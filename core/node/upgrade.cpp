#include "core/node/upgrade.h"

#include <algorithm>
#include <variant>

#include "core/base/mutant.h"

namespace patronus {
namespace {

// True if the leader's state shows all members, and all that earlier leaders did.
bool knows_members(const NodeContext& node) {
  return node.store.applied() >=
         std::max(std::get<Leader>(node.raft.role()).first_index, node.last_member_op);
}

// True if an unapplied entry begins or ends an operator's hold on the version. The leader must check this
// before it appends: earlier releases can't decode the entry that raises the version, even if apply() refuses
// it.
bool has_pending_hold(const NodeContext& node) {
  const Log& log = node.raft.log();
  for (Index index = node.store.applied().next(); index <= log.last_index(); index = index.next()) {
    const Entry& entry = log.at(index);
    if (entry.kind == EntryKind::kCommand && changes_hold(entry.payload.view())) return true;
  }
  return false;
}

}  // namespace

protocol::Version spoken_by_all(const NodeContext& node) {
  protocol::Version lowest = node.boot.protocol;
  const auto count = [&](const NodeId& id, Incarnation incarnation) {
    if (id == node.boot.id || MUTANT(kAppendTooNew)) return;
    lowest = std::min(lowest, node.reaches(id, incarnation) ? node.links.at(id).protocol : protocol::kOldest);
  };
  for (const Member& member : node.raft.log().configuration().members) count(member.id, member.incarnation);
  for (const auto& [id, desired] : node.store.members().wanted()) {
    if (desired.incarnation) count(id, desired.incarnation);
  }
  return lowest;
}

std::optional<Outcome> raise_obstacle(const NodeContext& node, protocol::Version version) {
  if (!knows_members(node)) return Outcome::kBusy;
  if (node.store.is_version_held() || version > spoken_by_all(node)) return Outcome::kTooOld;
  return has_pending_hold(node) && !MUTANT(kRaiseDespiteHold) ? std::optional(Outcome::kBusy) : std::nullopt;
}

std::optional<Outcome> version_obstacle(const NodeContext& node, std::string_view command) {
  const protocol::Version needed = protocol_of_command(command);
  if (needed <= node.store.version() || !node.raft.is_leader()) return std::nullopt;
  if (raises_version(command)) return raise_obstacle(node, needed);
  return knows_members(node) ? Outcome::kTooOld : Outcome::kBusy;
}

}  // namespace patronus
