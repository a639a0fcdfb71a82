// Copies the state to a place outside memory in pieces, so that the event loop is never blocked for long. The
// next piece follows when the last was written. At most one copy is in progress; all its pieces are of the
// same index.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/buggify.h"
#include "core/state/checkpoint.h"
#include "core/state/store.h"

namespace patronus {

class CopyPieces {
 public:
  CopyPieces(CopyTo to, RowBudget budget) : to_(to), budget_(budget) {}

  // What the copy in progress contains; nullopt if there is none.
  const std::optional<CheckpointEnd>& under_way() const { return under_way_; }
  // True if a piece is being written.
  bool waits() const { return waits_; }

  // As Store::begin_copy().
  bool begin(Store& store, bool all) {
    under_way_ = store.checkpoint_end();
    return store.begin_copy(to_, all);
  }
  // Takes the rows of the next piece, `factor` times as many as usual. Returns what the copy contains if it
  // is the last piece.
  [[nodiscard]] std::optional<CheckpointEnd> next(Store& store, std::vector<Row>& rows, size_t factor = 1) {
    const size_t rows_max = BUGGIFY(kOneRowPiece) ? 1 : factor * budget_.rows;
    sent_end_ = !store.take_rows(to_, {rows_max, factor * budget_.bytes}, rows);
    waits_ = true;
    return sent_end_ ? under_way_ : std::nullopt;
  }
  // The piece was written. Returns what the copy contains if it is complete.
  [[nodiscard]] std::optional<CheckpointEnd> written() {
    PATRONUS_ASSERT(waits_, "a piece that is written was taken");
    waits_ = false;
    return std::exchange(sent_end_, false) ? std::exchange(under_way_, std::nullopt) : std::nullopt;
  }

  // The copy in progress is lost, and its rows can't be taken any more.
  void abandon() { *this = CopyPieces(to_, budget_); }

 private:
  CopyTo to_;
  RowBudget budget_;  // of a piece
  std::optional<CheckpointEnd> under_way_;
  bool waits_ = false;
  bool sent_end_ = false;  // the piece that it waits for is the last one
};

}  // namespace patronus
