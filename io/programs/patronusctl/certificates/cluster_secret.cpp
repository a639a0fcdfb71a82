#include "io/programs/patronusctl/certificates/cluster_secret.h"

#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/node_files.h"

namespace patronus::ctl {

bool has_cluster_secret() {
  const char* set = std::getenv("PATRONUS_CLUSTER_SECRET_FILE");
  const std::string file = set != nullptr ? set : NodePlace().tls(kSecretFile);
  return std::getenv("PATRONUS_CLUSTER_SECRET") != nullptr || ::access(file.c_str(), R_OK) == 0;
}

std::optional<std::string> read_cluster_secret(const std::string& named) {
  std::string text;
  // On a node's machine no option is necessary.
  const char* set = std::getenv("PATRONUS_CLUSTER_SECRET_FILE");
  const std::string of_node = set != nullptr ? set : NodePlace().tls(kSecretFile);
  const bool is_given = !named.empty() || std::getenv("PATRONUS_CLUSTER_SECRET") != nullptr;
  const std::string file = !is_given && (set != nullptr || is_there(of_node)) ? of_node : named;
  if (!file.empty()) {
    ReadFile read = read_small_file(file);
    if (!read.error.empty()) {
      print_error(read.error);
      return std::nullopt;
    }
    text = std::move(read.content);
  } else if (const char* value = std::getenv("PATRONUS_CLUSTER_SECRET")) {
    text = value;
  } else {
    print_error(
        "this needs the cluster secret: --cluster-secret-file FILE, which patronusctl tls init creates");
    return std::nullopt;
  }
  std::optional<std::string> secret = parse_cluster_secret(text);
  if (!secret)
    print_error((file.empty() ? "PATRONUS_CLUSTER_SECRET" : "'" + file + "'") +
                " has no valid cluster secret; patronusctl tls init and setup create one");
  return secret;
}

}  // namespace patronus::ctl
