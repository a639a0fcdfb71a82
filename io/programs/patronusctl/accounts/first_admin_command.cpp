// patronusctl init-admin: creates the first administrator of a new cluster.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>

#include "core/base/bytes.h"
#include "core/raft/entry.h"
#include "io/base/json/writer.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/setup_token.h"
#include "io/storage/archive/target.h"

namespace patronus::ctl {
namespace {

constexpr auto kStartPatience = std::chrono::seconds(20);

struct FirstAdmin {
  std::string email;
  std::string name;
  std::string token;
  std::string secret_file = "/etc/patronus/tls/cluster-secret";
};

struct Fault {
  std::string text;
  int code = kError;
};

// Waits for a leader, since a node that has just started may still bootstrap its cluster.
HttpReply founded(Cluster& cluster) {
  const auto limit = std::chrono::steady_clock::now() + kStartPatience;
  while (true) {
    HttpReply reply = cluster.ask_status();
    const bool has_leader = reply.status == 200 && json_of(reply).get("leader").is<std::string>();
    if (has_leader || std::chrono::steady_clock::now() > limit) return reply;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

// The setup token is computed from the cluster secret and the cluster's id. So on a node's machine nobody has
// to look for it in a log.
std::variant<std::string, Fault> token_of(Cluster& cluster, const FirstAdmin& admin) {
  if (!admin.token.empty()) return admin.token;
  ReadFile file = read_small_file(admin.secret_file);
  if (!file.error.empty()) {
    return Fault{
        file.error +
            "; name the cluster's secret with --cluster-secret-file, or the setup token of a node's log "
            "with --setup-token",
        kUsage};
  }
  const std::optional<std::string> secret = parse_cluster_secret(file.content);
  if (!secret) return Fault{"'" + admin.secret_file + "' holds no cluster secret", kUsage};
  const HttpReply reply = founded(cluster);
  if (reply.status != 200)
    return Fault{reply.error.empty() ? "the cluster's status is not known" : reply.error, kError};
  const std::optional<ClusterId> id = backup::parse_cluster_id(text_of(json_of(reply), "cluster_id"));
  if (!id)
    return Fault{"there is no cluster yet; systemctl status patronusd says what the node waits for",
                 kNoQuorum};
  auth::OpensslCrypto crypto(*secret);
  std::string bytes;
  Writer out(bytes);
  encode(out, *id);
  return auth::setup_token(bytes, crypto);
}

int make_first_admin(Cluster& cluster, const FirstAdmin& admin) {
  const auto token = token_of(cluster, admin);
  if (const auto* fault = std::get_if<Fault>(&token)) return fail(fault->text, fault->code);
  const auto typed = read_new_password("new password of " + admin.email);
  if (const auto* why = std::get_if<std::string>(&typed)) return fail(*why, kUsage);
  const std::string& password = std::get<Typed>(typed).password;
  Question question;
  question.method = "POST";
  question.path = "/api/v1/auth/init-admin";
  question.with_token = false;
  question.headers = {"Authorization: Setup " + std::get<std::string>(token)};
  question.body.emplace();
  json::Writer(*question.body)
      .begin_object()
      .field("email", admin.email)
      .field("name", admin.name.empty() ? admin.email : admin.name)
      .field("password", password)
      .finish();
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 201) return explain(reply);
  return log_in(cluster, admin.email, password);
}

}  // namespace

void add_first_admin_command(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<FirstAdmin>();
  CLI::App* verb = app.add_subcommand("init-admin",
                                      "Makes the first administrator of a new cluster and logs in. On a "
                                      "node's machine it needs nothing but the email "
                                      "address; the password comes from PATRONUS_PASSWORD or is typed.");
  verb->add_option("--email", given->email, "of the administrator")->required();
  verb->add_option("--name", given->name, "[the email address]");
  verb->add_option("--setup-token", given->token,
                   "from a node's log, where the cluster secret is not at hand");
  verb->add_option("--cluster-secret-file", given->secret_file)->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) { return make_first_admin(cluster, *given); });
}

}  // namespace patronus::ctl
