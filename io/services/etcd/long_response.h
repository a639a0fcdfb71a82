// A message whose lists of keys or events are too long for one turn of the event loop. Everything else is
// written at once, with gaps for these lists (responses.h). Their sizes are known, since protobuf needs them
// first.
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
  // The whole message, if it has none.
  [[nodiscard]] std::string take_text() { return std::move(text_); }
  // Appends the next piece, of about so many bytes.
  [[nodiscard]] Progress write_some(size_t bytes, std::string& out);

 private:
  [[nodiscard]] Progress fill(Gap& gap, size_t size_max, std::string& out);

  Responder client_;
  std::string text_;
  std::vector<Gap> gaps_;
  size_t written_ = 0;  // of the text
  size_t next_gap_ = 0;
  bool needs_comma_ = false;
};

// Sends it as fast as the client reads. If its keys are lost meanwhile, or if the node drains, it ends early:
// JSON is then not valid, and gRPC gives an error.
[[nodiscard]] api::Step send_in_pieces(const Client& client, LongResponse&& response);
// Puts it together in several turns, and then sends it. So it counts in the server's limit for unread
// responses, instead of keeping deleted keys in memory for a slow reader.
[[nodiscard]] api::Step send_whole(const Responder& client, LongResponse&& response);

}  // namespace patronus::etcd
