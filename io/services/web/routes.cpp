// The dashboard: its document and the files that it loads (io/services/web).
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/services/web/service.h"

namespace patronus::api {
namespace {

Step get_document(WebService& node, Call& call, Now) { return node.pages.document(call.request); }

Step get_asset(WebService& node, Call& call, Now) {
  if (std::optional<http::Response> asset = node.pages.asset(call.request)) return std::move(*asset);
  return Problem::not_found("no_such_path", "dashboard file not found");
}

const Operation kPageOperations[] = {
    {.path = "/",
     .id = "dashboard",
     .summary = "Open the dashboard in a browser",
     .need = Need::kNobody,
     .since = protocol::kOldest,
     .ignores_query = true,
     .results =
         {{200, "An HTML page that loads the dashboard's assets from this node.", {}, kText, "text/html"}},
     .handler = get_document},
    {.path = "/assets/{version}/{file}",
     .id = "dashboardFile",
     .summary = "Get a dashboard script or stylesheet",
     .need = Need::kNobody,
     .since = protocol::kOldest,
     .ignores_query = true,
     .results = {{200, "The file. The content at this path never changes.", {}, kText, "text/javascript"},
                 {307, "This node has a different version of the file."}},
     .errors = {404},
     .handler = get_asset},
};

}  // namespace

std::span<const Operation> page_operations() { return kPageOperations; }

}  // namespace patronus::api
