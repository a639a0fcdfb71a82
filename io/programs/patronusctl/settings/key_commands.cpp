// patronusctl key: the keys that sign access tokens.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

int rotate_key(Cluster& cluster) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/keys/rotate";
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "rotated",
             "access tokens are signed with a new key from now on; those signed before stay valid until they "
             "expire");
  return kOk;
}

}  // namespace

void add_key_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  CLI::App* key = app.add_subcommand("key", "The key that signs access tokens; for administrators.");
  key->require_subcommand(1);
  let_do(
      key->add_subcommand("rotate",
                          "Signs new access tokens with a new key. Those signed with the old one stay valid "
                          "until they expire, so nobody is logged out."),
      connection, run, rotate_key);
}

}  // namespace patronus::ctl
