// The verbs for replicated state: state get, put, delete, batch, list, watch.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/duration.h"
#include "io/client/event_stream.h"
#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/keys/key_pages.h"

namespace patronus::ctl {
namespace {

void print_elements(const std::string& type, const std::vector<contract::CollectionElement>& elements) {
  using Names = std::vector<std::string>;
  Table rows;
  for (const contract::CollectionElement& one : elements) {
    if (type == "hash") rows.push_back({one.field.shown(), one.value.shown()});
    if (type == "set") rows.push_back({one.member.shown()});
    if (type == "zset") rows.push_back({one.score, one.member.shown()});
    if (type == "list") rows.push_back({std::to_string(rows.size()), one.value.shown()});
    for (const contract::FieldAndValue& pair : one.fields)
      rows.push_back({one.id, pair.field.shown(), pair.value.shown()});
  }
  print_table(type == "hash"   ? Names{"FIELD", "VALUE"}
              : type == "set"  ? Names{"MEMBER"}
              : type == "zset" ? Names{"SCORE", "MEMBER"}
              : type == "list" ? Names{"INDEX", "VALUE"}
                               : Names{"ID", "FIELD", "VALUE"},
              rows);
}

// What `state get` prints for a hash, set, list, sorted set or stream.
// `first` is the response to `question`; the other pages are read here. Returns the exit code.
int print_collection(Cluster& cluster, const Question& question, const HttpReply& first) {
  auto whole = contract::from_json<contract::WholeKey>(first.body);
  std::vector<contract::CollectionElement> elements;
  bool has_changed = false;
  for (contract::WholeKey page = whole;;) {
    if (!page.elements || !*page.elements || page.type != whole.type)
      throw Stop{kConflict,
                 "the " + whole.type + " has changed, and its previous elements are no longer available"};
    has_changed = has_changed || page.mod_revision != whole.mod_revision;
    for (contract::CollectionElement& element : **page.elements) elements.push_back(std::move(element));
    if (!page.cursor || !*page.cursor) break;
    Request<contract::WholeKey, contract::Nothing> next{question};
    page = call(cluster, next.query("limit", "1000").query("cursor", **page.cursor)).result;
  }
  const bool is_truncated =
      std::ranges::any_of(elements, [](const auto& one) { return one.truncated_from.has_value(); });
  whole.elements = std::move(elements);
  whole.cursor.reset();
  cluster.printer().result(contract::to_json(whole), [&] { print_elements(whole.type, **whole.elements); });
  flush_output();
  if (has_changed)
    throw Stop{kConflict,
               "the collection changed while it was being read, so elements may be missing or repeated"};
  if (is_truncated)
    throw Stop{kError, "elements larger than 1.5 MiB are truncated; use a Redis client to read them in full"};
  return kOk;
}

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

auto to_key(const auto& route, const KeyGiven& g) { return to_key_named(route, g.ns, g.key); }

auto as_recent_as(const KeyGiven& g, auto request) {
  if (g.max_staleness.empty()) request.query("consistency", g.stale ? "stale" : "linearizable");
  return request.query("max_staleness", g.max_staleness).query("revision", g.revision);
}

auto with_conditions(const KeyGiven& g, auto request) {
  if (!g.if_match.empty()) request.headers.push_back("If-Match: \"" + g.if_match + "\"");
  if (g.is_new) request.headers.emplace_back("If-None-Match: *");
  return request.once();
}

// What stands for the value of a collection or a long string: "hash of 3", "string of 5000 bytes".
std::string shown_collection(const contract::KeyContent& item) {
  return item.type + (item.size ? " of " + shown(item.size) + (item.type == "string" ? " bytes" : "") : "");
}

std::string shown_value(const contract::KeyContent& item) {
  if (!item.type.empty()) return "(" + shown_collection(item) + ")";
  return item.value.text.value_or("(binary data; use -o json for base64)");
}

int get_key(Cluster& cluster, const KeyGiven& g) {
  const bool as_json = cluster.printer().is_json();
  auto request = as_recent_as(g, to_key(contract::kGetKey, g).query("meta", as_json ? "1" : ""));
  if (!as_json) request.response = nullptr;  // it is the value itself
  const HttpReply reply = successful(cluster.ask(request));
  if (!reply.header("x-patronus-type").empty()) return print_collection(cluster, request, reply);
  as_json ? print_line(reply.body) : print_value(reply.body);
  return kOk;
}

// Reads the value from the command line, a file, or standard input ("-").
std::string read_value(const KeyGiven& g) {
  return g.file.empty() ? *g.value : or_stop(read_input(g.file, limits::kHttpBodyBytesMax));
}

int put_key(Cluster& cluster, const KeyGiven& g) {
  if (!g.value && g.file.empty())
    throw Stop{kUsage, "state put requires a VALUE or --file; use '' for an empty value"};
  auto request = with_conditions(g, to_key(contract::kPutKey, g));
  if (!g.ttl.empty()) {
    const std::optional<Duration> ttl = parse_duration(g.ttl);
    if (!ttl || *ttl < std::chrono::seconds(1))
      throw Stop{kUsage,
                 "invalid --ttl '" + g.ttl + "': expected a duration of 1s or more, such as 30s or 10m"};
    request.query("ttl_seconds", shown(std::chrono::ceil<std::chrono::seconds>(*ttl).count()));
  }
  request.body = read_value(g);
  request.content_type = g.content_type;
  const auto written = call(cluster, request);
  return tell(cluster, written,
              (written.status == 201 ? "created " : "updated ") + g.key + " (revision " +
                  shown(written->mod_revision) + ")");
}

int delete_key(Cluster& cluster, const KeyGiven& g) {
  if (g.dry_run) {
    const auto there = call(cluster, to_key(contract::kGetKey, g).query("meta", "1"));
    return print_plan(cluster, "delete " + g.key + " (revision " + shown(there->mod_revision) + ")");
  }
  call(cluster, with_conditions(g, to_key(contract::kDeleteKey, g)));
  return print_done(cluster, "deleted", "deleted " + g.key);
}

int list_keys(Cluster& cluster, const KeyGiven& g) {
  auto request = as_recent_as(g, to(contract::kListKeys, g.ns));
  request.query("keys_only", "1").query("limit", "1000").query("prefix", g.prefix);
  return print_list(cluster, request, [](const contract::KeyItem& item) {
    return Rows{{"KEY", item.key.shown()},
                {"REVISION", shown(item.mod_revision)},
                {"VERSION", shown(item.version)},
                {"TYPE", item.type.empty() ? item.content_type.value_or("-") : shown_collection(item)}};
  });
}

// What an operation of a batch has found or done.
std::string outcome_of(const contract::BatchResult& result) {
  if (result.op == "put") return "revision " + shown(result.mod_revision);
  if (result.op != "get") return shown(result.deleted) + " deleted";
  return result.found.value_or(false) ? shown_value(result) : "not found";
}

int run_batch(Cluster& cluster, const KeyGiven& g) {
  if (!g.value && g.file.empty()) throw Stop{kUsage, "state batch requires a BATCH or --file"};
  auto request = to(contract::kRunBatch, g.ns).once();
  request.body = plain_text(read_value(g));
  const auto batch = call(cluster, request);
  Table rows;
  for (const contract::BatchResult& result : batch->results)
    rows.push_back({result.op, result.key.shown(), outcome_of(result)});
  cluster.printer().for_people([&] { print_table({"OPERATION", "KEY", "RESULT"}, rows); });
  const std::string done =
      batch->succeeded ? "applied the batch" : "a comparison failed; applied the \"else\" branch";
  return tell(cluster, batch, done + " (revision " + shown(batch->revision) + ")");
}

void print_event(Printer printer, uint64_t revision, const client::WatchEvent& event) {
  if (event.name == "progress") return;
  printer.result("{\"event\":\"" + event.name + "\"," + event.data.substr(1), [&] {
    const auto data = contract::from_json<contract::KeyEvent>(event.data);
    print_line(for_terminal(std::to_string(revision) + " " + event.name + " " + data.key.shown() +
                            (event.name == "put" ? " " + shown_value(data) : "")));
  });
}

// Until it is interrupted. If a node stops, the next one continues after the last change.
int watch_keys(Cluster& cluster, const KeyGiven& g) {
  client::EventStream stream([&](uint64_t revision, const std::vector<client::WatchEvent>& events) {
    for (const client::WatchEvent& event : events) print_event(cluster.printer(), revision, event);
    flush_output();
  });
  const auto watch =
      to(contract::kWatchKeys, g.ns).query("prefix", g.prefix).query("from_revision", g.from_revision);
  int failure = 0;
  const std::optional<HttpReply> refusal = client::follow_watch(cluster, watch, stream, false, [&](bool) {
    if (!is_output_open()) failure = errno;
    return failure == 0;
  });
  errno = failure;  // for the message at the end
  return refusal ? explain(*refusal) : kError;
}

}  // namespace

void add_state_commands(const Verb& top) {
  auto& given = top.keep<KeyGiven>();
  const Verb state = top.group("state", "Read, write and watch keys.");
  const Option ns("NAMESPACE", given.ns);
  const Option key("KEY", given.key);
  const Option stale(
      "--stale", given.stale,
      "read the responding node's local copy, which may be out of date; works without a quorum");
  const Option age("--max-staleness", given.max_staleness,
                   "like --stale, but with a maximum staleness, such as 2s or 500ms");
  const Option file("--file", given.file, "read the input from this file; - for standard input");
  const Option match("--if-match", given.if_match, "proceed only if the key is still at this revision");
  const Option prefix("--prefix", given.prefix, "filter by key prefix");

  state.add("get",
            "Print a raw value or the elements of a collection. With -o json, also print its revisions.",
            {get_key, given},
            {ns, key, stale, age, {"--revision", given.revision, "read the value as of this revision"}});
  state.add(
      "put", "Write a value.", {put_key, given},
      {ns, key, Option("VALUE", given.value, "the value to write").required(false), file.excludes("VALUE"),
       Option("--type", given.content_type, "content type of the value").with_default(), match,
       Option("--new", given.is_new, "write only if the key does not exist").excludes("--if-match"),
       Option("--ttl", given.ttl,
              "expire the key after this duration unless it is rewritten, such as 30s or 10m")});
  state.add("delete", "Delete a key.", {delete_key, given},
            {ns, key, match, {"--dry-run", given.dry_run, "show what would be deleted"}});
  state.add("batch",
            "Compare keys, then apply all operations atomically. "
            "Exits with code 6 if a comparison fails and there is no \"else\".\n\n"
            "  {\"compare\": [{\"key\": \"a\", \"target\": \"exists\",\n"
            "                \"op\": \"=\", \"value\": false}],\n"
            "   \"then\": [{\"op\": \"put\", \"key\": \"a\",\n"
            "             \"value\": \"1\"}]}",
            {run_batch, given},
            {ns, Option("BATCH", given.value, "the batch as JSON, as in the example above").required(false),
             file.excludes("BATCH")});
  state.add("list", "List the keys in a namespace in sorted order.", {list_keys, given},
            {ns, prefix, stale, age, {"--revision", given.revision, "list the keys as of this revision"}});
  state.add("watch", "Print changes to the keys in a namespace until interrupted.", {watch_keys, given},
            {ns, prefix,
             Option("--from-revision", given.from_revision, "first revision to print [the next change]")});
}

}  // namespace patronus::ctl
