// Turns the bytes of a snapshot into the pieces that a restore stages in the replicated state: keys, sites
// and policies. Each row is checked, so that a restore that can't succeed doesn't begin. All other content of
// the snapshot is skipped, also that of later versions. With a selection, only the keys and settings of its
// namespaces are staged, under the names that they have in the snapshot.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/state/kv/key_rows.h"
#include "core/state/restore/restored_tables.h"
#include "core/state/restore/staged_rows.h"
#include "core/state/rights/registry.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

class RestoreSource {
 public:
  struct Piece {
    std::string rows;
    uint64_t count = 0;
  };

  // `keep_pieces`: if false, it only checks and counts the content.
  explicit RestoreSource(bool keep_pieces, size_t piece_rows_max = limits::kStagedPieceRowsMax,
                         RestoreTarget target = {});
  RestoreSource(const RestoreSource&) = delete;
  RestoreSource& operator=(const RestoreSource&) = delete;

  // The next bytes, in pieces of any size. After an error it must not be called again.
  Result<> feed(std::string_view bytes);
  // Call it after the last bytes. Fails unless they were a complete snapshot.
  // Completes the last piece.
  Result<> finish();
  // Valid after finish().
  SnapshotContent content() const;

  // The next complete piece; nullopt if there is none yet.
  [[nodiscard]] std::optional<Piece> take();

 private:
  Result<> add(std::string_view key, std::string_view value);
  Result<> add_key(std::string_view key, std::string_view value);
  Result<> add_settings(std::string_view key, std::string_view value);
  Result<> add_closing(std::string_view key, std::string_view value);
  size_t own_quota() const;
  bool is_whole() const { return target_.selection.empty(); }
  // The count that the key belongs to if it is left out; null if it is restored.
  uint64_t* left_out_as(const KeyView& row);
  Result<> put(const StagedRow& row);
  Result<> close_piece();

  bool keep_pieces_;
  size_t piece_rows_max_;
  RestoreTarget target_;
  snapshot::Decoder decoder_;
  Piece piece_;
  std::deque<Piece> done_;
  StagedSum sum_;
  uint64_t keys_ = 0;
  uint64_t staged_bytes_ = 0;
  std::optional<size_t> quota_;  // that the snapshot sets
  KeysLeftOut left_out_;
  std::string key_events_;
  std::vector<std::string> with_grants_;
  decltype(SnapshotContent::selected_keys) selected_keys_;  // has all namespaces of the selection
  decltype(SnapshotContent::selected_settings) selected_settings_;
  std::map<std::string, Index, std::less<>> cleared_;  // namespaces whose keys are deleted up to a revision
  std::set<uint64_t> collections_;                     // whose keys are staged
  Registry registry_;  // its applications and tokens, if the target names an application
  RestoredTables tables_;  // checks that the staged rows of tables fit together
};

}  // namespace patronus
