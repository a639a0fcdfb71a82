// All sessions. There may be a million, so each is stored as its id and its row in one piece of memory, and
// is decoded when it is asked for. One with the usual texts takes less than 400 bytes, indexes included.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/state/accounts/session.h"
#include "core/state/component.h"

namespace patronus {

class SessionTable {
 public:
  static constexpr RowKinds kRows{RowKind::kSession, RowKind::kSession};
  static auto tables(auto& table) { return std::tie(table); }

  SessionTable() = default;
  // The indexes of a copy refer to its own sessions.
  SessionTable(const SessionTable& other);
  SessionTable(SessionTable&& other) = default;
  SessionTable& operator=(const SessionTable& other) { return *this = SessionTable(other); }
  SessionTable& operator=(SessionTable&& other) = default;
  ~SessionTable() = default;

  // What a session takes in memory, at most a few bytes more or less.
  [[nodiscard]] static size_t cost(const Session& session);

  size_t size() const { return sessions_.size(); }
  bool contains(std::string_view id) const { return sessions_.contains(id); }
  std::optional<Session> find(std::string_view id) const;
  std::optional<SessionView> view(std::string_view id) const;
  // The user's sessions, by id.
  std::vector<Session> of_user(std::string_view user_id) const;
  size_t count_of_user(std::string_view user_id) const;
  // The users who have sessions.
  const auto& users() const { return by_user_; }
  // The session that expires first, and when by lease time. nullopt if there are no sessions.
  std::optional<std::pair<int64_t, std::string_view>> first_end() const;

  // Adds the session, or replaces the one with its id, which must belong to the same user.
  void put(const Session& session);
  // Returns false if there is none.
  bool erase(std::string_view id);
  // Returns how many were erased.
  uint64_t erase_all(std::string_view but_not);

  uint64_t hash() const { return hash_; }
  // What all sessions take in memory.
  size_t bytes() const { return bytes_; }

  // Rows, as RowTable has them.
  Changes& changes() { return changes_; }
  const Changes& changes() const { return changes_; }
  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  static std::optional<std::pair<std::string, Session>> decode(std::string_view key, std::string_view bytes);

 private:
  class Packed {
   public:
    Packed(std::string_view id, std::string_view row);
    std::string_view id() const;
    std::string_view row() const;
    // With copies of the texts, or with views of them.
    template <typename Text>
    SessionOf<Text> decoded() const;
    Session session() const { return decoded<std::string>(); }

   private:
    static constexpr size_t kHeaderBytes = 3;
    std::unique_ptr<char[]> bytes_;  // size of the id (one byte) and of the row (two bytes), id, row
  };
  struct ById {
    using is_transparent = void;
    static std::string_view id_of(const Packed& session) { return session.id(); }
    static std::string_view id_of(std::string_view id) { return id; }
    bool operator()(const auto& a, const auto& b) const { return id_of(a) < id_of(b); }
  };
  struct End {
    int64_t lease_ms;
    const Packed* session;
    friend bool operator<(const End& a, const End& b) {
      return a.lease_ms != b.lease_ms ? a.lease_ms < b.lease_ms : a.session->id() < b.session->id();
    }
  };
  using Sessions = std::set<Packed, ById>;

  void touch(std::string_view id);
  // Adds the row to hash and size, or subtracts it.
  void count(const Packed& session, bool adds);

  Sessions sessions_;
  std::set<End> by_end_;
  std::map<std::string, std::vector<const Packed*>, std::less<>> by_user_;  // in the order of ids
  Changes changes_;
  uint64_t hash_ = 0;
  size_t bytes_ = 0;
};

}  // namespace patronus
