// The typed client: calls the routes of io/contract, and prints their answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Returns a successful reply. Explains any other, and throws Stop.
HttpReply successful(HttpReply reply);

template <typename Response, typename Body>
Answer<Response> attempt(Cluster& cluster, const Request<Response, Body>& request) {
  return Answer<Response>(cluster.ask(request));
}

// Like attempt(), but a failure ends the verb.
template <typename Response, typename Body>
Answer<Response> call(Cluster& cluster, const Request<Response, Body>& request) {
  Answer<Response> answer(successful(cluster.ask(request)));
  // The object was deleted before the node could show it.
  if (answer.status == 204 && !std::is_same_v<Response, contract::Nothing>) throw Stop{explain(answer)};
  return answer;
}

// Prints the reply for programs, or the rest for people. Returns kOk.
int tell(const Cluster& cluster, const HttpReply& reply, std::string_view sentence);
int tell_rows(const Cluster& cluster, const HttpReply& reply, const Rows& rows);

// The functions of lists and changes without their types.
enum class OnFailure : uint8_t { kStop, kSilence };
void take_pages(Cluster& cluster, const Question& first, OnFailure on_failure, const contract::Object& table,
                void* list);
int print_pages(Cluster& cluster, const Question& first,
                const std::function<Rows(const picojson::value&)>& row_of, size_t items_max);
// `change` gets the object, and returns what this release knows of it, before and after.
using ChangeJson = std::function<std::pair<std::string, std::string>(std::string_view object)>;
HttpReply update_json(Cluster& cluster, const Question& put, const ChangeJson& change, bool may_create);

// The items of all pages. With kSilence, a list that the caller may not read is empty.
template <typename List, typename Body>
[[nodiscard]] auto items_of(Cluster& cluster, const Request<List, Body>& request,
                            OnFailure on_failure = OnFailure::kStop) {
  List list;
  take_pages(cluster, request, on_failure, contract::table_of<List>(), &list);
  return std::move(list.items);
}

// Prints the items of all pages, as JSON or as a table. `row_of` returns the heading and the cell of each
// column, also for an item with defaults. Returns an exit code.
template <typename List, typename Body>
[[nodiscard]] int print_list(Cluster& cluster, const Request<List, Body>& request, const auto& row_of,
                             size_t items_max = SIZE_MAX) {
  using Item = decltype(List::items)::value_type;
  const auto typed = [&](const picojson::value& item) { return row_of(contract::from_json<Item>(item)); };
  return print_pages(cluster, request, typed, items_max);
}

// Reads the object at the request's path, lets `change` change it, and writes it unless somebody else has
// meanwhile; then it begins again. Fields that only the nodes' release knows are kept, and those that only
// this one knows are sent only if they were changed. With `may_create`, a missing object has its defaults.
template <typename Response, typename Body>
Answer<Response> update(Cluster& cluster, const Request<Response, Body>& put, const auto& change,
                        bool may_create = false) {
  const auto typed = [&](std::string_view text) {
    auto object = contract::from_json<Response>(text);
    std::string before = contract::to_json(object);
    change(object);
    return std::pair(std::move(before), contract::to_json(object));
  };
  return Answer<Response>(update_json(cluster, put, typed, may_create));
}

}  // namespace patronus::ctl
