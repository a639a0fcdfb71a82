#include "io/services/applications/login_pages.h"

#include <chrono>
#include <utility>

#include "io/base/percent.h"
#include "io/contract/limits.h"
#include "io/node/operations/access.h"
#include "io/protocols/auth/cookies.h"

namespace patronus::api {

std::string application_host(const View& node, const http::Request& request) {
  return application_host(node.settings.values(), node.state.registry(), request);
}

Problem no_application() {
  return Problem::not_found("no_application",
                            "this path is for application load balancers, which send the host in "
                            "X-Forwarded-Host; see patronusctl app list and the app_hosts setting");
}

std::string as_query_value(std::string_view text) { return percent_encoded(text, "/?=:,@"); }

bool is_short_return_path(std::string_view path) {
  return as_query_value(path).size() <= limits::kReturnPathBytesMax;
}

std::string host_cookie(std::string_view name, std::string value, Duration lifetime) {
  return auth::set_cookie({std::string(name), std::move(value), "/",
                           std::chrono::duration_cast<std::chrono::seconds>(lifetime), true, true});
}

bool opens_page(const http::Request& request) {
  const std::string* accept = request.header("accept");
  return accept != nullptr && accept->contains("text/html");
}

std::string as_html(std::string_view text) {
  std::string html;
  for (const char c : text) html += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string(1, c);
  return html;
}

http::Response login_page(int status, std::string_view title, const std::string& body) {
  http::Response response;
  response.status = status;
  response.headers.push_back({"Content-Type", "text/html; charset=utf-8"});
  // The page's address may have a login code.
  response.headers.push_back({"Referrer-Policy", "no-referrer"});
  response.body =
      "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">"
      "<meta name=\"viewport\" content=\"width=device-width\"><title>" +
      std::string(title) + "</title>" + body;
  return response;
}

}  // namespace patronus::api
