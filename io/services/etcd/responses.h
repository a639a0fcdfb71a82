// Writes etcd's responses in either encoding. Fields that have their default are left out. In JSON, 64-bit
// numbers are texts, and bytes are in base64.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/state/etcd/numbering.h"
#include "core/state/kv/item.h"
#include "io/base/json/writer.h"
#include "io/services/etcd/errors.h"
#include "io/services/etcd/message.h"

namespace patronus::etcd {

// How far work has come that takes several turns of the event loop.
struct Progress {
  bool is_done = false;
  std::optional<Error> error = {};  // it can't be finished
};

class Out;
// Adds the fields of a message. For a response, those besides the header.
using PutFields = std::function<void(Out& out)>;

// A list that a message leaves out, since it is too long for one turn. LongResponse writes it.
struct Gap {
  // Takes an element, and what that takes of the list in protobuf. Returns false for a pause after it.
  using Emit = std::function<bool(size_t bytes, const PutFields& put)>;

  Field field;
  size_t bytes = 0;  // of all elements
  std::function<Progress(const EtcdNumbering&, const Emit&)> next_elements = nullptr;
  size_t at = 0;  // in the text
};

// Appends the fields of one message.
class Out {
 public:
  // `numbering` and `text` must outlive it.
  Out(Encoding encoding, const EtcdNumbering& numbering, std::string& text);
  void finish() { json_.finish(); }
  [[nodiscard]] const EtcdNumbering& numbering() const { return numbering_; }

  // These write the number that the namespace's clients know.
  void revision(Field field, Index index) { number(field, numbering_.revision_of(index)); }
  // The lease of a client of the native API may be a negative number here.
  void lease(Field field, LeaseId stored) {
    signed_number(field, static_cast<int64_t>(numbering_.shown_id(stored).value));
  }

  void number(Field field, uint64_t value);
  void signed_number(Field field, int64_t value);
  void flag(Field field, bool value);
  void choice(Field field, uint64_t value, std::string_view name);
  void text(Field field, std::string_view value);
  void bytes(Field field, std::string_view value);
  void list_of_texts(Field field, const std::vector<std::string>& all);
  void list_of_bytes(Field field, std::vector<std::string> all);

  // `put` adds its fields.
  void message(Field field, const auto& put) {
    if (is_json_) json_.key(field.name);
    item(field, put);
  }
  // `put` adds the fields for each of `all`.
  void messages(Field field, const auto& all, const auto& put) {
    if (all.empty()) return;
    if (is_json_) json_.begin_array(field.name);
    for (const auto& one : all) item(field, [&] { put(one); });
    if (is_json_) json_.end();
  }
  // The list must have at least one element.
  void gap(Gap&& list);
  [[nodiscard]] std::vector<Gap> take_gaps() { return std::move(gaps_); }

 private:
  void item(Field field, const auto& put) {
    const size_t begin = text_.size();
    const size_t first_gap = gaps_.size();
    if (is_json_) json_.begin_object();
    put();
    end_item(field, begin, first_gap);
  }
  void end_item(Field field, size_t begin, size_t first_gap);

  bool is_json_;
  const EtcdNumbering& numbering_;
  std::string& text_;
  json::Writer json_;
  std::vector<Gap> gaps_;
};

// A response within a transaction says only the revision.
struct Header {
  uint64_t cluster = 0;
  uint64_t member = 0;  // the node that answers
  Index revision = {};
  Term term = {};
};
// etcd's numbers for the cluster and its nodes are hashes of what they are called here.
[[nodiscard]] uint64_t number_of(const NodeId& node);
void put_header(Out& out, const Header& header);

inline constexpr Field kKeyValue{5, "value"};
// Adds the fields of a KeyValue.
void put_key(Out& out, const KeyView& one, bool with_value = true);
// What it takes as an element of this list, in protobuf.
[[nodiscard]] size_t key_size(const EtcdNumbering& numbering, Field list, const KeyView& one,
                              bool with_value);

}  // namespace patronus::etcd
