// The verbs for replicated state: state get, put, delete, batch, list, watch.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <cerrno>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>

#include "core/base/limits.h"
#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/event_stream.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/collection_output.h"

namespace patronus::ctl {
namespace {

struct KeyGiven {
  std::string ns;
  std::string key;
  std::optional<std::string> value;
  std::string file;
  std::string content_type = "application/octet-stream";
  std::string if_match;
  std::string prefix;
  std::string from_revision;
  std::string revision;
  std::string ttl;
  bool is_new = false;
  bool stale = false;
  std::string max_staleness;
  bool dry_run = false;
};

std::string path_of(const KeyGiven& g) {
  // Spelt out, this word is the path of the namespace's watch.
  const std::string key = g.key == "watch" ? "%77atch" : percent_encoded(g.key);
  return "/api/v1/state/" + percent_encoded(g.ns) + "/" + key;
}

std::string consistency_parameter(const KeyGiven& g) {
  if (!g.max_staleness.empty()) return "max_staleness=" + percent_encoded(g.max_staleness);
  return g.stale ? "consistency=stale" : "consistency=linearizable";
}

std::string revision_parameter(const KeyGiven& g) {
  return g.revision.empty() ? "" : "&revision=" + percent_encoded(g.revision);
}

// The key of an item, result or event. Whoever prints it escapes control characters.
std::string shown_key(const picojson::value& item) {
  return item.contains("key_base64") ? "(base64) " + text_of(item, "key_base64") : text_of(item, "key");
}

void add_conditions(const KeyGiven& g, Question& question) {
  if (!g.if_match.empty()) question.headers.push_back("If-Match: \"" + g.if_match + "\"");
  if (g.is_new) question.headers.emplace_back("If-None-Match: *");
  apply_once(question);
}

// What stands for the value of a collection: "hash of 3".
std::string shown_collection(const picojson::value& item) {
  return text_of(item, "type") + (item.contains("size") ? " of " + text_of(item, "size") : "");
}

std::string shown_value(const picojson::value& item) {
  if (item.contains("type")) return "(" + shown_collection(item) + ")";
  return item.contains("value") ? text_of(item, "value") : "(not text; -o json has it in base64)";
}

int get_key(Cluster& cluster, const KeyGiven& g) {
  const bool as_json = cluster.format() == Format::kJson;
  const std::string path =
      path_of(g) + "?" + consistency_parameter(g) + (as_json ? "&meta=1" : "") + revision_parameter(g);
  const HttpReply reply = cluster.ask(get(path));
  if (reply.status != 200) return explain(reply);
  if (!reply.header("x-patronus-type").empty()) return print_collection(cluster, path, reply);
  if (as_json) {
    print_json(reply);
  } else {
    print_data(reply.body);
  }
  return kOk;
}

// Reads the value from the command line, a file, or standard input ("-"). Prints why it can't.
std::optional<std::string> read_value(const KeyGiven& g) {
  if (g.file.empty()) return g.value;
  ReadFile file = read_input(g.file, limits::kHttpBodyBytesMax);
  if (file.error.empty()) return std::move(file.content);
  print_error(file.error);
  return std::nullopt;
}

int put_key(Cluster& cluster, const KeyGiven& g) {
  if (!g.value && g.file.empty()) {
    print_error("state put takes a VALUE or --file; an empty value is ''");
    return kUsage;
  }
  Question question;
  question.method = "PUT";
  question.path = path_of(g);
  if (!g.ttl.empty()) {
    const std::optional<Duration> ttl = parse_duration(g.ttl);
    if (!ttl || *ttl < std::chrono::seconds(1)) {
      print_error("--ttl '" + g.ttl + "' is no time of at least a second, such as 30s or 10m");
      return kUsage;
    }
    question.path += "?ttl_seconds=" + std::to_string(std::chrono::ceil<std::chrono::seconds>(*ttl).count());
  }
  question.body = read_value(g);
  if (!question.body) return kError;
  question.content_type = g.content_type;
  add_conditions(g, question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200 && reply.status != 201) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line(g.key + (reply.status == 201 ? " made" : " replaced") + " at revision " +
               text_of(json_of(reply), "mod_revision"));
  }
  return kOk;
}

int delete_key(Cluster& cluster, const KeyGiven& g) {
  if (g.dry_run) {
    const HttpReply there = cluster.ask(get(path_of(g) + "?meta=1"));
    if (there.status != 200) return explain(there);
    print_plan(cluster, "delete " + g.key + " of revision " + text_of(json_of(there), "mod_revision"));
    return kOk;
  }
  Question question;
  question.method = "DELETE";
  question.path = path_of(g);
  add_conditions(g, question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "deleted", g.key + " deleted");
  return kOk;
}

int list_keys(Cluster& cluster, const KeyGiven& g) {
  const std::string path = "/api/v1/state/" + percent_encoded(g.ns) +
                           "?keys_only=1&limit=1000&prefix=" + percent_encoded(g.prefix) + "&" +
                           consistency_parameter(g) + revision_parameter(g);
  return list_pages(cluster, path, {"KEY", "REVISION", "VERSION", "TYPE"},
                    [](const picojson::value& item) -> std::vector<std::string> {
                      return {shown_key(item), text_of(item, "mod_revision"), text_of(item, "version"),
                              item.contains("type") ? shown_collection(item) : text_of(item, "content_type")};
                    });
}

// What an operation of a batch has found or done.
std::string outcome_of(const picojson::value& result) {
  const std::string op = text_of(result, "op");
  if (op == "put") return "revision " + text_of(result, "mod_revision");
  if (op != "get") return text_of(result, "deleted") + " deleted";
  if (!is_true(result, "found")) return "not found";
  return shown_value(result);
}

int run_batch(Cluster& cluster, const KeyGiven& g) {
  if (!g.value && g.file.empty()) {
    print_error("state batch takes a BATCH or --file");
    return kUsage;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/state/" + percent_encoded(g.ns) + "/batch";
  question.body = read_value(g);
  if (!question.body) return kError;
  question.body = plain_text(*question.body);
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value batch = json_of(reply);
  Table rows;
  for (const picojson::value& result : array_of(batch, "results"))
    rows.push_back({text_of(result, "op"), shown_key(result), outcome_of(result)});
  print_table({"OPERATION", "KEY", "RESULT"}, rows);
  print_line(
      std::string(is_true(batch, "succeeded") ? "done" : "a comparison does not hold, so \"else\" was done") +
      " at revision " + text_of(batch, "revision"));
  return kOk;
}

void print_event(Format format, uint64_t revision, const WatchEvent& event) {
  if (event.name == "progress") return;
  if (format == Format::kJson) return print_line("{\"event\":\"" + event.name + "\"," + event.data.substr(1));
  HttpReply reply;
  reply.body = event.data;
  const picojson::value data = json_of(reply);
  const std::string value = shown_value(data);
  print_line(for_terminal(std::to_string(revision) + " " + event.name + " " + shown_key(data) +
                          (event.name == "put" ? " " + value : "")));
}

// Until it is interrupted. If a node stops, the next one continues after the last change.
int watch_keys(Cluster& cluster, const KeyGiven& g) {
  EventStream stream([&](uint64_t revision, const std::vector<WatchEvent>& events) {
    for (const WatchEvent& event : events) print_event(cluster.format(), revision, event);
    flush_output();
  });
  Question question =
      get("/api/v1/state/" + percent_encoded(g.ns) + "/watch?prefix=" + percent_encoded(g.prefix) +
          (g.from_revision.empty() ? "" : "&from_revision=" + percent_encoded(g.from_revision)));
  int failure = 0;
  question.on_part = [&](std::string_view part) {
    stream.feed(part);
    if (!is_output_open()) failure = errno;
    return failure == 0;
  };
  bool has_begun = false;
  while (true) {
    stream.restart();
    question.headers.clear();
    if (stream.last() > 0) question.headers.push_back("Last-Event-ID: " + std::to_string(stream.last()));
    const HttpReply reply = cluster.ask(question);
    if (failure != 0) {
      errno = failure;  // for the message at the end
      return kError;
    }
    has_begun = has_begun || reply.was_streamed;
    // A load balancer answers 502 or 504 for a node that it has lost.
    const bool is_outage = reply.status == 0 || reply.status >= 500 || reply.status == 429;
    if (reply.status != 200 && reply.status != 503 && !(has_begun && is_outage)) return explain(reply);
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
  }
}

}  // namespace

void add_state_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<KeyGiven>();
  CLI::App* state = app.add_subcommand("state", "Keys and their values.");
  state->require_subcommand(1);
  const auto verb_on_key = [&](const char* name, const char* about) {
    CLI::App* verb = state->add_subcommand(name, about);
    verb->add_option("NAMESPACE", given->ns)->required();
    verb->add_option("KEY", given->key)->required();
    return verb;
  };
  const auto does = [&](CLI::App* verb, int (*act)(Cluster&, const KeyGiven&)) {
    let_do(verb, connection, run, [given, act](Cluster& cluster) { return act(cluster, *given); });
  };
  CLI::App* verb = verb_on_key(
      "get", "Prints a value as it is, or the elements of a collection; with -o json its revisions too.");
  verb->add_flag("--stale", given->stale, "what the node that is asked has, without a quorum");
  verb->add_option("--max-staleness", given->max_staleness, "the same, but not older than this: 2s, 500ms");
  verb->add_option("--revision", given->revision, "the value as it was at this revision");
  does(verb, get_key);
  verb = verb_on_key("put", "Writes a value.");
  auto* value = verb->add_option("VALUE", given->value, "the value itself");
  verb->add_option("--file", given->file, "a file that holds it; - for standard input")->excludes(value);
  verb->add_option("--type", given->content_type, "its content type")->capture_default_str();
  auto* match =
      verb->add_option("--if-match", given->if_match, "only if the key's revision is still this one");
  verb->add_flag("--new", given->is_new, "only if the key does not exist")->excludes(match);
  verb->add_option("--ttl", given->ttl,
                   "deletes the key after this time, unless it is written again: 30s, 10m");
  does(verb, put_key);
  verb = verb_on_key("delete", "Deletes a key.");
  verb->add_option("--if-match", given->if_match, "only if the key's revision is still this one");
  verb->add_flag("--dry-run", given->dry_run, "says what would be deleted");
  does(verb, delete_key);
  verb = state->add_subcommand("batch",
                               "Compares keys, then does all operations or none. "
                               "Exit code 6 if a comparison does not hold and there is no \"else\".\n\n"
                               "  {\"compare\": [{\"key\": \"a\", \"target\": \"exists\",\n"
                               "                \"op\": \"=\", \"value\": false}],\n"
                               "   \"then\": [{\"op\": \"put\", \"key\": \"a\",\n"
                               "             \"value\": \"1\"}]}");
  verb->add_option("NAMESPACE", given->ns)->required();
  value = verb->add_option("BATCH", given->value, "the batch as JSON, such as above");
  verb->add_option("--file", given->file, "a file that holds it; - for standard input")->excludes(value);
  does(verb, run_batch);
  verb = state->add_subcommand("list", "The keys of a namespace, in order.");
  verb->add_option("NAMESPACE", given->ns)->required();
  verb->add_option("--prefix", given->prefix, "only keys that begin so");
  verb->add_flag("--stale", given->stale, "what the node that is asked has, without a quorum");
  verb->add_option("--max-staleness", given->max_staleness, "the same, but not older than this: 2s, 500ms");
  verb->add_option("--revision", given->revision, "the keys as they were at this revision");
  does(verb, list_keys);
  verb = state->add_subcommand("watch", "Prints each change of a namespace's keys until it is interrupted.");
  verb->add_option("NAMESPACE", given->ns)->required();
  verb->add_option("--prefix", given->prefix, "only keys that begin so");
  verb->add_option("--from-revision", given->from_revision,
                   "the first revision to print; otherwise the next change");
  does(verb, watch_keys);
}

}  // namespace patronus::ctl
