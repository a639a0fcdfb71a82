// The "next" keys and tables are those that the cluster will have after a restore; the "present" keys are
// those that it serves now. The next keys are built while the restore's rows are staged, and track concurrent
// writes, so the last entry only swaps the two. They are not part of the replicated state: a node that
// restarts rebuilds them from the staged rows and the present keys.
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
  // Pass the same `present` to every call. It records its changes for follow() until replace() or abandon().
  NextKeys(Keys& present, const Restoration& restoration);

  // Applies the latest changes of the present keys. Call this after each entry; it takes about as much work
  // as those changes did.
  void follow(Keys& present);
  [[nodiscard]] bool is_behind(const Staging& staging) const {
    return next_piece_ < staging.last()->next_piece || has_unseen();
  }
  // Does a bounded part of the preparation: loads one staged piece, and compares some present keys.
  void step(const Staging& staging, const Keys& present);
  // Finishes the preparation, in the restore's last entry. Only replace() or abandon() may follow. Returns
  // false if the staged rows are inconsistent.
  [[nodiscard]] bool complete(const Staging& staging, Keys& present, Index at);
  // The bytes that the next keys count in the quota, including the keys that are carried over.
  [[nodiscard]] size_t bytes() const { return keys_.quota_bytes(); }
  [[nodiscard]] const RestoredTables& tables() const { return tables_; }
  [[nodiscard]] const SavedSettings& settings() const { return settings_; }

  // replace() swaps in the next keys, and abandon() discards them. Both return the unused set of keys, for
  // the caller to free.
  [[nodiscard]] Keys replace(Keys& present, RestoreCounts& counts) &&;
  [[nodiscard]] Keys abandon(Keys& present) &&;

 private:
  [[nodiscard]] bool is_carried(std::string_view ns) const;
  // Counts the keys in the namespaces that the restore replaces.
  [[nodiscard]] size_t count_replaced(const Keys& keys) const;
  void add_piece(std::string_view piece, Index snapshot, const Keys& present);
  void add_key(const StagedRow& row, const Keys& present);
  void add_element(const StagedRow& row, const Keys& present);
  void close_collection(const Keys& present);
  [[nodiscard]] bool has_unseen() const { return !unseen_.empty() || next_space_; }
  void find_next_space(const Keys& present);
  // Calls follow_key() for up to `count_max` present keys that were not visited yet. Returns their number.
  size_t scan_unseen(const Keys& present, size_t count_max);
  // Updates the next key with this name after the present key has changed.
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
  std::optional<uint64_t> next_collection_;  // the id for the next staged collection
  // The restore's revision and time; far in the future until the last entry sets them.
  std::shared_ptr<Moment> moment_;
  int64_t began_lease_ms_;  // staged fields expire relative to it
  uint64_t next_piece_ = 1;
  // Present namespaces that are still to be scanned, each with its first unvisited key.
  std::map<std::string, std::string, std::less<>> unseen_;
  // Namespaces from this name on have not been added to `unseen_` yet.
  std::optional<std::string> next_space_;
  std::map<uint64_t, Keys::Changed> unfilled_;  // keys whose elements may still come, by staged id
  uint64_t filling_ = 0;                        // the staged id of the last element's collection
  uint64_t filled_id_ = 0;                      // its id in the next keys
  size_t empty_collections_ = 0;                // collections that still have no elements, except streams
  bool is_faulty_ = false;
  uint64_t written_ = 0;  // clients' keys that get the restore's revision
  uint64_t created_ = 0;  // how many of those are new
};

}  // namespace patronus
