// patronusctl login: with a password, or by a code that the user confirms in a browser.
#include <chrono>
#include <ctime>
#include <optional>
#include <string>
#include <thread>

#include "io/base/json/writer.h"
#include "io/contract/accounts/sessions.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

int keep_session(Cluster& cluster, const Answer<contract::Tokens>& reply) {
  if (reply.status == 401) throw Stop{kNotAllowed, shown(problem_of(reply).detail)};
  if (reply.status != 200) return explain(reply);
  const std::string& email = reply->user.email;
  or_stop(store_session({cluster.endpoints(), cluster.ca(), email, reply->session_id, reply->access_token,
                         refresh_cookie_of(reply), std::time(nullptr) + reply->expires_in}));
  cluster.learn_members(reply->access_token);
  HttpReply kept;  // without the tokens
  json::Writer(kept.body)
      .begin_object()
      .field("email", email)
      .field("session_id", reply->session_id)
      .finish();
  tell(cluster, kept, "logged in as " + email + "; session saved to " + session_path());
  if (reply->user.lacks_factor)
    print_warning("your role requires a second factor; add one in the dashboard, then log in again");
  return kOk;
}

int log_in_by_browser(Cluster& cluster) {
  const auto begun = attempt(cluster, to(contract::kBeginDeviceLogin).without_token().repeatable());
  if (problem_of(begun).code == "upgrade_pending")
    throw Stop{kUsage, "this cluster version does not support browser login; use login --email ADDRESS"};
  if (begun.status != 201) return explain(begun);
  const std::string url = begun->url.empty() ? cluster.endpoints().front() + "/#/device" : begun->url;
  print_error("open " + url + " in a browser and enter the code " + begun->code);
  if (begun->url.empty())
    print_error("if the dashboard is served at a different address, open /#/device at that address");
  const auto finish = to(contract::kLogInDevice).with({begun->secret}).without_token().repeatable();
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(begun->expires_in);
  while (true) {
    const auto reply = attempt(cluster, finish);
    // Keep polling after a network or server error: the node may just have failed.
    const bool waits = reply.status == 204 || reply.status == 0 || reply.status >= 500;
    if (!waits || (reply.status != 204 && std::chrono::steady_clock::now() >= end))
      return keep_session(cluster, reply);
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

Answer<contract::Tokens> send_password(Cluster& cluster, const contract::Credentials& credentials) {
  return attempt(cluster, to(contract::kLogIn).with(credentials).without_token());
}

struct LoginOptions {
  std::optional<std::string> email;
  std::string code;
};

int log_in_as(Cluster& cluster, const LoginOptions& options) {
  if (!options.email) return log_in_by_browser(cluster);
  const std::string password = read_password("password for " + *options.email);
  const auto reply = send_password(cluster, {*options.email, password, options.code});
  if (problem_of(reply).code != "second_factor_required") return keep_session(cluster, reply);
  const std::optional<std::string> code =
      read_at_terminal("authenticator or recovery code (leave empty to confirm in a browser)");
  if (!code)
    throw Stop{
        kNotAllowed,
        "this account requires a second factor; add --code CODE, or omit --email to confirm in a browser"};
  if (code->empty()) return log_in_by_browser(cluster);
  return keep_session(cluster, send_password(cluster, {*options.email, password, *code}));
}

}  // namespace

int log_in(Cluster& cluster, const std::string& email, const std::string& password) {
  return keep_session(cluster, send_password(cluster, {email, password}));
}

void add_login_command(const Verb& top) {
  auto& options = top.keep<LoginOptions>();
  top.add("login",
          "Log in and save the session for later commands. Prints a code to confirm in a browser, which also "
          "supports single sign-on and passkeys.",
          {log_in_as, options},
          {{"--email", options.email,
            "log in without a browser; prompts for the password unless PATRONUS_PASSWORD is set"},
           Option("--code", options.code,
                  "a code from your authenticator app, or a recovery code [prompt if required]")
               .needs("--email")});
}

}  // namespace patronus::ctl
