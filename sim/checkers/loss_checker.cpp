#include "sim/checkers/loss_checker.h"

#include <algorithm>
#include <string>

#include "core/base/hash.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

uint64_t key_of_entry(Index index, Term term, const Stamp& stamp) {
  return index ? hash64(serialized(stamp), index.value * 1'000'003 + term.value) : 0;
}

}  // namespace

bool LossChecker::contradict(EntryKey entry, EntryKey other) const {
  while (entry != other) {
    const auto first = tree_.find(entry);
    const auto second = tree_.find(other);
    if (first == tree_.end() || second == tree_.end()) return false;
    if (first->second.index == second->second.index) return true;
    if (first->second.index > second->second.index) {
      entry = first->second.parent;
    } else {
      other = second->second.parent;
    }
  }
  return false;
}

const LossChecker::Seen* LossChecker::linked(const Host& from, const NodeId& id) const {
  const auto link = from.node().context().links.find(id);
  if (link == from.node().context().links.end()) return nullptr;
  for (const auto& [machine, seen] : seen_) {
    if (seen.host->is_up() && seen.host->node().context().boot.seed == link->second.process) return &seen;
  }
  return nullptr;
}

void LossChecker::follow(const Host& host, Seen& seen) {
  const Raft& raft = host.node().raft();
  if (seen.boots != host.boots()) {
    const Base& base = host.disk().checkpoint_store().end.base;
    if (seen.incarnation != host.disk().incarnation() || host.disk().noted_commit().index < seen.proof_index)
      seen = {};
    seen = {&host,
            host.boots(),
            host.disk().incarnation(),
            base.index,
            key_of_entry(base.index, base.term, base.stamp),
            seen.proof,
            seen.proof_index};
  }
  while (seen.index < raft.applicable()) {
    const Entry& entry = raft.log().at(seen.index.next());
    const EntryKey key = key_of_entry(entry.index, entry.term, entry.stamp);
    if (tree_.try_emplace(key, TreeEntry{seen.head, entry.index}).first->second.parent != seen.head) {
      throw Violation("loss", host.name() + " continues its log with entry " +
                                  std::to_string(entry.index.value) + " of another one");
    }
    seen.index = entry.index;
    seen.head = key;
  }
}

void LossChecker::after_step(const Host& host) {
  Seen& seen = seen_[host.id()];
  follow(host, seen);
  if (seen.head != seen.proof && contradict(seen.head, seen.proof))
    throw Violation("loss", host.name() + " has given up committed entries without an operator");
  if (seen.index > seen.proof_index && host.disk().noted_commit().index == seen.index) {
    seen.proof = seen.head;
    seen.proof_index = seen.index;
  }
  const NodeContext& node = host.node().context();
  const Seen* leader = linked(host, node.heard_leader(host.clock()));
  if (leader == nullptr || !leader->host->node().raft().is_leader() ||
      leader->host->node().raft().term() != node.raft.term())
    return;
  if (!node.refuses_clients(host.clock()) && contradict(seen.head, leader->head))
    throw Violation(
        "loss", host.name() + " serves under " + leader->host->name() + ", whose log contradicts its own");
}

size_t LossChecker::check_reports() const {
  size_t reports = 0;
  for (const auto& [machine, seen] : seen_) {
    if (!seen.host->is_up()) continue;
    for (const NodeView& view : status_of(seen.host->node(), seen.host->clock()).nodes) {
      const Seen* other = linked(*seen.host, view.id);
      if (other == nullptr || linked(*other->host, seen.host->name()) != &seen) continue;
      const bool are_members = seen.host->node().raft().is_member(view.id, other->incarnation) &&
                               other->host->node().raft().is_member(seen.host->name(), seen.incarnation);
      if (!are_members || !contradict(seen.head, other->head)) continue;
      if (!view.contradiction)
        throw Violation("loss", seen.host->name() + " doesn't report that the log of " + view.id +
                                    " contradicts its own");
      ++reports;
    }
  }
  return reports;
}

}  // namespace patronus::sim
