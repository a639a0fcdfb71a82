#include "io/programs/patronusctl/certificates/cluster_secret.h"

#include <openssl/rand.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <utility>

#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/protocols/auth/limits.h"

namespace patronus::ctl {

bool has_cluster_secret() {
  const char* set = std::getenv("PATRONUS_CLUSTER_SECRET_FILE");
  const std::string file = set != nullptr ? set : NodePlace().tls(kSecretFile);
  return std::getenv("PATRONUS_CLUSTER_SECRET") != nullptr || ::access(file.c_str(), R_OK) == 0;
}

std::string read_cluster_secret(const std::string& file) { return read_cluster_secrets(file).back(); }

std::vector<std::string> read_cluster_secrets(const std::string& named) {
  std::string text;
  // On a node's machine no option is necessary.
  const char* set = std::getenv("PATRONUS_CLUSTER_SECRET_FILE");
  const std::string of_node = set != nullptr ? set : NodePlace().tls(kSecretFile);
  const bool is_given = !named.empty() || std::getenv("PATRONUS_CLUSTER_SECRET") != nullptr;
  const std::string file = !is_given && (set != nullptr || is_there(of_node)) ? of_node : named;
  if (!file.empty()) {
    text = or_stop(read_text(file), "", kUsage);
  } else if (const char* value = std::getenv("PATRONUS_CLUSTER_SECRET")) {
    text = value;
  } else {
    throw Stop{
        kUsage,
        "the cluster secret is required; pass --cluster-secret-file FILE (created by patronusctl tls init)"};
  }
  std::vector<std::string> secrets = parse_cluster_secrets(text, SIZE_MAX);
  if (secrets.empty())
    throw Stop{kUsage, (file.empty() ? "PATRONUS_CLUSTER_SECRET" : "'" + file + "'") +
                           " does not contain a valid cluster secret; create one with patronusctl setup or "
                           "patronusctl tls init --dir DIR"};
  return secrets;
}

std::string new_cluster_secret() {
  std::array<unsigned char, limits::kClusterSecretBytesMin> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    throw Stop{kError, "failed to generate random bytes for the cluster secret"};
  return format_cluster_secret(std::string(bytes.begin(), bytes.end()));
}

}  // namespace patronus::ctl
