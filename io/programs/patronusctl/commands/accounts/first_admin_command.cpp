// patronusctl init-admin: creates the first administrator of a new cluster.
#include "io/programs/patronusctl/client/commands.h"

#include <chrono>
#include <optional>
#include <thread>

#include "core/base/bytes.h"
#include "core/raft/entry.h"
#include "io/contract/accounts/users.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/setup_token.h"
#include "io/storage/archive/target.h"

namespace patronus::ctl {
namespace {

constexpr auto kStartPatience = std::chrono::seconds(20);

struct FirstAdmin {
  std::string email;
  std::string name;
  std::string token;
  std::string secret_file;
};

// Waits for a leader, since a node that has just started may still bootstrap its cluster.
Answer<contract::ClusterStatus> founded(Cluster& cluster) {
  const auto limit = std::chrono::steady_clock::now() + kStartPatience;
  while (true) {
    auto reply = status_of(cluster);
    if (!reply->leader.empty() || std::chrono::steady_clock::now() > limit) return reply;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

// The setup token is computed from the cluster secret and the cluster's id. So on a node's machine nobody has
// to look for it in a log.
std::string token_of(Cluster& cluster, const FirstAdmin& admin) {
  if (!admin.token.empty()) return admin.token;
  if (admin.secret_file.empty() && !has_cluster_secret())
    throw Stop{kUsage,
               "cannot read the cluster secret on this machine; run this command as root on a node, or pass "
               "--cluster-secret-file, or --setup-token with the token from a node's log"};
  const std::string secret = read_cluster_secret(admin.secret_file);
  const auto reply = founded(cluster);
  if (reply.status != 200)
    throw Stop{kError, reply.error.empty() ? "could not determine the cluster status" : reply.error};
  const std::optional<ClusterId> id = backup::parse_cluster_id(reply->cluster_id);
  if (!id)
    throw Stop{kNoQuorum,
               "the cluster has not formed yet; to see what the node is waiting for, run systemctl status "
               "patronusd"};
  auth::OpensslCrypto crypto(secret);
  std::string bytes;
  Writer out(bytes);
  encode(out, *id);
  return auth::setup_token(bytes, crypto);
}

int make_first_admin(Cluster& cluster, const FirstAdmin& admin) {
  auto request = to(contract::kInitAdmin).without_token();
  request.headers = {"Authorization: Setup " + token_of(cluster, admin)};
  const std::string password = read_new_password("new password for " + admin.email);
  call(cluster, request.with({admin.email, admin.name.empty() ? admin.email : admin.name, password}));
  return log_in(cluster, admin.email, password);
}

}  // namespace

void add_first_admin_command(const Verb& top) {
  auto& given = top.keep<FirstAdmin>();
  top.add("init-admin",
          "Create the first administrator of a new cluster and log in. On a node, only the email address is "
          "required. Prompts for the password unless PATRONUS_PASSWORD is set.",
          {make_first_admin, given},
          {Option("--email", given.email, "the administrator's email address").required(),
           {"--name", given.name, "the administrator's name [the email address]"},
           {"--setup-token", given.token,
            "the setup token from a node's log; required if this machine doesn't have the cluster secret"},
           {"--cluster-secret-file", given.secret_file,
            "file containing the cluster secret [PATRONUS_CLUSTER_SECRET, or the local node's secret]"}});
}

}  // namespace patronus::ctl
