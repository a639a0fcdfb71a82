// patronusctl login: with a password, or by a code that the user confirms in a browser.
#include <CLI/CLI.hpp>
#include <chrono>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <variant>

#include "io/base/json/writer.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

Question login_step(std::string path) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/auth/" + std::move(path);
  question.with_token = false;
  return question;
}

int keep_session(Cluster& cluster, const HttpReply& reply) {
  const picojson::value body = json_of(reply);
  if (reply.status == 401) {
    print_error(text_of(body, "detail"));
    return kNotAllowed;
  }
  if (reply.status != 200) return explain(reply);
  const picojson::value& life = body.get("expires_in");
  const std::string email = text_of(body.get("user"), "email");
  const StoredSession session{cluster.endpoints(),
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
  if (is_true(body.get("user"), "lacks_factor"))
    print_warning("your role needs a second factor; add one at the dashboard, and then log in again");
  return kOk;
}

int log_in_by_browser(Cluster& cluster) {
  Question begin = login_step("devices");
  begin.is_safe_to_repeat = true;
  const HttpReply begun = cluster.ask(begin);
  if (begun.status == 404 || begun.status == 409) {
    print_error("this cluster's version has no login by browser; use login --email ADDRESS");
    return kUsage;
  }
  if (begun.status != 201) return explain(begun);
  const picojson::value device = json_of(begun);
  const std::string url = device.get("url").is<std::string>() ? text_of(device, "url")
                                                              : cluster.endpoints().front() + "/#/device";
  print_error("open " + url + " in a browser, and enter the code " + text_of(device, "code"));
  if (!device.get("url").is<std::string>())
    print_error("if browsers find the dashboard at another address, open /#/device there");
  Question finish = login_step("devices/login");
  json::Writer(finish.body.emplace()).begin_object().field("secret", text_of(device, "secret")).finish();
  finish.is_safe_to_repeat = true;
  const picojson::value& life = device.get("expires_in");
  const auto end =
      std::chrono::steady_clock::now() + std::chrono::seconds(life.is<int64_t>() ? life.get<int64_t>() : 0);
  while (true) {
    const HttpReply reply = cluster.ask(finish);
    // The node may just have died.
    const bool waits = reply.status == 204 || reply.status == 0 || reply.status >= 500;
    if (!waits || (reply.status != 204 && std::chrono::steady_clock::now() >= end))
      return keep_session(cluster, reply);
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

HttpReply send_password(Cluster& cluster, const std::string& email, const std::string& password,
                        const std::string& code) {
  Question question = login_step("login");
  json::Writer out(question.body.emplace());
  out.begin_object().field("email", email).field("password", password);
  if (!code.empty()) out.field("code", code);
  out.finish();
  return cluster.ask(question);
}

struct LoginGiven {
  std::string email;
  std::string code;
};

int log_in_as(Cluster& cluster, const LoginGiven& given) {
  std::variant<Typed, std::string> typed = read_password("password of " + given.email);
  if (const auto* fault = std::get_if<std::string>(&typed)) {
    print_error(*fault);
    return kUsage;
  }
  const std::string& password = std::get<Typed>(typed).password;
  const HttpReply reply = send_password(cluster, given.email, password, given.code);
  if (text_of(json_of(reply), "code") != "second_factor_required") return keep_session(cluster, reply);
  const std::optional<std::string> code =
      read_at_terminal("code of your app, a recovery code, or nothing to confirm in a browser");
  if (!code) {
    print_error(
        "this account has a second factor; add --code CODE, or leave out --email to confirm in a browser");
    return kNotAllowed;
  }
  if (code->empty()) return log_in_by_browser(cluster);
  return keep_session(cluster, send_password(cluster, given.email, password, *code));
}

}  // namespace

int log_in(Cluster& cluster, const std::string& email, const std::string& password) {
  return keep_session(cluster, send_password(cluster, email, password, ""));
}

void add_login_command(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<LoginGiven>();
  CLI::App* verb = app.add_subcommand(
      "login",
      "Begins a session and keeps it for the verbs that follow. Prints a code to confirm in a browser, where "
      "every kind of login works.");
  CLI::Option* email = verb->add_option("--email", given->email,
                                        "instead, log in with a password from PATRONUS_PASSWORD, or typed");
  verb->add_option("--code", given->code, "of an authenticator app, or a recovery code [typed if needed]")
      ->needs(email);
  let_do(verb, connection, run, [given, email](Cluster& cluster) {
    return email->count() == 0 ? log_in_by_browser(cluster) : log_in_as(cluster, *given);
  });
}

}  // namespace patronus::ctl
