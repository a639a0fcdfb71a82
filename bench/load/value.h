#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::bench {

// Appends the bytes as base64.
void append_base64(std::string_view bytes, std::string& out);
std::optional<std::string> decode_base64(std::string_view text);

// The stored values. Each begins with the run and the number of its write, so that a read can be traced to
// that write, followed by padding up to the requested size.
class Values {
 public:
  Values(std::uint32_t run, std::size_t size);

  std::size_t size() const { return kStampSize + filler_.size(); }
  void append(std::uint64_t write, std::string& out) const;
  void append_as_base64(std::uint64_t write, std::string& out) const;

  // The number of the write that stored this value; nullopt if it wasn't one of this run.
  std::optional<std::uint64_t> write_of(std::string_view value) const;

 private:
  // A multiple of 3, so that the base64 text of the padding can be prepared.
  static constexpr std::size_t kStampSize = 24;

  void stamp(std::uint64_t write, char* out) const;

  std::uint32_t run_;
  std::string filler_;
  std::string filler_base64_;
};

// Appends "k" and eight digits.
void append_key(std::size_t key, std::string& out);

}  // namespace patronus::bench
