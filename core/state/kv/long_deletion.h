// The deletions of a batch that has too many keys for one entry. They are a long write
// (core/state/long_writes/README.md), after the first entry has done all other steps of the batch.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/kv/item.h"
#include "core/state/kv/key_range.h"
#include "core/state/kv/long_job.h"
#include "core/state/result.h"

namespace patronus {

class Keys;

// How many keys one step of a long write removes.
[[nodiscard]] size_t deleted_per_step();

class LongDeletion final : public LongJob {
 public:
  explicit LongDeletion(std::string ns) : ns_(std::move(ns)) {}

  // Adds a range to delete. `step` is the index of its StepResult in the batch's result.
  void add(size_t step, const KeyRange& range, bool returns_old);
  // False if the deleted keys that must be returned exceed the size limit of a response.
  [[nodiscard]] bool fits_response(const Keys& keys) const;
  // Sets the result of the batch's other steps. The results of the deletions are filled in later.
  void set_result(WriteResult result) { result_ = std::move(result); }
  // Like step(), but it doesn't commit.
  [[nodiscard]] std::optional<WriteResult> delete_some(Transaction& keys);

  [[nodiscard]] std::unique_ptr<LongJob> copy() const override {
    return std::make_unique<LongDeletion>(*this);
  }
  [[nodiscard]] std::optional<WriteResult> step(Transaction& keys) override;

 private:
  struct Deletion {
    size_t step = 0;
    std::string first;  // start of the range that remains to be deleted
    std::string end;
    bool returns_old = false;
  };

  std::string ns_;
  std::vector<Deletion> deletions_;
  size_t next_ = 0;
  std::vector<Item> returned_;  // keys that deletions_[next_] has deleted so far
  WriteResult result_;
};

}  // namespace patronus
