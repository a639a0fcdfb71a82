// What the operations on lists of objects share, such as groups, events and the audit log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/requests/request.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operation.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"

namespace patronus::api {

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
  // The page takes no more items.
  void end() { limit_ = page_.items.size(); }
  http::Response response() const { return respond_with(page_); }

 private:
  contract::Page<Item> page_;
  size_t limit_;
  std::string last_;
};

// The page that the request of a Respond function wants. Its handler has checked that.
[[nodiscard]] PageWanted page_in(const http::Request& request);
// The handler that answers with read_state(), once it has checked the parameters of a page, if there are any.
template <typename Service>
[[nodiscard]] Handler reading(Consistency standard,
                              Step (*respond)(Service&, const http::Request&, const ReadResult&, Now)) {
  Handler handler;
  handler.service = &typeid(Service);
  handler.run = [=](View& node, Call& call, Now) -> Step {
    TRY(page_wanted(call.request));
    return read_state(static_cast<Service&>(node), call, standard, respond);
  };
  return handler;
}

// The same operation for another table: with the role, parameters, results and errors of `row`. That must
// be a named constant, since a copy only refers to its lists.
[[nodiscard]] Operation like(Operation row, const AnyRoute& route, std::string_view id,
                             std::string_view summary, Handler handler);

[[nodiscard]] inline bool matches(const std::string* wanted, std::string_view is) {
  return wanted == nullptr || *wanted == is;
}

[[nodiscard]] Problem no_such(std::string_view what);

// An object with its ETag.
[[nodiscard]] http::Response object_response(int status, std::string body, Index mod_revision);

}  // namespace patronus::api
