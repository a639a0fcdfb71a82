// The verbs for sessions: logout, session.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <variant>

#include "io/base/percent.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

namespace {

int log_out(Cluster& cluster) {
  if (!cluster.session()) {
    print_done(cluster, "logged_out", "nobody is logged in");
    return kOk;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/auth/logout";
  question.headers = {"Cookie: patronus_refresh=" + cluster.session()->refresh_token};
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204 && reply.status != 401) {
    const int code = explain(reply);
    print_warning("the session is kept here; try again, or end it with session revoke elsewhere");
    return code;
  }
  forget_session();
  print_done(cluster, "logged_out", "logged out");
  return kOk;
}

// Of a user who is named by id or email address, or else the caller's. An exit code on an error.
std::variant<std::string, int> path_of_sessions(Cluster& cluster, const std::string& user) {
  if (user.empty()) return "/api/v1/auth/sessions";
  const std::variant<std::string, int> id = id_of_user(cluster, user);
  if (const int* code = std::get_if<int>(&id)) return *code;
  return "/api/v1/users/" + percent_encoded(std::get<std::string>(id)) + "/sessions";
}

int list_sessions(Cluster& cluster, const std::string& user) {
  const std::variant<std::string, int> path = path_of_sessions(cluster, user);
  if (const int* code = std::get_if<int>(&path)) return *code;
  const HttpReply reply = cluster.ask(get(std::get<std::string>(path)));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value sessions = json_of(reply);
  Table rows;
  for (const picojson::value& one : array_of(sessions, "items")) {
    rows.push_back({text_of(one, "id"), text_of(one, "current") == "true" ? "this one" : "",
                    text_of(one, "created_at"), text_of(one, "last_seen"), text_of(one, "address"),
                    text_of(one, "user_agent")});
  }
  print_table({"SESSION", "", "BEGAN", "LAST SEEN", "ADDRESS", "AGENT"}, rows);
  return kOk;
}

int revoke_session(Cluster& cluster, const std::string& id, bool others, const std::string& user) {
  if (int{!id.empty()} + int{others} + int{!user.empty()} != 1) {
    print_error("session revoke takes a session's id, --others or --user; see session list");
    return kUsage;
  }
  const std::variant<std::string, int> path = path_of_sessions(cluster, user);
  if (const int* code = std::get_if<int>(&path)) return *code;
  Question question;
  question.method = "DELETE";
  question.path = std::get<std::string>(path) + (others       ? "?others=1"
                                                 : id.empty() ? ""
                                                              : "/" + percent_encoded(id));
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204 && reply.status != 200) return explain(reply);
  if (!id.empty()) {
    print_done(cluster, "ended", "session " + id + " ended");
  } else if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line(text_of(json_of(reply), "sessions_ended") + " sessions ended");
  }
  return kOk;
}

struct SessionGiven {
  std::string id;
  std::string user;
  bool others = false;
};

}  // namespace

void add_session_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<SessionGiven>();
  add_login_command(top);
  let_do(app.add_subcommand("logout", "Ends the session and forgets it."), connection, run, log_out);

  CLI::App* session = app.add_subcommand("session", "Where one is logged in.");
  session->require_subcommand(1);
  CLI::App* verb = session->add_subcommand("list", "One's own sessions, or as administrator anyone's.");
  verb->add_option("--user", given->user, "the email address, or the id from user list");
  let_do(verb, connection, run, [given](Cluster& cluster) { return list_sessions(cluster, given->user); });
  verb = session->add_subcommand("revoke", "Ends a session: one's own, or as administrator anyone's.");
  verb->add_option("SESSION", given->id, "its id, from session list");
  verb->add_flag("--others", given->others, "all of one's own but this one");
  verb->add_option("--user", given->user, "all of this user: the email address, or the id from user list");
  let_do(verb, connection, run, [given](Cluster& cluster) {
    return revoke_session(cluster, given->id, given->others, given->user);
  });
}

}  // namespace patronus::ctl
