// The keys and tables as they will be after a restore. They are built while its rows are staged, and follow
// what is written meanwhile, so the last entry only switches to them. They are not part of the state: they
// follow from the staged rows and the present keys, and a node that restarts builds them again.
//
// The namespaces that the restore doesn't replace are carried over: the system's, and those outside its
// selection. Their items and elements are shared with the present keys.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/state/kv/keys.h"
#include "core/state/restore/restored_settings.h"
#include "core/state/restore/restored_tables.h"
#include "core/state/restore/staged_rows.h"
#include "core/state/restore/staging.h"

namespace patronus {

class NextKeys {
 public:
  // Every call gets the same present keys. They note their changes until replace() or abandon().
  NextKeys(Keys& present, const Restoration& restoration);

  // Call it after each entry. It takes as much work as the entry's changes of keys did.
  void follow(Keys& present);
  [[nodiscard]] bool is_behind(const Staging& staging) const {
    return next_piece_ < staging.last()->next_piece || has_unseen();
  }
  // Takes in one piece, and compares some of the present keys.
  void step(const Staging& staging, const Keys& present);
  // For the last entry; only replace() or abandon() may follow. False if the staged rows don't fit together.
  [[nodiscard]] bool complete(const Staging& staging, Keys& present, Index at);
  // What they count in the quota, with the keys that are carried over.
  [[nodiscard]] size_t bytes() const { return keys_.quota_bytes(); }
  [[nodiscard]] const RestoredTables& tables() const { return tables_; }
  [[nodiscard]] const SavedSettings& settings() const { return settings_; }

  // Both return the keys that nobody needs any more.
  [[nodiscard]] Keys replace(Keys& present, RestoreCounts& counts) &&;
  [[nodiscard]] Keys abandon(Keys& present) &&;

 private:
  [[nodiscard]] bool is_carried(std::string_view ns) const;
  // Of the namespaces that the restore replaces.
  [[nodiscard]] size_t count_replaced(const Keys& keys) const;
  void add_piece(std::string_view piece, Index snapshot, const Keys& present);
  void add_key(const StagedRow& row, const Keys& present);
  void add_element(const StagedRow& row, const Keys& present);
  void close_collection(const Keys& present);
  [[nodiscard]] bool has_unseen() const { return !unseen_.empty() || next_space_; }
  void find_next_space(const Keys& present);
  // Returns how many keys it has looked at.
  size_t look_at_unseen(const Keys& present, size_t count_max);
  // Makes the next key of this name fit the present one.
  void follow_key(std::string_view ns, std::string_view key, const Keys& present);
  void carry(std::string_view ns, std::string_view key, const Keys& present);
  // Stores staged content with the revisions that follow from the present key.
  Item put(std::string_view ns, KeyView view, const Keys& present);
  void exchange(std::string_view ns, std::string_view key, const Item& after, const Keys& present);
  void remove_orphans(const Keys& present);

  Keys keys_;
  RestoredTables tables_;
  SavedSettings settings_;
  std::vector<std::string> owned_;  // the namespaces of the snapshot's applications
  // These three are empty without a selection.
  std::map<std::string, std::string, std::less<>> destinations_;  // by the snapshot's namespace
  std::set<std::string, std::less<>> replaced_;
  std::optional<uint64_t> next_collection_;  // the id for the next staged one
  std::shared_ptr<Moment> moment_;           // far in the future until the last entry
  int64_t began_lease_ms_;                   // staged fields expire relative to it
  uint64_t next_piece_ = 1;
  std::map<std::string, std::string, std::less<>> unseen_;  // present namespaces, from this key on
  std::optional<std::string> next_space_;       // those from this name on haven't been in `unseen_` yet
  std::map<uint64_t, Keys::Changed> unfilled_;  // keys whose elements may still come, by staged id
  uint64_t filling_ = 0;                        // the staged id of the last element's collection
  uint64_t filled_id_ = 0;                      // its id in the next keys
  size_t empty_collections_ = 0;                // without streams, which may stay so
  bool is_faulty_ = false;
  uint64_t written_ = 0;  // keys of clients that get the moment's revision
  uint64_t created_ = 0;  // among them
};

}  // namespace patronus
