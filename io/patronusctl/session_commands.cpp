// The verbs for logins: login, logout, session.
#include "io/patronusctl/commands.h"

#include <ctime>
#include <memory>
#include <variant>

#include "io/base/percent.h"
#include "io/json/writer.h"
#include "io/patronusctl/accounts.h"
#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/password_prompt.h"
#include "io/patronusctl/verbs.h"

namespace patronus::ctl {

int log_in(Cluster& cluster, const std::string& email, const std::string& password) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/auth/login";
  question.body.emplace();
  question.with_token = false;
  json::Writer(*question.body).begin_object().field("email", email).field("password", password).finish();
  const HttpReply reply = cluster.ask(question);
  if (reply.status == 401) {
    print_error("email address or password is wrong");
    return kNotAllowed;
  }
  if (reply.status != 200) return explain(reply);
  const picojson::value body = json_of(reply);
  const picojson::value& life = body.get("expires_in");
  StoredSession session{cluster.endpoints(),
                        cluster.ca(),
                        email,
                        text_of(body, "session_id"),
                        text_of(body, "access_token"),
                        refresh_cookie_of(reply),
                        std::time(nullptr) + (life.is<int64_t>() ? life.get<int64_t>() : 0)};
  if (const auto fault = store_session(session)) {
    print_error(*fault);
    return kError;
  }
  if (cluster.format() == Format::kJson) {
    std::string text;
    json::Writer(text).begin_object().field("email", email).field("session_id", session.session_id).finish();
    print_line(text);
  } else {
    print_line("logged in as " + email + "; the session is kept in " + session_path());
  }
  return kOk;
}

namespace {

int log_in(Cluster& cluster, const std::string& email) {
  std::variant<Typed, std::string> typed = read_password("password of " + email);
  if (const auto* fault = std::get_if<std::string>(&typed)) {
    print_error(*fault);
    return kUsage;
  }
  return log_in(cluster, email, std::get<Typed>(typed).password);
}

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
  std::string email;
  std::string user;
  bool others = false;
};

}  // namespace

void add_session_commands(CLI::App& app, const Connection& connection, std::function<int()>& run) {
  auto given = std::make_shared<SessionGiven>();
  CLI::App* verb =
      app.add_subcommand("login",
                         "Begins a session and keeps it for the verbs that follow. The password comes from "
                         "PATRONUS_PASSWORD or is typed.");
  verb->add_option("--email", given->email, "as whom")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return log_in(cluster, given->email); });
  let_do(app.add_subcommand("logout", "Ends the session and forgets it."), connection, run, log_out);

  CLI::App* session = app.add_subcommand("session", "Where one is logged in.");
  session->require_subcommand(1);
  verb = session->add_subcommand("list", "One's own sessions, or as administrator anyone's.");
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
