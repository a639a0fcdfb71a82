#include "io/services/etcd/range_cursor.h"

#include <algorithm>
#include <string_view>

#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

uint64_t rank_of(RangeRequest::Target target, const KeyView& key) {
  if (target == RangeRequest::Target::kVersion) return key.version;
  if (target == RangeRequest::Target::kCreate) return key.create_revision.value;
  if (target == RangeRequest::Target::kMod) return key.mod_revision.value;
  uint64_t rank = 0;
  for (size_t at = 0; at < sizeof(rank); ++at)
    rank = rank << 8U | (at < key.value.size() ? static_cast<unsigned char>(key.value[at]) : 0U);
  return rank;
}

}  // namespace

Progress RangeCursor::advance(const ItemVisitor& visit) {
  if (request_->target != RangeRequest::Target::kKey && !request_->count_only) return advance_sorted(visit);
  return scan([&](const Item& item, const KeyView& key) {
    has_more_ = is_full();
    if (has_more_) return true;
    ++listed_;
    return visit(item, key);
  });
}

Progress RangeCursor::scan(const ItemVisitor& take) {
  const KeyRange part = rest_ ? KeyRange{rest_->first, rest_->second} : request_->range();
  const Result<KeysAt, Error> found = view_->keys(*request_, part);
  if (!found.ok()) return {false, found.error()};
  const KeysAt& keys = *found;
  const bool descends =
      request_->order == RangeRequest::Order::kDescend && request_->target == RangeRequest::Target::kKey;
  const Work enough = view_->meter().done() + limits::kEtcdRangeWork;
  const uint64_t counted_before = count_;
  std::optional<std::pair<std::string, std::string>> rest;
  bool pauses = false;
  const auto visit = [&](const Item& item, const KeyView& key, bool exists) {
    const bool only_counts = request_->count_only || has_more_;
    if (const std::optional<size_t> all = only_counts ? view_->count(*request_, keys) : std::nullopt) {
      count_ = counted_before + *all;
      return false;
    }
    if (pauses) {
      rest.emplace(descends ? part.first : key.key,
                   descends ? std::string(key.key) + '\0' : std::string(part.end));
      return false;
    }
    if (exists && !view_->hides(*request_, key)) {
      ++count_;
      pauses = !only_counts && request_->selects(key) && !take(item, key);
    }
    pauses = pauses || view_->meter().done() >= enough;
    return true;
  };
  keys.scan(descends ? KeysAt::Order::kDescending : KeysAt::Order::kAscending, visit);
  rest_ = std::move(rest);
  return {!rest_};
}

bool RangeCursor::is_before(const Ranked& a, const Ranked& b) const {
  const bool descends = request_->order == RangeRequest::Order::kDescend;
  view_->meter().add(1);
  if (a.rank != b.rank) return (a.rank < b.rank) != descends;
  if (request_->target == RangeRequest::Target::kValue) {
    const std::string_view left = a.item.view().value;
    const std::string_view right = b.item.view().value;
    view_->meter().add(limits::kLookedKeyWork + work_of_bytes(std::min(left.size(), right.size())));
    if (const int order = left.compare(right); order != 0) return (order < 0) != descends;
  }
  return a.position < b.position;
}

void RangeCursor::offer(const Item& item, const KeyView& key) {
  const auto before = [this](const Ranked& a, const Ranked& b) { return is_before(a, b); };
  Ranked candidate{rank_of(request_->target, key), count_, item};
  if (last_ && !is_before(*last_, candidate)) return;
  ++pass_.candidates;
  std::vector<Ranked>& best = pass_.best;
  if (best.size() == limits::kEtcdSortedAtOnce ||
      (request_->limit != 0 && listed_ + best.size() == request_->limit)) {
    if (!is_before(candidate, best.front())) return;
    std::ranges::pop_heap(best, before);
    best.pop_back();
  }
  best.push_back(std::move(candidate));
  std::ranges::push_heap(best, before);
}

Progress RangeCursor::advance_sorted(const ItemVisitor& visit) {
  const Work enough = view_->meter().done() + limits::kEtcdRangeWork;
  std::vector<Ranked>& best = pass_.best;
  if (!pass_.unsorted) {
    Progress progress = scan([this](const Item& item, const KeyView& key) {
      offer(item, key);
      return true;
    });
    if (!progress.is_done) return progress;
    pass_.unsorted = best.size();
  }
  for (size_t& left = *pass_.unsorted; left > 1; --left) {
    if (view_->meter().done() >= enough) return {};
    std::pop_heap(best.begin(), best.begin() + static_cast<std::ptrdiff_t>(left),
                  [this](const Ranked& a, const Ranked& b) { return is_before(a, b); });
  }
  for (bool goes_on = true; pass_.visited < best.size(); ++pass_.visited, ++listed_) {
    if (!goes_on) return {};
    view_->meter().add(limits::kLookedKeyWork);
    goes_on = visit(best[pass_.visited].item, best[pass_.visited].item.view());
  }
  if (pass_.candidates == best.size() || is_full()) {
    has_more_ = pass_.candidates > best.size();
    return {true};
  }
  last_ = std::move(best.back());
  pass_ = {};
  count_ = 0;
  return {};
}

}  // namespace patronus::etcd
