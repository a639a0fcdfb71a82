// The reads of one request, at one revision and in bounded steps: a range, a transaction that only reads, or
// the earlier revisions that a transaction reads before it writes.
//
// Keys are kept in memory while they fit into a response that can be written in one turn. Beyond that, only
// their size is measured, and they are read again when the response is written (long_response.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/state/result.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/range_cursor.h"
#include "io/services/etcd/read_view.h"
#include "io/services/etcd/txn.h"

namespace patronus::etcd {

class Reading : public std::enable_shared_from_this<Reading> {
 public:
  Reading(Client client, TxnRequest request) : client_(std::move(client)), request_(std::move(request)) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;

  // Reads, and continues with `then` unless there is an error.
  using Then = api::Step (*)(Reading& done);
  [[nodiscard]] api::Step run(Consistency consistency, Then then);
  // Translates the request's revisions and leases (numbers.h). Call either this or run(), which includes it.
  void translate();

  [[nodiscard]] const Client& client() const { return client_; }
  [[nodiscard]] TxnRequest& request() { return request_; }
  // For a read-only transaction: its revision, whether it succeeded, and one step for each nested
  // transaction.
  [[nodiscard]] const WriteResult& result() const { return result_; }
  // The keys of one of TxnRequest::ranges, unless they are too many to be kept.
  [[nodiscard]] const std::vector<Item>& kept(size_t range) const { return listings_[range].kept; }
  // Adds the fields of a RangeResponse, besides the header, for one of TxnRequest::ranges that was read.
  void put_range(Out& out, size_t range);

 private:
  struct Listing {
    std::vector<Item> kept;  // all its keys, or none
    size_t bytes = 0;        // the sum of their key_size()
    uint64_t count = 0;
    bool has_more = false;
  };
  // A transaction that is being read.
  struct Frame {
    const Txn* txn = nullptr;
    std::span<const Compare> compare;  // the remaining comparisons
    std::optional<size_t> step;        // index in result_.steps; nullopt for the outermost transaction
    // The remaining operations; nullopt until the comparisons are done.
    std::optional<std::span<const Txn::Op>> ops = {};
  };

  [[nodiscard]] api::Step take_turn(Then then, Now now);
  [[nodiscard]] Progress advance();
  // These do a part of one comparison or range.
  [[nodiscard]] Progress advance(Frame& frame);
  [[nodiscard]] Progress compare(const Compare& comparison);
  [[nodiscard]] Progress list(size_t range);

  Client client_;
  TxnRequest request_;
  std::optional<ReadView> view_;
  Instant deadline_;
  std::vector<Frame> frames_;
  size_t next_range_ = 0;  // for a transaction that writes
  std::optional<RangeCursor> cursor_;
  RangeRequest compared_;
  std::optional<bool> holds_;  // whether the comparison holds for the keys of compared_ so far
  std::vector<Listing> listings_;
  size_t kept_bytes_ = 0;
  size_t bytes_ = 0;  // of all listings
  WriteResult result_;
};

}  // namespace patronus::etcd
