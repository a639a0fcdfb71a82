#include "io/storage/checkpoint/checkpoint_runs.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/state/rows.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr const char* kRunsName = "runs";
constexpr size_t kBlockSumBytes = 4;
// The payload of a block. With the checksum and LMDB's 16-byte header, a block fills whole pages.
constexpr size_t kRunBlockBytes = 64 * limits::kKiB - 16 - kBlockSumBytes;
constexpr size_t kRunRowHeadBytes = 6;
constexpr size_t kRunIdBytes = 8;

std::string block_name(uint64_t run, uint64_t number) { return row_name(run) + row_name(number); }

uint64_t run_in(std::string_view name) {
  uint64_t run = 0;
  for (const char c : name.substr(0, kRunIdBytes)) run = (run << 8) | static_cast<unsigned char>(c);
  return run;
}

uint64_t blocks_up_to(uint64_t bytes) { return (bytes + kRunBlockBytes - 1) / kRunBlockBytes; }

}  // namespace

void touch_pages(std::string_view bytes) {
  constexpr size_t kSmallestPage = 4 * limits::kKiB;
  const volatile char* const start = bytes.data();
  [[maybe_unused]] char last = 0;
  for (size_t at = 0; at < bytes.size(); at += kSmallestPage) last = start[at];
  if (!bytes.empty()) last = start[bytes.size() - 1];
}

RunBlocks::RunBlocks(MDB_txn* transaction) : transaction_(transaction) {
  MDB_dbi table = 0;
  const int code = mdb_dbi_open(transaction, kRunsName, 0, &table);
  if (code == 0) table_ = table;
  if (code != MDB_NOTFOUND) note(code);
}

std::string_view RunBlocks::get(const SortedRun& run, uint64_t number, bool checks) {
  if (error_ != 0) return {};
  const std::string name = block_name(run.id, number);
  MDB_val key = lmdb_value(name);
  MDB_val value{};
  const int code = table_ ? mdb_get(transaction_, *table_, &key, &value) : MDB_NOTFOUND;
  note(code == MDB_NOTFOUND ? kDamagedRun : code);
  const size_t size = std::min<uint64_t>(kRunBlockBytes, run.end - number * kRunBlockBytes);
  if (value.mv_size != size + kBlockSumBytes) note(kDamagedRun);
  if (error_ != 0) return {};
  const std::string_view bytes = lmdb_view(value).substr(0, size);
  if (checks && !MUTANT(kSkipRunChecksum) &&
      Reader(lmdb_view(value).substr(size)).u32() != crc32c(bytes, crc32c(name)))
    note(kDamagedRun);
  return bytes;
}

void RunBlocks::put(uint64_t run, uint64_t number, std::string_view bytes) {
  if (error_ == 0 && !table_) note(mdb_dbi_open(transaction_, kRunsName, MDB_CREATE, &table_.emplace()));
  if (error_ != 0) return;
  const std::string name = block_name(run, number);
  std::string sum;
  Writer(sum).u32(crc32c(bytes, crc32c(name)));
  MDB_val key = lmdb_value(name);
  MDB_val value{bytes.size() + sum.size(), nullptr};
  note(mdb_put(transaction_, *table_, &key, &value, MDB_RESERVE));
  if (error_ != 0) return;
  std::memcpy(value.mv_data, bytes.data(), bytes.size());
  std::memcpy(static_cast<char*>(value.mv_data) + bytes.size(), sum.data(), sum.size());
}

void RunBlocks::erase(std::string_view name) {
  if (error_ != 0) return;
  MDB_val key = lmdb_value(name);
  const int code = table_ ? mdb_del(transaction_, *table_, &key, nullptr) : MDB_NOTFOUND;
  note(code == MDB_NOTFOUND ? kDamagedRun : code);
}

void RunBlocks::erase_before(const SortedRun& run, const SortedRun& rest) {
  const uint64_t kept =
      rest.bytes() == 0 || MUTANT(kFoldErasesUnread) ? blocks_up_to(rest.begin) : rest.begin / kRunBlockBytes;
  for (uint64_t number = run.begin / kRunBlockBytes; number < kept; ++number)
    erase(block_name(run.id, number));
}

void RunBlocks::erase_all() {
  if (error_ == 0 && table_) note(mdb_drop(transaction_, *table_, 1));
  table_.reset();
}

std::optional<std::string> RunBlocks::first_from(uint64_t run) {
  if (error_ != 0 || !table_) return std::nullopt;
  MDB_cursor* opened = nullptr;
  note(mdb_cursor_open(transaction_, *table_, &opened));
  if (error_ != 0) return std::nullopt;
  const LmdbCursor cursor(opened, mdb_cursor_close);
  const std::string name = block_name(run, 0);
  MDB_val key = lmdb_value(name);
  const int code = mdb_cursor_get(cursor.get(), &key, nullptr, MDB_SET_RANGE);
  if (code == MDB_NOTFOUND) return std::nullopt;
  note(code);
  if (error_ == 0 && (key.mv_size != name.size() || lmdb_view(key) < name)) note(kDamagedRun);
  return error_ == 0 ? std::optional(std::string(lmdb_view(key))) : std::nullopt;
}

