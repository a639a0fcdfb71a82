#include "core/state/accounts/session_table.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

// Nodes of both sets, the place in the list of the user's sessions, and what the allocator adds.
constexpr size_t kSessionOverheadBytes = 144;

static_assert(limits::kAccountIdBytesMax <= UINT8_MAX);
static_assert(limits::kAccountIdBytesMax + limits::kSessionAddressBytesMax + limits::kSessionAgentBytesMax +
                  size_t{3} * 4 + size_t{11} * 10 <=
              UINT16_MAX);

size_t cost_of(size_t id, size_t row) { return kSessionOverheadBytes + id + row; }

}  // namespace

SessionTable::Packed::Packed(std::string_view id, std::string_view row)
    : bytes_(std::make_unique_for_overwrite<char[]>(kHeaderBytes + id.size() + row.size())) {
  bytes_[0] = static_cast<char>(id.size());
  bytes_[1] = static_cast<char>(row.size() & 0xff);
  bytes_[2] = static_cast<char>(row.size() >> 8);
  std::copy(id.begin(), id.end(), &bytes_[kHeaderBytes]);
  std::copy(row.begin(), row.end(), &bytes_[kHeaderBytes + id.size()]);
}

std::string_view SessionTable::Packed::id() const {
  return {&bytes_[kHeaderBytes], static_cast<uint8_t>(bytes_[0])};
}

std::string_view SessionTable::Packed::row() const {
  const size_t size = static_cast<size_t>(static_cast<uint8_t>(bytes_[1])) |
                      static_cast<size_t>(static_cast<uint8_t>(bytes_[2])) << 8;
  return {&bytes_[kHeaderBytes + static_cast<uint8_t>(bytes_[0])], size};
}

template <typename Text>
SessionOf<Text> SessionTable::Packed::decoded() const {
  std::optional<SessionOf<Text>> session = deserialized<SessionOf<Text>>(row());
  PATRONUS_ASSERT(session.has_value(), "put() encoded it");
  session->id = id();
  return std::move(*session);
}

SessionTable::SessionTable(const SessionTable& other) {
  for (const Packed& session : other.sessions_) put(session.session());
  changes_ = other.changes_;
}

size_t SessionTable::cost(const Session& session) {
  return cost_of(session.id.size(), serialized(session).size());
}

std::optional<Session> SessionTable::find(std::string_view id) const {
  const auto at = sessions_.find(id);
  return at == sessions_.end() ? std::nullopt : std::optional(at->session());
}

std::optional<SessionView> SessionTable::view(std::string_view id) const {
  const auto at = sessions_.find(id);
  return at == sessions_.end() ? std::nullopt : std::optional(at->decoded<std::string_view>());
}

std::vector<Session> SessionTable::of_user(std::string_view user_id) const {
  std::vector<Session> found;
  const auto own = by_user_.find(user_id);
  if (own == by_user_.end()) return found;
  found.reserve(own->second.size());
  for (const Packed* session : own->second) found.push_back(session->session());
  return found;
}

size_t SessionTable::count_of_user(std::string_view user_id) const {
  const auto own = by_user_.find(user_id);
  return own == by_user_.end() ? 0 : own->second.size();
}

std::optional<std::pair<int64_t, std::string_view>> SessionTable::first_end() const {
  if (by_end_.empty()) return std::nullopt;
  return std::pair(by_end_.begin()->lease_ms, by_end_.begin()->session->id());
}

void SessionTable::put(const Session& session) {
  touch(session.id);
  Packed packed(session.id, serialized(session));
  auto at = sessions_.find(session.id);
  if (at == sessions_.end()) {
    at = sessions_.insert(std::move(packed)).first;
    std::vector<const Packed*>& own = by_user_[session.user_id];
    own.insert(std::ranges::lower_bound(own, at->id(), {}, &Packed::id), &*at);
  } else {
    const Session old = at->session();
    PATRONUS_ASSERT(old.user_id == session.user_id, "a session belongs to one user");
    by_end_.erase({lease_end(old), &*at});
    count(*at, false);
    // The element stays where it is in memory.
    auto element = sessions_.extract(at);
    element.value() = std::move(packed);
    at = sessions_.insert(std::move(element)).position;
  }
  by_end_.insert({lease_end(session), &*at});
  count(*at, true);
  PATRONUS_INVARIANT(by_end_.size() == sessions_.size(), "each session is in the index of expiries once");
}

bool SessionTable::erase(std::string_view id) {
  const auto at = sessions_.find(id);
  if (at == sessions_.end()) return false;
  touch(id);
  const Session old = at->session();
  by_end_.erase({lease_end(old), &*at});
  const auto own = by_user_.find(old.user_id);
  PATRONUS_INVARIANT(own != by_user_.end(), "each session is in the index of users");
  std::erase(own->second, &*at);
  if (own->second.empty()) by_user_.erase(own);
  count(*at, false);
  sessions_.erase(at);
  PATRONUS_INVARIANT(by_end_.size() == sessions_.size(), "a removed session leaves the index of expiries");
  PATRONUS_INVARIANT(by_user_.size() <= sessions_.size(), "only users with sessions are in the index");
  return true;
}

// One entry erases all, so this does as little as possible for each.
uint64_t SessionTable::erase_all(std::string_view but_not) {
  const std::optional<Session> kept = find(but_not);
  const uint64_t erased = sessions_.size() - (kept ? 1 : 0);
  for (const Packed& session : sessions_) touch(session.id());
  by_end_.clear();
  by_user_.clear();
  sessions_.clear();
  hash_ = 0;
  bytes_ = 0;
  if (kept) put(*kept);
  return erased;
}

void SessionTable::touch(std::string_view id) {
  if (!MUTANT(kForgetTableRow)) changes_.touch(row_key(RowKind::kSession, id), *this);
}

void SessionTable::count(const Packed& session, bool adds) {
  const uint64_t hash = hash64(session.id(), hash64(session.row()));
  const size_t bytes = cost_of(session.id().size(), session.row().size());
  PATRONUS_INVARIANT(adds || bytes_ >= bytes, "the bytes of each session are counted");
  hash_ = adds ? hash_ + hash : hash_ - hash;
  bytes_ = adds ? bytes_ + bytes : bytes_ - bytes;
}

std::optional<RowValue> SessionTable::row(std::string_view key) const {
  const auto at = sessions_.find(key.substr(1));
  return at == sessions_.end() ? std::nullopt : std::optional(RowValue{std::string(at->row()), {}});
}

std::optional<std::string> SessionTable::key_after(std::string_view key) const {
  const auto next = key.empty() ? sessions_.begin() : sessions_.upper_bound(key.substr(1));
  return next == sessions_.end() ? std::nullopt : std::optional(row_key(RowKind::kSession, next->id()));
}

std::optional<std::pair<std::string, Session>> SessionTable::decode(std::string_view key,
                                                                    std::string_view bytes) {
  if (key.empty() || static_cast<RowKind>(key.front()) != RowKind::kSession) return std::nullopt;
  std::optional<Session> session = deserialized<Session>(bytes);
  if (!session) return std::nullopt;
  session->id = key.substr(1);
  return std::pair(session->id, std::move(*session));
}

}  // namespace patronus
