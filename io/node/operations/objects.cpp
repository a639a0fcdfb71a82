#include "io/node/operations/objects.h"

namespace patronus::api {

PageWanted page_in(const http::Request& request) {
  const Checked<PageWanted> page = page_wanted(request);
  return page.ok() ? *page : PageWanted{};
}

Problem no_such(std::string_view what) {
  return Problem::not_found("not_found", "no such " + std::string(what));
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
