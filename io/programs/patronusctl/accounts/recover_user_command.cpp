// patronusctl user recover: gives a user a new password with the cluster secret, for when no administrator
// can log in.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "io/base/json/writer.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/recovery_token.h"

namespace patronus::ctl {
namespace {

struct RecoverUserGiven {
  std::string email;
  std::string secret_file;
};

// Each request has a token for exactly its body.
HttpReply ask_with_secret(Cluster& cluster, const std::string& cluster_id, std::string body,
                          auth::Crypto& crypto) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/auth/recover";
  question.with_token = false;
  question.headers = {"Authorization: Recovery " + auth::user_recovery_token(cluster_id, body, crypto)};
  question.body = std::move(body);
  return cluster.ask(question);
}

int explain_recovery(const HttpReply& reply) {
  if (reply.status != 401) return explain(reply);
  print_error("the nodes refuse this cluster secret; use the one that they run with");
  return kNotAllowed;
}

int recover_user(Cluster& cluster, const RecoverUserGiven& given) {
  const std::optional<std::string> secret = read_cluster_secret(given.secret_file);
  if (!secret) return kUsage;
  auth::OpensslCrypto crypto(*secret);
  Question status = get("/api/v1/cluster/status");
  status.with_token = false;
  const HttpReply known = cluster.ask(status);
  if (known.status != 200) return explain(known);
  const std::string cluster_id = text_of(json_of(known), "cluster_id");

  std::string body;
  json::Writer(body).begin_object().field("email", given.email).finish();
  const HttpReply found = ask_with_secret(cluster, cluster_id, std::move(body), crypto);
  if (found.status != 200) return explain_recovery(found);
  const picojson::value user = json_of(found);
  const picojson::value& revision = user.get("mod_revision");
  if (!revision.is<int64_t>()) {
    print_error("the node's answer has no mod_revision; use the patronusctl of the nodes' version");
    return kError;
  }

  std::variant<Typed, std::string> typed = read_new_password("new password of " + given.email);
  if (const auto* fault = std::get_if<std::string>(&typed)) {
    print_error(*fault);
    return kUsage;
  }
  body.clear();
  json::Writer(body)
      .begin_object()
      .field("email", given.email)
      .field("password", std::get<Typed>(typed).password)
      .field("mod_revision", revision.get<int64_t>())
      .finish();
  const HttpReply done = ask_with_secret(cluster, cluster_id, std::move(body), crypto);
  if (done.status != 200) return explain_recovery(done);
  if (cluster.format() == Format::kJson) {
    print_json(done);
  } else {
    print_line("user " + text_of(user, "email") + ", who is " + text_of(user, "role") +
               ", has a new password" + (array_of(user, "factors").empty() ? "" : " and no second factor") +
               "; all their sessions have ended");
    print_line("patronusctl login --email " + shell_quoted(text_of(user, "email")) + " starts a new one");
  }
  return kOk;
}

}  // namespace

void add_recover_user_command(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<RecoverUserGiven>();
  CLI::App* verb = app.get_subcommand("user")->add_subcommand(
      "recover",
      "Sets a new password for a user with the cluster secret, if no administrator can log in, and removes "
      "their second factors. Needs no login. "
      "The new password comes from PATRONUS_PASSWORD or is typed.");
  verb->add_option("EMAIL", given->email, "of the user")->required();
  verb->add_option(
      "--cluster-secret-file", given->secret_file,
      "the file that patronusctl tls init creates [PATRONUS_CLUSTER_SECRET, or that of this machine's node]");
  let_do(verb, connection, run, [given](Cluster& cluster) { return recover_user(cluster, *given); });
}

}  // namespace patronus::ctl
