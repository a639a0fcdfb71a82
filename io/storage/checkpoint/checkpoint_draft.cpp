#include "io/storage/checkpoint/checkpoint_draft.h"

#include <iterator>
#include <utility>

#include "io/storage/limits.h"

namespace patronus {
namespace {

size_t memory_of_waiting(const CheckpointDraft::Rows::value_type& row) {
  return sizeof(row) + row.first.size() + (row.second ? row.second->size() : 0);
}

}  // namespace

void CheckpointDraft::add(std::vector<Row>&& rows) {
  auto next = waiting_.end();
  for (Row& row : rows) {
    const size_t before = waiting_.size();
    const auto position = waiting_.try_emplace(next, std::move(row.key));
    if (waiting_.size() == before) waiting_bytes_ -= memory_of_waiting(*position);
    position->second = std::move(row.value);
    waiting_bytes_ += memory_of_waiting(*position);
    next = std::next(position);
  }
}

CheckpointDraft::Progress CheckpointDraft::write_step(RunBlocks& blocks, const LiveBytes& live,
                                                      uint64_t& next_id) const {
  Progress next = progress_;
  if (!next.live) next.live = live;
  next.rows = 0;
  auto row = waiting_.upper_bound(next.last_key);
  for (size_t bytes = 0; next.rows < waiting_.size() && bytes < limits::kRunStepBytes; ++next.rows, ++row) {
    if (!next.writer || row == waiting_.end()) {
      if (next.writer) next.writer->flush(blocks);
      next.writer.emplace(next_id++);
      next.runs.emplace_back();
      row = waiting_.begin();
    }
    const auto& [key, value] = *row;
    const uint64_t taken = value ? next.writer->add(blocks, key, value->head, value->tail.view())
                                 : next.writer->add(blocks, key, std::nullopt);
    next.live->appended(key, value ? taken : 0);
    next.runs.back() = next.writer->run();
    bytes += memory_of_waiting(*row);
  }
  if (next.rows == 0) return next;
  next.last_key = std::prev(row)->first;
  next.writer->flush(blocks);
  return next;
}

void CheckpointDraft::confirm(Progress&& progress) {
  auto row = waiting_.upper_bound(progress_.last_key);
  for (size_t left = progress.rows; left > 0; --left) {
    if (row == waiting_.end()) row = waiting_.begin();
    waiting_bytes_ -= memory_of_waiting(*row);
    row = waiting_.erase(row);
  }
  progress_ = std::move(progress);
}

}  // namespace patronus
