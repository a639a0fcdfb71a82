#include "core/node/effect.h"

namespace patronus {

void Effects::push_back(Effect effect) { list_.push_back(std::move(effect)); }

void Effects::push_front(Effect effect) { list_.insert(list_.begin(), std::move(effect)); }

void Effects::clear() { list_.clear(); }

void Effects::persist(Persist&& write) { list_.emplace_back(std::move(write)); }

void Effects::send(const NodeId& to, RaftMessage&& message, PersistId after) {
  list_.emplace_back(Send{to, from_raft(std::move(message)), after});
}

void Effects::notice(RaftNotice kind, std::string text) {
  static constexpr NoticeKind kKinds[] = {NoticeKind::kBootstrapped, NoticeKind::kTransferLeadership,
                                          NoticeKind::kFaultyPeer};
  list_.emplace_back(Notice{kKinds[static_cast<size_t>(kind)], std::move(text)});
}

}  // namespace patronus
