#include "io/services/etcd/reading.h"

#include "core/base/limits.h"
#include "core/state/kv/compare.h"
#include "io/services/etcd/limits.h"
#include "io/services/etcd/numbers.h"

namespace patronus::etcd {
namespace {

// What a key takes in JSON besides its size in protobuf, roughly.
constexpr size_t kJsonFieldsBytes = 80;

}  // namespace

api::Step Reading::run(Consistency consistency, Then then) {
  return read_then(consistency,
                   [self = shared_from_this(), then](Now now) { return self->take_turn(then, now); });
}

void Reading::translate() {
  const EtcdNumbering& numbering = client_.numbering();
  translate_numbers(numbering, request_.batch);
  for (RangeRequest& range : request_.ranges) translate_numbers(numbering, range);
}

// Each turn is a read of its own, so other clients are served in between.
api::Step Reading::take_turn(Then then, Now now) {
  const bool is_first = !view_;
  if (is_first) {
    translate();
    view_.emplace(client_.store(), client_.ns);
    result_.revision = view_->revision();
    deadline_ = now.mono + limits::kEtcdReadPatience;
    listings_.resize(request_.ranges.size());
    if (request_.kind == TxnRequest::Kind::kReads)
      frames_.push_back({&request_.txn, request_.batch.compare, {}});
  }
  const Progress progress = advance();
  if (progress.error) return error_response(*progress.error);
  if (is_first && (!progress.is_done || kept_bytes_ > limits::kEtcdResponseBytesMax)) view_->keep();
  if (progress.is_done) return then(*this);
  if (now.mono < deadline_) return run(Consistency::kStale, then);
  return error_response(error(Code::kResourceExhausted, "the read is taking too long; request fewer keys"));
}

Progress Reading::advance() {
  const Work enough = view_->meter().done() + limits::kTurnWork;
  const bool follows_txn = request_.kind == TxnRequest::Kind::kReads;
  while (follows_txn ? !frames_.empty() : next_range_ < request_.ranges.size()) {
    if (view_->meter().done() >= enough) return {};
    view_->meter().add(limits::kRedisFindWork);
    Progress progress{true};
    if (follows_txn) {
      progress = advance(frames_.back());
    } else if (!request_.is_step(next_range_)) {
      progress = list(next_range_);
    }
    if (progress.error) return progress;
    if (progress.is_done) ++next_range_;
  }
  return {true};
}

Progress Reading::advance(Frame& frame) {
  if (!frame.ops) {
    bool holds = true;
    if (!frame.compare.empty()) {
      Progress progress = compare(frame.compare.front());
      if (!progress.is_done) return progress;
      holds = *std::exchange(holds_, std::nullopt);
      frame.compare = frame.compare.subspan(1);
    }
    if (holds && !frame.compare.empty()) return {true};
    (frame.step ? result_.steps[*frame.step].branched : result_.succeeded) = holds;
    frame.ops = holds ? frame.txn->success : frame.txn->failure;
    return {true};
  }
  if (frame.ops->empty()) {
    frames_.pop_back();
    return {true};
  }
  const Txn::Op& op = frame.ops->front();
  Progress progress = op.range ? list(*op.range) : Progress{true};
  if (progress.is_done) frame.ops = frame.ops->subspan(1);
  if (op.txn) {
    frames_.push_back({op.txn.get(), request_.batch.branches[op.txn->branch].compare, result_.steps.size()});
    result_.steps.emplace_back().kind = StepKind::kBranch;
  }
  return progress;
}

Progress Reading::compare(const Compare& comparison) {
  if (!cursor_) {
    compared_.key = comparison.key;
    compared_.end = comparison.end;
    cursor_.emplace(*view_, compared_);
  }
  Progress progress = cursor_->advance([&](const Item&, const KeyView& key) {
    view_->meter().add(work_of_bytes(comparison.value.size()));
    holds_ = holds_for(comparison, key);
    return *holds_;
  });
  if (progress.error || (!progress.is_done && holds_.value_or(true))) return progress;
  if (!holds_) holds_ = holds_for(comparison, std::nullopt);
  cursor_.reset();
  return {true};
}

Progress Reading::list(size_t range) {
  const RangeRequest& query = request_.ranges[range];
  Listing& listing = listings_[range];
  if (!cursor_) cursor_.emplace(*view_, query);
  const EtcdNumbering& numbering = client_.numbering();
  Progress progress = cursor_->advance([&](const Item& item, const KeyView& key) {
    const size_t bytes = key_size(numbering, kRangeKeys, key, !query.keys_only);
    listing.bytes += bytes;
    bytes_ += bytes;
    kept_bytes_ += kJsonFieldsBytes + bytes;
    if (kept_bytes_ <= limits::kEtcdResponseBytesMax) listing.kept.push_back(item);
    return true;
  });
  if (kept_bytes_ > limits::kEtcdResponseBytesMax) {
    listing.kept = std::vector<Item>();
    // The response of a writing transaction must fit in memory: after the write, it must not fail because the
    // history was compacted.
    if (request_.kind == TxnRequest::Kind::kWrites) return {false, too_much()};
  }
  if (client_.encoding == Encoding::kProtobuf && bytes_ > INT32_MAX - limits::kEtcdResponseBytesMax)
    return {false,
            error(Code::kResourceExhausted,
                  "the response must be smaller than 2 GiB; set a limit to read fewer keys at a time")};
  if (!progress.is_done) return progress;
  listing.count = cursor_->count();
  listing.has_more = cursor_->has_more();
  cursor_.reset();
  return progress;
}

void Reading::put_range(Out& out, size_t range) {
  const RangeRequest& query = request_.ranges[range];
  Listing& listing = listings_[range];
  if (listing.bytes > 0 && listing.kept.empty()) {
    auto again = [self = shared_from_this(), cursor = RangeCursor(*view_, query),
                  with_value = !query.keys_only](const EtcdNumbering& numbering,
                                                 const Gap::Emit& emit) mutable {
      return cursor.advance([&](const Item&, const KeyView& key) {
        return emit(key_size(numbering, kRangeKeys, key, with_value),
                    [&](Out& element) { put_key(element, key, with_value); });
      });
    };
    out.gap({kRangeKeys, listing.bytes, std::move(again)});
  }
  out.messages(kRangeKeys, std::exchange(listing.kept, {}),
               [&](const Item& item) { put_key(out, item.view(), !query.keys_only); });
  put_count(out, listing.has_more, listing.count);
}

}  // namespace patronus::etcd
