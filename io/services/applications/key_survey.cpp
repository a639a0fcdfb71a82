// Finds an application's largest keys and longest queues. Each step is a read of its own, so that other
// clients are served in between.
#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/state/kv/key_rows.h"
#include "io/base/json/printable_key.h"
#include "io/contract/applications/applications.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/applications/catalogue.h"

namespace patronus::api {
namespace {

constexpr size_t kScannedKeysMax = 2'000'000;  // per request, divided equally among the namespaces
constexpr size_t kScanStepKeys = 10'000;
constexpr size_t kScanItems = 20;

struct Scan {
  Caller caller;
  std::vector<std::string> namespaces = {};  // not fully scanned yet; the last one is being scanned
  std::string next_key = {};
  size_t examined_here = 0;
  size_t examined_max = 0;  // in one namespace
  contract::KeyScan found = {};
};

// Keeps the keys with the highest rank, the highest first.
void rank_key(std::vector<contract::SizedKey>& top, auto rank_of, const std::string& ns,
              const KeyView& stored, contract::SizedKey key) {
  if (top.size() == kScanItems && rank_of(key) <= rank_of(top.back())) return;
  key.ns = ns;
  key.key = printable_key(stored.key);
  key.type = type_name(stored.type);
  const auto position = std::ranges::upper_bound(top, rank_of(key), std::greater(), rank_of);
  top.insert(position, std::move(key));
  if (top.size() > kScanItems) top.pop_back();
}

void examine(const std::string& ns, const KeyView& stored, contract::KeyScan& found) {
  ++found.examined;
  contract::SizedKey key{.bytes = cost_of(stored)};
  if (!stored.is_string()) key.length = CollectionHead::of(stored.head).size;
  rank_key(found.largest, [](const contract::SizedKey& k) { return k.bytes; }, ns, stored, key);
  if (stored.type == ValueType::kList || stored.type == ValueType::kSortedSet ||
      stored.type == ValueType::kStream)
    rank_key(found.queues, [](const contract::SizedKey& k) { return k.length; }, ns, stored, key);
}

void scan_some(const Keys& keys, Scan& scan) {
  const std::string& ns = scan.namespaces.back();
  const Space& space = keys.space(ns);
  auto at = space.items.lower_bound(scan.next_key);
  const size_t until = std::min(scan.examined_here + kScanStepKeys, scan.examined_max);
  for (; at != space.items.end() && scan.examined_here < until; ++at, ++scan.examined_here) {
    keys.meter().add(limits::kLookedKeyWork);
    if (const KeyView stored = at->view(); keys.is_visible(space, stored)) examine(ns, stored, scan.found);
  }
  if (at != space.items.end() && scan.examined_here < scan.examined_max) {
    scan.next_key = at->key();
    return;
  }
  scan.namespaces.pop_back();
  scan.next_key.clear();
  scan.examined_here = 0;
}

Step continue_scan(View& node, const std::shared_ptr<Scan>& scan) {
  if (!scan->namespaces.empty()) scan_some(node.state.kv(), *scan);
  if (!scan->namespaces.empty()) {
    return Read{ClientRead{{}, ReachedQuery{}, Consistency::kStale, {}, {}},
                [&node, scan](const ReadResult&, Now) { return continue_scan(node, scan); }};
  }
  for (auto* list : {&scan->found.largest, &scan->found.queues}) {
    for (contract::SizedKey& sized : *list) {
      if (node.gateway.authorize(scan->caller, Action::kRead, sized.ns) != Permission::kGiven)
        sized.key.clear();
    }
  }
  return respond_with(scan->found);
}

Step scan_application(View& node, Call& call, Now) {
  return read_for(
      call.request, ReachedQuery{}, Consistency::kLinearizable,
      [&node, caller = *call.caller, name = call.request.path_param("name")](const ReadResult&, Now) -> Step {
        if (auto problem = check_visible(node.state, caller, name)) return *problem;
        const auto scan = std::make_shared<Scan>(Scan{caller});
        for (std::string& ns : find_application(node.state, name)->namespaces(name)) {
          const size_t count = node.state.kv().count(ns);
          scan->found.keys += count;
          if (count > 0) scan->namespaces.push_back(std::move(ns));
        }
        scan->examined_max = kScannedKeysMax / std::max<size_t>(scan->namespaces.size(), 1);
        return continue_scan(node, scan);
      });
}

const Operation kKeyScanOperations[] = {
    {.route = contract::kScanApplication,
     .id = "applicationKeys",
     .summary = "List an application's 20 largest keys and 20 longest queues",
     .description = "Scans at most two million keys. Key names are shown only to callers with read access.",
     .need = Need::kViewer,
     .programs = Programs::kAll,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The keys.", {kStaleness}}},
     .errors = {403, 404},
     .handler = scan_application},
};

}  // namespace

std::span<const Operation> key_scan_operations() { return kKeyScanOperations; }

}  // namespace patronus::api
