// patronusctl state export and import: the keys of a namespace as a JSON file.
//
//   {"namespace":"shop","revision":17,"items":[
//   {"key":"a","value":"1","content_type":"text/plain","ttl_seconds":60}
//   ]}
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/state/kv/key_ops.h"
#include "io/base/json/base64.h"
#include "io/base/json/fields.h"
#include "io/base/json/json.h"
#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/key_pages.h"
#include "io/protocols/http/media_type.h"

namespace patronus::ctl {
namespace {

struct StateFileGiven {
  std::string ns;
  std::string file;
  bool dry_run = false;
};

struct FileKey {
  std::string value;
  std::string content_type;
  int64_t ttl_seconds = 0;
};
using FileKeys = std::map<std::string, FileKey>;

int export_keys(Cluster& cluster, const StateFileGiven& given) {
  std::string revision;
  std::string items;
  size_t count = 0;
  size_t leased = 0;
  size_t collections = 0;
  const int code = read_keys(cluster, given.ns, &revision, [&](const picojson::value& item) {
    if (text_of(item, "lease") != "-") return static_cast<void>(++leased);
    if (item.contains("type")) return static_cast<void>(++collections);
    items += count++ == 0 ? "\n" : ",\n";
    json::Writer out(items);
    out.begin_object();
    for (const char* name : {"key", "key_base64", "value", "value_base64", "content_type"}) {
      if (item.contains(name)) out.field(name, item.get(name).to_str());
    }
    if (text_of(item, "ttl_seconds") != "-") out.key("ttl_seconds").raw(text_of(item, "ttl_seconds"));
    out.finish();
  });
  if (code != kOk) return code;
  if (leased > 0)
    print_warning("keys that are left out, since they end with a lease: " + std::to_string(leased));
  if (collections > 0) {
    print_warning("keys that are left out, since they are Redis collections: " + std::to_string(collections) +
                  "; a snapshot has them, and patronusctl redis export copies them");
  }
  if (std::error_code ignored;
      count == 0 && std::filesystem::is_regular_file(given.file, ignored) &&
      !may_go_on(cluster, "replace " + given.file + " by an empty export, since the namespace " + given.ns +
                              " has no keys for it"))
    return kUsage;
  const std::string text =
      R"({"namespace":")" + given.ns + R"(","revision":)" + revision + R"(,"items":[)" + items + "\n]}\n";
  if (given.file == "-") {
    print_data(text);
  } else if (const auto failed = write_file(given.file, text, kPrivate, IfThere::kReplace)) {
    print_error(*failed);
    return kError;
  } else {
    print_done(cluster, "exported",
               "wrote " + given.file + "; keys: " + std::to_string(count) + ", at revision " + revision);
  }
  return kOk;
}

// From the field `name`, or from `name`_base64.
std::string bytes_in(json::Fields& in, const std::string& name, size_t bytes_max) {
  if (!in.has(name + "_base64")) return in.required_string(name, {.bytes_max = bytes_max});
  std::optional<std::string> bytes =
      json::base64_decode(in.required_string(name + "_base64", {.bytes_max = 2 * bytes_max}));
  if (!bytes || bytes->size() > bytes_max)
    in.error(name + "_base64", "must be base64 of at most " + std::to_string(bytes_max) + " bytes");
  return std::move(bytes).value_or("");
}

// An item of a file, or of the API's list.
std::pair<std::string, FileKey> read_file_key(json::Fields& in) {
  for (const char* ignored : {"create_revision", "mod_revision", "version", "lease"})
    (void)in.optional_value(ignored);
  const char* usual_type = in.has("value") ? "text/plain; charset=utf-8" : "application/octet-stream";
  return {
      bytes_in(in, "key", limits::kWideKeyBytesMax),
      {bytes_in(in, "value", limits::kWideValueBytesMax),
       in.optional_string("content_type", {.bytes_max = limits::kContentTypeBytesMax}).value_or(usual_type),
       in.optional_int("ttl_seconds", 1, limits::kKeyTtlSecondsMax).value_or(0)}};
}

// Prints what is wrong with the file.
std::optional<FileKeys> keys_of_file(const std::string& path) {
  constexpr size_t kErrorsShown = 20;
  const ReadFile file = read_input(path, limits::kStateFileBytesMax);
  if (!file.error.empty()) {
    print_error(file.error);
    return std::nullopt;
  }
  const auto parsed = json::parse(plain_text(file.content), {.bytes_max = SIZE_MAX, .members_max = SIZE_MAX});
  if (const auto* error = std::get_if<json::Error>(&parsed)) {
    print_error(path + " is no whole JSON file: " + error->reason + " at byte " +
                std::to_string(error->offset));
    return std::nullopt;
  }
  FileKeys keys;
  json::Fields in(std::get<picojson::value>(parsed));
  for (const char* ignored : {"namespace", "revision"}) (void)in.optional_value(ignored);
  in.required_objects("items", SIZE_MAX, [&](json::Fields& item) {
    const size_t known = in.errors().size();
    auto [name, key] = read_file_key(item);
    if (in.errors().size() > known) return;
    if (const auto fault = new_key_fault(name)) item.error("key", *fault);
    if (!http::parse_media_type(key.content_type))
      item.error("content_type", "is no media type such as text/plain");
    if (!keys.emplace(name, std::move(key)).second) item.error("key", "is there twice");
  });
  if (in.finish()) return keys;
  for (size_t i = 0; i < std::min(in.errors().size(), kErrorsShown); ++i)
    print_error(in.errors()[i].field + " " + in.errors()[i].reason);
  print_error("nothing was imported; errors in the file: " + std::to_string(in.errors().size()));
  return std::nullopt;
}

// Writes as many keys from `next` on as fit into one batch.
std::string next_batch(FileKeys::const_iterator& next, FileKeys::const_iterator end) {
  std::string body;
  json::Writer out(body);
  out.begin_object().begin_array("then");
  size_t bytes = 0;
  for (size_t count = 0; next != end && count < limits::kBatchOpsMax; ++count, ++next) {
    const auto& [name, key] = *next;
    bytes += name.size() + key.value.size();
    if (count > 0 && bytes > limits::kMiB / 2) break;
    out.begin_object().field("op", "put").field("key_base64", json::base64_encode(name));
    out.field("value_base64", json::base64_encode(key.value)).field("content_type", key.content_type);
    if (key.ttl_seconds != 0) out.field("ttl_seconds", key.ttl_seconds);
    out.end();
  }
  out.finish();
  return body;
}

int write_keys(Cluster& cluster, const std::string& ns, const FileKeys& keys) {
  KeyProgress progress;
  size_t written = 0;
  for (auto next = keys.begin(); next != keys.end();) {
    const auto first = next;
    Question question{.method = "POST",
                      .path = "/api/v1/state/" + percent_encoded(ns) + "/batch",
                      .body = next_batch(next, keys.end()),
                      .headers = {},
                      .is_safe_to_repeat = true};
    if (const HttpReply reply = cluster.ask(question); reply.status != 200) {
      const int code = explain(reply);
      print_error(std::to_string(written) + " of " + std::to_string(keys.size()) +
                  " keys were written; the same command continues with the rest");
      return code;
    }
    progress.tell(written += static_cast<size_t>(std::distance(first, next)), "written");
  }
  return kOk;
}

int import_keys(Cluster& cluster, const StateFileGiven& given) {
  std::optional<FileKeys> keys = keys_of_file(given.file);
  if (!keys) return kError;
  const size_t all = keys->size();
  size_t changed = 0;
  int code = read_keys(cluster, given.ns, nullptr, [&](const picojson::value& item) {
    json::Fields in(item);
    const auto [name, there] = read_file_key(in);
    const auto wanted = keys->find(name);
    if (wanted == keys->end()) return;
    const FileKey& key = wanted->second;
    const bool is_equal = !item.contains("type") && key.value == there.value &&
                          key.content_type == there.content_type &&
                          (key.ttl_seconds == 0) == (there.ttl_seconds == 0) && text_of(item, "lease") == "-";
    if (is_equal) keys->erase(wanted);
    if (!is_equal) ++changed;
  });
  if (code == kOk && !given.dry_run && changed > 0 &&
      !may_go_on(cluster,
                 "replace " + std::to_string(changed) + " of the values in the namespace " + given.ns))
    return kUsage;
  if (code == kOk && !given.dry_run) code = write_keys(cluster, given.ns, *keys);
  if (code != kOk) return code;
  std::string text;
  json::Writer out(text);
  out.begin_object().field("dry_run", given.dry_run).field("created", keys->size() - changed);
  out.field("changed", changed).field("unchanged", all - keys->size()).finish();
  const std::string tense = given.dry_run ? " would be" : "";
  print_line(cluster.format() == Format::kJson
                 ? text
                 : "keys: " + std::to_string(keys->size() - changed) + tense + " created, " +
                       std::to_string(changed) + tense + " changed, " + std::to_string(all - keys->size()) +
                       " unchanged");
  return kOk;
}

}  // namespace

void add_state_file_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<StateFileGiven>();
  CLI::App* state = app.get_subcommand("state");
  CLI::App* verb = state->add_subcommand(
      "export",
      "Writes the keys of a namespace to a JSON file, as they were at one revision. Keys with a lease "
      "and Redis collections are left out.");
  verb->add_option("NAMESPACE", given->ns)->required();
  verb->add_option("FILE", given->file, "- for standard output")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return export_keys(cluster, *given); });
  verb =
      state->add_subcommand("import",
                            "Writes the keys of such a file to a namespace. Equal keys and other keys stay. "
                            "The whole file is checked first, and then written in batches.");
  verb->add_option("NAMESPACE", given->ns)->required();
  verb->add_option("FILE", given->file, "- for standard input")->required();
  verb->add_flag("--dry-run", given->dry_run, "says how many keys would change");
  let_do(verb, connection, run, [given](Cluster& cluster) { return import_keys(cluster, *given); });
}

}  // namespace patronus::ctl
