#include "io/node/operations/tables.h"

#include <cmath>

#include "core/base/protocol.h"

namespace patronus::api {

std::optional<uint64_t> scaled(std::optional<double> value, double factor, double most) {
  if (!value || !(*value >= 0) || *value * factor > most) return std::nullopt;
  return static_cast<uint64_t>(std::llround(*value * factor));
}

PageWanted page_in(const http::Request& request) {
  const Checked<PageWanted> page = page_wanted(request);
  return page.ok() ? *page : PageWanted{};
}

Problem no_such(std::string_view what) {
  return Problem::not_found("not_found", "no such " + std::string(what));
}

Problem limit_problem(TableLimit limit) {
  const auto beyond = [](size_t most, const char* what) {
    return Problem::insufficient_storage("limit_reached",
                                         "a cluster can have at most " + std::to_string(most) + " " + what);
  };
  constexpr TableLimits kMost;
  switch (limit) {
    case TableLimit::kSites:
      return beyond(kMost.sites, "sites");
    case TableLimit::kEndpoints:
      return beyond(kMost.endpoints, "uplinks across all sites");
    case TableLimit::kPolicies:
      return beyond(kMost.policies, "policies");
    case TableLimit::kPairs:
      return beyond(kMost.pairs, "pairs (one per policy and source site)");
    case TableLimit::kPaths:
      return beyond(
          kMost.paths,
          "paths (one per combination of source and destination uplink for sites that share a policy)");
    case TableLimit::kUnnamed:
      break;
  }
  return Problem::insufficient_storage(
      "limit_reached", "a concurrent write filled the table; retry to see which limit was reached");
}

Problem table_problem(const std::string& what, const WriteResult& result) {
  switch (result.outcome) {
    case Outcome::kNotFound:
      return no_such(what);
    case Outcome::kPreconditionFailed:
      return Problem::precondition_failed("precondition_failed",
                                          "the " + what + " was changed by someone else (revision " +
                                              std::to_string(result.record.mod_revision.value) +
                                              "); reload it and try again")
          .with_etag(etag(result.record.mod_revision));
    case Outcome::kNameTaken:
      return Problem::conflict("name_taken", "another " + what + " already has this name");
    case Outcome::kInUse:
      return Problem::conflict("site_in_use",
                               "this site is used by a policy; delete or change the policy first");
    case Outcome::kNoSuchSite:
      return Problem::invalid("no_such_site",
                              "source_site and destination_site must be IDs of existing sites");
    case Outcome::kLimitReached:
      return limit_problem(static_cast<TableLimit>(result.number));
    default:
      return write_problem(result);
  }
}

http::Response object_response(int status, std::string body, Index mod_revision) {
  http::Response response = json_response(status, std::move(body));
  response.headers.push_back({"ETag", etag(mod_revision)});
  return response;
}

Operation like(Operation row, const AnyRoute& route, std::string_view id, std::string_view summary,
               Handler handler) {
  row.route = route;
  row.path = route.path;
  row.names_namespace = has_namespace(row.path);
  row.id = id;
  row.summary = summary;
  if (route.body != nullptr) row.body.schema = object(*route.body);
  row.handler = std::move(handler);
  return row;
}

}  // namespace patronus::api
