// Sorted runs in the checkpoint store's LMDB file. A run is a stream of rows in ascending order of their
// keys, cut into blocks of one size, so that the pages of any deleted block fit the next one.
//
//   row    u16 length of the key; u32 length of the value plus one, or 0 if the row was deleted; key; value
//   block  a part of the stream; u32 CRC-32C of the block's name and that part
//   name   the run's id and the block's number, each as 8 bytes, big-endian
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus {

inline MDB_val lmdb_value(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline std::string_view lmdb_view(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}
using LmdbCursor = std::unique_ptr<MDB_cursor, void (*)(MDB_cursor*)>;

// Errors beside those of LMDB and the system.
inline constexpr int kDamagedRun = MDB_KEYEXIST - 1;
inline constexpr int kDamagedDescription = MDB_KEYEXIST - 2;
inline constexpr int kLaterDescription = MDB_KEYEXIST - 3;

struct SortedRun {
  uint64_t id = 0;
  uint64_t begin = 0;  // byte offset in the stream; earlier rows were merged into another run
  uint64_t end = 0;

  uint64_t bytes() const { return end - begin; }
};

// The table of all blocks, within one transaction. The first put() creates it. After an error, calls do
// nothing.
class RunBlocks {
 public:
  explicit RunBlocks(MDB_txn* transaction);

  // The first error, or 0.
  int error() const { return error_; }
  void note(int code) { error_ = error_ != 0 ? error_ : code; }

  // Returns a block's payload, valid until the transaction ends or the block is erased. `checks` verifies its
  // checksum.
  std::string_view get(const SortedRun& run, uint64_t number, bool checks);
  void put(uint64_t run, uint64_t number, std::string_view bytes);
  // Erases the blocks of `run` that `rest`, a later part of it, doesn't need.
  void erase_before(const SortedRun& run, const SortedRun& rest);
  void erase_all();
  // The ids of all runs that have blocks, in ascending order.
  std::vector<uint64_t> ids();
  // Erases the first blocks of this run, as many as one step writes. It must have one.
  void erase_some(uint64_t run);
  // Reads a byte of each page of the run. It ignores errors, since a reader may skip the blocks that have
  // them.
  void touch(const SortedRun& run);

 private:
  // The name of the first block of this run or a later one.
  std::optional<std::string> first_from(uint64_t run);
  void erase(std::string_view name);

  MDB_txn* transaction_;
  std::optional<MDB_dbi> table_;
  int error_ = 0;
};

// Reads a byte of each page that these bytes lie in.
void touch_pages(std::string_view bytes);

// Writes a new run, in any number of transactions.
class RunWriter {
 public:
  explicit RunWriter(uint64_t id) : run_{id, 0, 0} {}

  // The value is `head`, then `tail`. Without `head`, the row was deleted. Returns the bytes that it takes.
  uint64_t add(RunBlocks& blocks, std::string_view key, std::optional<std::string_view> head,
               std::string_view tail = {});
  // Writes the last block as far as it is filled. Call it before the transaction ends.
  void flush(RunBlocks& blocks);
  const SortedRun& run() const { return run_; }

 private:
  void append(RunBlocks& blocks, std::string_view bytes);

  SortedRun run_;
  std::string last_block_;
};

// Reads several runs as one: each key once, with its row from the newest run that has it.
class RunMerge {
 public:
  // `runs`: the oldest first.
  RunMerge(RunBlocks& blocks, const std::vector<SortedRun>& runs);

  // True after the last row, and after an error in advance().
  bool is_done() const { return order_.empty(); }
  std::string_view key() const { return inputs_[order_.back()].key; }
  // Nullopt if the row was deleted. Valid until the next call, unless there is an error.
  std::optional<std::string_view> value(RunBlocks& blocks);
  // Goes to the next key. Returns how many bytes of all runs it has passed.
  uint64_t advance(RunBlocks& blocks);
  // Call it before going on in another transaction.
  void forget_blocks();
  // What advance() has not passed of each run.
  std::vector<SortedRun> rest() const;

 private:
  // A run that begins with its current row. Only the key is read ahead, since values can be large.
  struct Input {
    SortedRun run;
    std::string key;
    uint32_t value_code = 0;  // the value's length plus one, or 0 for a deleted row
    uint64_t row_bytes = 0;
    std::optional<uint64_t> checked;  // the number of the last block that was read
    std::string_view block;           // that block's bytes; empty after forget_blocks()
  };

  std::string_view read(RunBlocks& blocks, Input& input, uint64_t at, size_t size);
  // Reads the key of the input's first row, and gives it its place in `order_`.
  void enter(RunBlocks& blocks, size_t number);

  std::vector<Input> inputs_;
  // The inputs that have rows left, sorted so that the last has the lowest key and the newest run.
  std::vector<size_t> order_;
  std::string joined_;  // bytes that lie in several blocks
  std::string passed_;
};

}  // namespace patronus
