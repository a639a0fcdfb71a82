#include "io/programs/patronusctl/client/development_node.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {

std::optional<dev::RunningNode> find_development_node(const std::vector<std::string>& endpoints,
                                                      const std::optional<StoredSession>& session) {
  for (dev::RunningNode& node : dev::running_nodes()) {
    if (endpoints == std::vector{node.endpoint} || endpoints == std::vector{node.endpoint + "/"})
      return std::move(node);
    if (!endpoints.empty()) continue;
    // Warn only once, although some commands connect several times.
    static bool has_warned = false;
    const bool has_other_cluster =
        session && !session->endpoints.empty() && session->endpoints.front() != node.endpoint;
    if (has_other_cluster && !std::exchange(has_warned, true)) {
      print_warning("using the development node at " + node.endpoint +
                    "; to use the cluster you are logged in to, add --endpoint " +
                    session->endpoints.front());
    }
    return std::move(node);
  }
  return std::nullopt;
}

bool is_session_of(const dev::RunningNode& node, const StoredSession& session) {
  std::error_code ignored;
  return session.endpoints == std::vector{node.endpoint} &&
         std::filesystem::last_write_time(session_path(), ignored) > node.started;
}

}  // namespace patronus::ctl
