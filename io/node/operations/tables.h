// What the operations on the dashboard's tables share: sites, policies, paths and the audit log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/requests/request.h"
#include "core/state/tables/table_ops.h"
#include "core/state/tables/tables.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"

namespace patronus::api {

inline constexpr size_t kTableBodyBytesMax = 16 * limits::kKiB;
inline constexpr double kMicros = 1'000'000;

// Converts a decimal number from a body to the log's integer unit; nullopt if it is out of range.
[[nodiscard]] std::optional<uint64_t> scaled(std::optional<double> value, double factor, double most);

// Checks the rules of the state. The error uses the field's name in the body.
template <typename Fields>
void judge(json::Fields& in, const Fields& fields) {
  if (!in.errors().empty()) return;
  if (std::optional<FieldFault> fault = fault_of(fields)) in.error(fault->field, fault->reason);
}

// Fills one page of a list, in the order of a map.
template <typename Item>
class Pager {
 public:
  Pager(const PageWanted& wanted, const ReadResult& read) : limit_(wanted.limit) {
    page_.revision = read.revision;
  }
  // Returns false if the page is full; then there is at least this one more item.
  [[nodiscard]] bool add(std::string id, Item&& item) {
    if (page_.items.size() == limit_) {
      page_.cursor = last_;
      return false;
    }
    page_.items.push_back(std::move(item));
    last_ = std::move(id);
    return true;
  }
  http::Response response() const { return respond_with(page_); }

 private:
  contract::Page<Item> page_;
  size_t limit_;
  std::string last_;
};

// The page that the request of a Respond function wants. Its handler has checked that with check_page().
[[nodiscard]] PageWanted page_in(const http::Request& request);
// Reads a page from this node's tables, which may be stale.
template <typename Service>
[[nodiscard]] Step read_page(Service& node, Call& call, Respond<Service> respond) {
  Problem problem;
  if (!page_wanted(call.request, problem)) return problem;
  return read_state(node, call, Consistency::kStale, respond);
}

[[nodiscard]] inline bool matches(const std::string* wanted, std::string_view is) {
  return wanted == nullptr || *wanted == is;
}

[[nodiscard]] Problem no_such(std::string_view what);

// The error response for a failed write to a "site" or "policy".
[[nodiscard]] Problem table_problem(const std::string& what, const WriteResult& result);
// An object with its ETag.
[[nodiscard]] http::Response object_response(int status, std::string body, Index mod_revision);
// The answer to a write that created or changed an object. `object` shows it as it is now. If it was deleted
// meanwhile, only its id and revision are shown: a repeated write with the same Idempotency-Key still gets
// its result. `place`: the path of the table's objects, with a slash at its end.
[[nodiscard]] http::Response put_response(const WriteResult& result, std::string_view place,
                                          std::optional<http::Response>&& object);

}  // namespace patronus::api
