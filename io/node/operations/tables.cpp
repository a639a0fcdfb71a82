#include "io/node/operations/tables.h"

#include <cmath>

#include "core/base/limits.h"

namespace patronus::api {

std::optional<uint64_t> scaled(std::optional<double> value, double factor, double most) {
  if (!value || !(*value >= 0) || *value * factor > most) return std::nullopt;
  return static_cast<uint64_t>(std::llround(*value * factor));
}

PageWanted page_in(const http::Request& request) {
  Problem checked_before;
  return page_wanted(request, checked_before).value_or(PageWanted{});
}

Problem no_such(std::string_view what) {
  return Problem::not_found("not_found", "there is no such " + std::string(what));
}

Problem table_problem(const std::string& what, const WriteResult& result) {
  switch (result.outcome) {
    case Outcome::kNotFound:
      return no_such(what);
    case Outcome::kPreconditionFailed:
      return Problem::precondition_failed(
                 "precondition_failed",
                 "the " + what + "'s mod_revision is " + std::to_string(result.record.mod_revision.value))
          .with_etag(etag(result.record.mod_revision));
    case Outcome::kNameTaken:
      return Problem::conflict("name_taken", "another " + what + " has this name");
    case Outcome::kInUse:
      return Problem::conflict("site_in_use", "a policy names this site; delete or change that policy first");
    case Outcome::kNoSuchSite:
      return Problem::invalid("no_such_site",
                              "source_site and destination_site must be ids of sites that there are");
    case Outcome::kLimitReached:
      return Problem::insufficient_storage(
          "limit_reached", "there are at most " + std::to_string(limits::kSitesMax) + " sites with " +
                               std::to_string(limits::kEndpointsMax) + " endpoints, " +
                               std::to_string(limits::kPoliciesMax) + " policies and " +
                               std::to_string(limits::kPathsMax) + " paths between endpoints of their sites");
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
