// A response whose lists of keys or events are too long to write in one turn of the event loop. All other
// fields are written at once, leaving a gap for each list (responses.h). The size of each list must be known
// in advance, because protobuf puts it first.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "core/base/work.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/responses.h"

namespace patronus::etcd {

class LongResponse {
 public:
  LongResponse(const Responder& client, Call call, Index revision, const PutFields& put);

  [[nodiscard]] bool has_gaps() const { return !gaps_.empty(); }
  // The whole message. Only valid if there are no gaps.
  [[nodiscard]] std::string take_text() { return std::move(text_); }
  // Appends the next chunk of about `bytes` bytes to `out`.
  [[nodiscard]] Progress write_some(size_t bytes, std::string& out);

 private:
  [[nodiscard]] Progress fill(Gap& gap, size_t size_max, std::string& out);

  Responder client_;
  std::string text_;
  std::vector<Gap> gaps_;
  size_t written_ = 0;  // bytes of text_
  size_t next_gap_ = 0;
  bool needs_comma_ = false;
};

// Streams the response as fast as the client reads. It ends early if its revision is compacted or the node
// drains: the JSON is then incomplete, and gRPC reports an error.
[[nodiscard]] api::Step send_in_pieces(const Client& client, LongResponse&& response);
// Builds the whole response over several turns, and then sends it. It then counts towards the server's limit
// for unread responses, and a slow reader can't keep deleted keys in memory.
[[nodiscard]] api::Step send_whole(const Responder& client, LongResponse&& response);

}  // namespace patronus::etcd