std::vector<uint64_t> RunBlocks::ids() {
  std::vector<uint64_t> found;
  while (const std::optional<std::string> name = first_from(found.empty() ? 0 : found.back() + 1)) {
    found.push_back(run_in(*name));
    if (found.back() == UINT64_MAX) note(kDamagedRun);
  }
  return found;
}

void RunBlocks::erase_some(uint64_t run) {
  for (uint64_t erased = 0; erased < blocks_up_to(limits::kRunStepBytes); ++erased) {
    const std::optional<std::string> name = first_from(run);
    if (!name || run_in(*name) != run) return note(erased == 0 ? kDamagedRun : 0);
    erase(*name);
  }
}

void RunBlocks::touch(const SortedRun& run) {
  for (uint64_t number = run.begin / kRunBlockBytes; number < blocks_up_to(run.end); ++number) {
    const std::string_view bytes = get(run, number, false);
    if (std::exchange(error_, 0) == 0) touch_pages({bytes.data(), bytes.size() + kBlockSumBytes});
  }
}

uint64_t RunWriter::add(RunBlocks& blocks, std::string_view key, std::optional<std::string_view> head,
                        std::string_view tail) {
  const uint64_t before = run_.end;
  std::string lengths;
  Writer out(lengths);
  out.u16(static_cast<uint16_t>(key.size()));
  out.u32(head ? static_cast<uint32_t>(head->size() + tail.size() + 1) : 0);
  for (const std::string_view part : {std::string_view(lengths), key, head.value_or(""), tail})
    append(blocks, part);
  return run_.end - before;
}

void RunWriter::append(RunBlocks& blocks, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kRunBlockBytes - last_block_.size());
    last_block_ += part;
    run_.end += part.size();
    bytes.remove_prefix(part.size());
    if (last_block_.size() < kRunBlockBytes) return;
    flush(blocks);
    last_block_.clear();
  }
}

void RunWriter::flush(RunBlocks& blocks) {
  if (!last_block_.empty()) blocks.put(run_.id, blocks_up_to(run_.end) - 1, last_block_);
}

RunMerge::RunMerge(RunBlocks& blocks, const std::vector<SortedRun>& runs) : inputs_(runs.size()) {
  for (size_t number = 0; number < runs.size(); ++number) {
    inputs_[number].run = runs[number];
    enter(blocks, number);
  }
  if (blocks.error() != 0) order_.clear();
}

std::string_view RunMerge::read(RunBlocks& blocks, Input& input, uint64_t at, size_t size) {
  if (at + size > input.run.end) blocks.note(kDamagedRun);
  joined_.clear();
  while (size > 0 && blocks.error() == 0) {
    const uint64_t number = at / kRunBlockBytes;
    if (number != input.checked || input.block.empty()) {
      input.block = blocks.get(input.run, number, number != input.checked);
      input.checked = number;
      if (blocks.error() != 0) break;
    }
    const std::string_view part = input.block.substr(at % kRunBlockBytes, size);
    if (part.size() == size && joined_.empty()) return part;
    joined_ += part;
    at += part.size();
    size -= part.size();
  }
  return joined_;
}

void RunMerge::enter(RunBlocks& blocks, size_t number) {
  Input& input = inputs_[number];
  if (input.run.bytes() == 0) return;
  Reader lengths(read(blocks, input, input.run.begin, kRunRowHeadBytes));
  const size_t key_bytes = lengths.u16();
  input.value_code = lengths.u32();
  input.row_bytes = kRunRowHeadBytes + key_bytes + (input.value_code == 0 ? 0 : input.value_code - 1);
  if (input.row_bytes > input.run.bytes()) blocks.note(kDamagedRun);
  input.key = read(blocks, input, input.run.begin + kRunRowHeadBytes, key_bytes);
  const auto comes_later = [this](size_t first, size_t other) {
    const int order = inputs_[first].key.compare(inputs_[other].key);
    return order != 0 ? order > 0 : (first < other) != MUTANT(kOldestRunWins);
  };
  // Fast path: the run that had the last key usually has the next key too.
  const bool is_next = order_.empty() || comes_later(order_.back(), number);
  order_.insert(
      is_next ? order_.end() : std::lower_bound(order_.begin(), order_.end() - 1, number, comes_later),
      number);
}

std::optional<std::string_view> RunMerge::value(RunBlocks& blocks) {
  Input& input = inputs_[order_.back()];
  if (input.value_code == 0) return std::nullopt;
  return read(blocks, input, input.run.begin + kRunRowHeadBytes + input.key.size(), input.value_code - 1);
}

uint64_t RunMerge::advance(RunBlocks& blocks) {
  uint64_t bytes = 0;
  passed_.swap(inputs_[order_.back()].key);
  do {
    const size_t number = order_.back();
    order_.pop_back();
    bytes += inputs_[number].row_bytes;
    inputs_[number].run.begin += inputs_[number].row_bytes;
    enter(blocks, number);
    if (blocks.error() != 0) order_.clear();
  } while (!is_done() && key() == passed_);
  return bytes;
}

void RunMerge::forget_blocks() {
  for (Input& input : inputs_) input.block = {};
}

std::vector<SortedRun> RunMerge::rest() const {
  std::vector<SortedRun> runs;
  runs.reserve(inputs_.size());
  for (const Input& input : inputs_) runs.push_back(input.run);
  return runs;
}

}  // namespace patronus
