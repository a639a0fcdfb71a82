#include "core/node/undecodable.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace patronus {

bool Undecodable::is_known(const Entry& entry) const {
  return entry.kind != EntryKind::kCommand || protocol_of_command(entry.payload.view()) <= boot_.protocol;
}

void Undecodable::leave_out(AppendRequest& append) {
  if (append.entries.empty() || MUTANT(kTakeUndecodable)) return;
  const auto first = std::find_if(append.entries.begin(), append.entries.end(),
                                  [this](const Entry& entry) { return !is_known(entry); });
  // Another leader may have a different entry there.
  if (!node_.is_stuck && first_ && append.prev_index < first_->at) first_.reset();
  if (first == append.entries.end()) return;
  if (!node_.is_stuck) first_ = {first->index, protocol_of_command(first->payload.view())};
  append.entries.erase(first, append.entries.end());
}

bool Undecodable::stops_at(const Entry& entry) {
  // The state may come from a checkpoint that a later version has written, or from another node.
  const protocol::Version of_state = store_.version();
  if (is_known(entry) && of_state <= boot_.protocol) return false;
  if (!node_.is_stuck)
    first_ = {entry.index, is_known(entry) ? of_state : protocol_of_command(entry.payload.view())};
  return true;
}

std::string Undecodable::needs_version() const {
  if (!first_) return {};
  if (first_->needs <= protocol::kNewest)
    return "the cluster is at version " + std::to_string(first_->needs) +
           ", but PATRONUS_PROTOCOL_MAX limits this node to a lower one: restart it without this setting";
  const auto newer = std::find_if(node_.links.begin(), node_.links.end(),
                                  [this](const auto& link) { return link.second.protocol >= first_->needs; });
  const std::string version = newer == node_.links.end()
                                  ? "the version that wrote it"
                                  : newer->second.version + ", which node " + newer->first + " runs";
  return "entry " + std::to_string(first_->at.value) + " of the log requires protocol " +
         std::to_string(first_->needs) + ", but patronusd " + node_.version + " supports only protocol " +
         std::to_string(boot_.protocol) + ": start this node with " + version;
}

}  // namespace patronus
