// A HyperLogLog in the encoding of Redis, so that either server can continue with the other's values.
//
// The header has "HYLL", the encoding, three unused bytes, and a cached count whose highest bit says that it
// is outdated. 16,384 registers follow. The dense encoding has six bits for each, the lowest first. The
// sparse one has runs of equal registers:
//
//   00llllll            l + 1 zeros
//   01llllll llllllll   l + 1 zeros
//   1vvvvvll            l + 1 registers with the value v + 1
//
// Clients can write any bytes, so the runs may cover too few or too many registers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::redis {

class HyperLogLog {
 public:
  static constexpr size_t kRegisters = 16'384;
  using Registers = std::array<uint8_t, kRegisters>;
  // An element raises one register to this value, which is at least 1.
  struct Observation {
    size_t index = 0;
    uint8_t value = 0;
  };
  struct Run {
    uint8_t value = 0;
    size_t length = 0;
    size_t bytes = 0;  // of its encoding
  };
  enum class Change { kNone, kRaised, kCorrupt };

  // Creates an empty HyperLogLog in the sparse encoding.
  HyperLogLog();
  // nullopt if the header or the size is wrong.
  [[nodiscard]] static std::optional<HyperLogLog> of(std::string_view bytes);
  [[nodiscard]] static Observation observe(std::string_view element);
  // The number of different elements. It is the same on all processors.
  [[nodiscard]] static int64_t estimate(const Registers& registers);

  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  [[nodiscard]] bool is_dense() const;
  // The count that is cached in the header. Only values written by Redis have a valid one.
  [[nodiscard]] std::optional<int64_t> cached_count() const;
  // Sets each of `registers` to the maximum of itself and this object's register. Returns false if the
  // encoding is corrupt.
  [[nodiscard]] bool merge_into(Registers& registers) const;
  // The runs of the sparse encoding, as PFDEBUG DECODE shows them.
  [[nodiscard]] std::string runs_as_text() const;

  // Raises a register to the observed value, and switches to the dense encoding if necessary. In the sparse
  // encoding, it takes linear time.
  [[nodiscard]] Change raise(Observation seen);
  // Returns false if the encoding is corrupt.
  [[nodiscard]] bool make_dense();
  // Replaces all registers. It is dense afterwards.
  void assign(const Registers& registers);
  void outdate_cached_count();

 private:
  [[nodiscard]] Run run_at(size_t at) const;
  [[nodiscard]] uint8_t dense_register(size_t index) const;
  void set_dense_register(size_t index, uint8_t value);
  // nullopt if the change needs the dense encoding.
  [[nodiscard]] std::optional<Change> raise_sparse(Observation seen);
  void join_runs(size_t at);

  std::string bytes_;
};

}  // namespace patronus::redis
