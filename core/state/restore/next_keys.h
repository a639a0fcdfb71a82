// The keys and tables as they will be after a restore. They are built while its rows are staged, and follow
// what is written meanwhile, so the last entry only switches to them. They are not part of the state: they
// follow from the staged rows and the present keys, and a node that restarts builds them again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/state/kv/keys.h"
#include "core/state/restore/staged_rows.h"
#include "core/state/restore/staging.h"
#include "core/state/tables/tables.h"

namespace patronus {

class NextKeys {
 public:
  // Every call gets the same present keys. They note their changes until replace() or abandon().
  explicit NextKeys(Keys& present);

  // Call it after each entry. It takes as much work as the entry's changes of keys did.
  void follow(Keys& present);
  [[nodiscard]] bool is_behind(const Staging& staging) const {
    return next_piece_ < staging.last()->next_piece || !unseen_.empty();
  }
  // Takes in one piece, and compares some of the present keys.
  void step(const Staging& staging, const Keys& present);
  // For the last entry; only replace() or abandon() may follow. False if the staged rows don't fit together.
  [[nodiscard]] bool complete(const Staging& staging, Keys& present, Index at);
  // What they count in the quota, with the system's keys.
  [[nodiscard]] size_t bytes() const { return keys_.quota_bytes(); }
  [[nodiscard]] const Tables& tables() const { return tables_; }
  // The snapshot's, by namespace.
  [[nodiscard]] std::map<std::string, std::string> take_settings() { return std::move(settings_); }

  // Both return the keys that nobody needs any more.
  [[nodiscard]] Keys replace(Keys& present, RestoreCounts& counts) &&;
  [[nodiscard]] Keys abandon(Keys& present) &&;

 private:
  void add_piece(std::string_view piece, Index snapshot, const Keys& present);
  void add_key(const StagedRow& row, const Keys& present);
  void add_element(const StagedRow& row, const Keys& present);
  void close_collection(const Keys& present);
  void look_at_unseen(const Keys& present);
  // Makes the next key of this name fit the present one.
  void follow_key(std::string_view ns, std::string_view key, const Keys& present);
  // Stores staged content with the revisions that follow from the present key.
  Item put(std::string_view ns, KeyView one, const Keys& present);
  void exchange(std::string_view ns, std::string_view key, const Item& after, const Keys& present);
  void remove_orphans(const Keys& present);

  Keys keys_;
  Tables tables_;
  std::map<std::string, std::string> settings_;
  std::shared_ptr<Moment> moment_;  // far in the future until the last entry
  uint64_t next_piece_ = 1;
  std::map<std::string, std::string, std::less<>> unseen_;  // present namespaces, from this key on
  std::map<uint64_t, Keys::Changed> unfilled_;  // the keys of collections whose elements may still come
  uint64_t filling_ = 0;                        // the collection of the last element
  size_t empty_collections_ = 0;                // without streams, which may stay so
  bool is_faulty_ = false;
  uint64_t written_ = 0;  // keys of clients that get the moment's revision
  uint64_t created_ = 0;  // among them
};

}  // namespace patronus
