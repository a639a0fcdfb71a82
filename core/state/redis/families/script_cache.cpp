// The texts of scripts, which are keys of the system: the application, '/' and the SHA-1 in hexadecimal. The
// scripts themselves never run here (core/node/scripts).
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/call.h"

namespace patronus::redis {
namespace {

constexpr size_t kDigestBytes = 40;

std::string script_key(const Call& c, std::string_view digest) {
  return std::string(c.context.application) + '/' + lower_case(digest.substr(0, kDigestBytes + 1));
}

struct CachedScript {
  uint64_t age = 0;  // the lowest is the oldest
  std::string key;
  size_t bytes = 0;
};

// Each has a number in its content type, since the overlay has no revisions.
std::vector<CachedScript> cached_scripts(Call& c) {
  std::vector<CachedScript> all;
  const std::string prefix = script_key(c, "");
  c.keys.for_each(kScriptsNamespace, prefix, [&](const KeyView& one, bool exists) {
    c.spend(limits::kRedisFindWork);
    if (exists && one.key.starts_with(prefix))
      all.push_back({Reader(one.content_type).u64(), std::string(one.key), one.value.size()});
    return one.key.starts_with(prefix);
  });
  std::ranges::stable_sort(all, {}, &CachedScript::age);
  return all;
}

void forget_script(Call& c, const CachedScript& script) {
  c.spend(limits::kRedisChangeWork);
  c.keys.put(kScriptsNamespace, script.key, {});
}

void keep_script(Call& c) {
  check_size(c[2].size());
  const std::string key = script_key(c, c[1]);
  c.out.ok();
  if (c.find(kScriptsNamespace, key)) return;
  const std::vector<CachedScript> all = cached_scripts(c);
  size_t bytes = c[2].size();
  for (const CachedScript& script : all) bytes += script.bytes;
  for (size_t i = 0; all.size() - i >= limits::kScriptsMax || bytes > limits::kScriptsBytesMax;
       bytes -= all[i++].bytes)
    forget_script(c, all[i]);
  std::string age;
  Writer(age).u64(all.empty() ? 0 : all.back().age + 1);
  c.spend(limits::kRedisChangeWork, c[2].size());
  c.keys.put(kScriptsNamespace, key, {Item(KeyView{key, c[2], age})});
}

void script_text(Call& c) {
  const Value script = c.find(kScriptsNamespace, script_key(c, c[1]));
  script ? c.text(script.item.view().value) : c.out.null();
}

void script_exists(Call& c) {
  c.out.array(c.count() - 2);
  for (const std::string_view digest : c.from(2))
    c.number(c.find(kScriptsNamespace, script_key(c, digest)) ? 1 : 0);
}

void script_flush(Call& c) {
  if (c.count() > 3 || (c.count() == 3 && !c.is(2, "sync") && !c.is(2, "async")))
    fail("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  for (const CachedScript& script : cached_scripts(c)) forget_script(c, script);
  c.out.ok();
}

void needs_process(Call&) { fail("ERR scripts can't run here"); }

constexpr uint8_t kIsScript = kReads | kRunsScripts | kNotInScripts;
constexpr CommandInfo kScriptCommands[] = {
    {"eval", needs_process, -3, kIsScript, kNoKeys, "Runs a script", kSince2},
    {"eval_ro", needs_process, -3, kIsScript, kNoKeys, "Runs a script that only reads", kSince2},
    {"evalsha", needs_process, -3, kIsScript, kNoKeys, "Runs a loaded script", kSince2},
    {"evalsha_ro", needs_process, -3, kIsScript, kNoKeys, "Runs a loaded script that only reads", kSince2},
    {"script|exists", script_exists, -3, kReads | kNotInScripts, kNoKeys, "Tells which scripts are loaded",
     kSince2},
    {"script|flush", script_flush, -2, kWrites | kNotInScripts, kNoKeys, "Forgets all scripts", kSince2,
     "sync async"},
    {"script|kill", [](Call&) { fail("NOTBUSY No scripts in execution right now."); }, 2, kNotInScripts,
     kNoKeys, "Says that scripts end by themselves", kSince2},
    {"script|load", needs_process, 3, kWrites | kRunsScripts | kNotInScripts, kNoKeys, "Loads a script",
     kSince2},
    {"@keep", keep_script, 3, kWrites, kNoKeys, "", kSince2},
    {"@script", script_text, 2, kReads, kNoKeys, "", kSince2},
};

}  // namespace

std::span<const CommandInfo> script_commands() { return kScriptCommands; }

}  // namespace patronus::redis
