// patronusctl api: sends any API request, for everything without its own verb.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "io/base/json/validator.h"
#include "io/base/limits.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/http/media_type.h"

namespace patronus::ctl {
namespace {

struct ApiGiven {
  std::string method;
  std::string path;
  std::optional<std::string> body;
  std::string content_type = "application/json";
};

bool is_json_text(std::string_view text) {
  return !json::validate(text, {.bytes_max = text.size(), .members_max = text.size()});
}

int ask(Cluster& cluster, const ApiGiven& given) {
  if (!given.path.starts_with('/')) {
    print_error("'" + given.path + "' is no path; it begins with a slash, such as /api/v1/cluster/status");
    return kUsage;
  }
  Question question;
  question.method = given.method;
  question.path = given.path;
  question.body = given.body;
  if (given.body && given.body->starts_with('@')) {
    ReadFile file = read_input(given.body->substr(1), limits::kHttpFileBytesMax);
    // JSON never begins with @, but other bodies may.
    if (file.error.empty()) {
      // Only JSON that a byte order mark or UTF-16 would spoil is converted.
      std::string text = plain_text(file.content);
      const bool converts =
          http::is_json(given.content_type) && !is_json_text(file.content) && is_json_text(text);
      question.body = std::move(converts ? text : file.content);
    } else if (http::is_json(given.content_type) || is_there(given.body->substr(1))) {
      print_error(file.error);
      return kError;
    } else {
      print_warning(file.error + ", so the text itself is sent");
    }
  }
  question.content_type = given.content_type;
  const HttpReply reply = cluster.ask(question);
  if (reply.status < 200 || reply.status >= 300) return explain(reply);
  print_data(reply.body);
  if (!reply.body.empty() && !reply.body.ends_with('\n')) print_line("");
  return kOk;
}

}  // namespace

void add_api_command(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<ApiGiven>();
  CLI::App* verb = app.add_subcommand("api",
                                      "Any request to the API, as whoever is logged in: patronusctl api GET "
                                      "/api/v1/sites. Prints what comes back.");
  verb->add_option("METHOD", given->method)
      ->required()
      ->check(CLI::IsMember({"GET", "PUT", "POST", "DELETE", "PATCH"}, CLI::ignore_case));
  verb->add_option("PATH", given->path, "with its query")->required();
  verb->add_option("--body", given->body,
                   "of the request; @FILE reads it from a file, @- from standard input");
  verb->add_option("--content-type", given->content_type, "of the body")->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) { return ask(cluster, *given); });
}

}  // namespace patronus::ctl
