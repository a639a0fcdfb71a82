// patronusctl user recover: gives a user a new password with the cluster secret, for when no administrator
// can log in.
#include "io/programs/patronusctl/client/commands.h"

#include <string>

#include "io/contract/accounts/users.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/recovery_token.h"

namespace patronus::ctl {
namespace {

struct RecoverUserGiven {
  std::string email;
  std::string secret_file;
};

int recover_user(Cluster& cluster, const RecoverUserGiven& given) {
  auth::OpensslCrypto crypto(read_cluster_secret(given.secret_file));
  const auto status = call(cluster, to(contract::kGetStatus).without_token());
  // Each request has a token for exactly its body.
  const auto ask = [&](const contract::LostPassword& body) {
    auto request = to(contract::kRecoverUser).with(body).without_token();
    request.headers = {"Authorization: Recovery " +
                       auth::user_recovery_token(status->cluster_id, *request.body, crypto)};
    const HttpReply reply = cluster.ask(request);
    if (reply.status == 401)
      throw Stop{kNotAllowed, "the nodes rejected this cluster secret; use the secret they are running with"};
    return Answer<contract::User>(successful(reply));
  };
  const auto user = ask({given.email});
  const std::string password = read_new_password("new password for " + given.email);
  tell(cluster, ask({given.email, password, user->mod_revision}),
       "reset the password for " + user->email + " (" + user->role + ")" +
           (user->factors.empty() ? "" : " and removed their second factors") +
           "; revoked all their sessions");
  cluster.printer().for_people("to log in, run patronusctl login --email " + shell_quoted(user->email));
  return kOk;
}

}  // namespace

void add_recover_user_command(const Verb& top) {
  auto& given = top.keep<RecoverUserGiven>();
  top.group("user").add(
      "recover",
      "Reset a user's password and remove their second factors when no administrator can log in. Requires "
      "the cluster secret instead of a login. Prompts for the password unless PATRONUS_PASSWORD is set.",
      {recover_user, given},
      {{"EMAIL", given.email, "the user's email address"},
       {"--cluster-secret-file", given.secret_file,
        "secret file created by patronusctl tls init [PATRONUS_CLUSTER_SECRET, or the local node's "
        "secret]"}});
}

}  // namespace patronus::ctl
