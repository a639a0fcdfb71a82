// The script cache. Each script is a system key named "<application>/<SHA-1 in hexadecimal>". Scripts never
// run here, but in core/node/scripts.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/call.h"

namespace patronus::redis {
namespace {

constexpr size_t kDigestBytes = 40;
constexpr uint16_t kAllDatabases = (1U << limits::kRedisDatabases) - 1;

std::string script_key(const Call& c, std::string_view digest) {
  return std::string(c.context.application) + '/' + ascii_lower(digest.substr(0, kDigestBytes + 1));
}

// A script's metadata, which is stored as the content type of its key.
struct ScriptLabel {
  uint64_t age = 0;  // load order, since keys in an overlay have no revisions
  // A bit for each database in which the script was loaded. A caller sees the script if it may read one of
  // them. 0: it was loaded before protocol::kRedis74, and all callers see it.
  uint16_t databases = 0;

  [[nodiscard]] static ScriptLabel of(const KeyView& script) {
    Reader in(script.content_type);
    ScriptLabel label{in.u64()};
    if (in.remaining() > 0) label.databases = in.u16();
    return label;
  }
  [[nodiscard]] std::string encoded() const {
    std::string bytes;
    Writer out(bytes);
    out.u64(age);
    if (databases != 0) out.u16(databases);
    return bytes;
  }
};
static_assert(limits::kRedisDatabases <= std::numeric_limits<decltype(ScriptLabel::databases)>::digits);

struct CachedScript {
  ScriptLabel label;
  std::string key;
  size_t bytes = 0;
};

uint16_t database_bit(int64_t database) {
  return static_cast<uint16_t>(1U << static_cast<unsigned>(database));
}

// The subset of the bit mask `databases` in which the caller may do `action`.
uint16_t permitted_among(Call& c, uint16_t databases, Action action) {
  uint16_t permitted = 0;
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    if ((databases & database_bit(database)) == 0) continue;
    c.spend(limits::kRedisFindWork);
    if (c.permits(redis_database(c.context.application, database), action))
      permitted |= database_bit(database);
  }
  return permitted;
}

// Empty unless the caller may see the script.
Value find_script(Call& c, std::string_view digest) {
  Value script = c.find(kScriptsNamespace, script_key(c, digest));
  const uint16_t databases = script ? ScriptLabel::of(script.item.view()).databases : 0;
  const bool is_visible = databases == 0 || (databases & database_bit(c.context.database)) != 0 ||
                          permitted_among(c, databases, Action::kRead) != 0;
  return is_visible ? script : Value();
}

// The application's scripts, the oldest first.
std::vector<CachedScript> cached_scripts(Call& c) {
  std::vector<CachedScript> all;
  const std::string prefix = script_key(c, "");
  c.keys.for_each(kScriptsNamespace, prefix, [&](const KeyView& entry, bool exists) {
    c.spend(limits::kRedisFindWork);
    if (exists && entry.key.starts_with(prefix))
      all.push_back({ScriptLabel::of(entry), std::string(entry.key), entry.value.size()});
    return entry.key.starts_with(prefix);
  });
  std::ranges::stable_sort(all, {}, [](const CachedScript& script) { return script.label.age; });
  return all;
}

void forget_script(Call& c, const CachedScript& script) {
  c.spend(limits::kRedisChangeWork);
  c.keys.put(kScriptsNamespace, script.key, {});
}

void store_script(Call& c, std::string_view key, std::string_view text, const ScriptLabel& label) {
  c.spend(limits::kRedisChangeWork, text.size());
  c.keys.put(kScriptsNamespace, key, {Item(KeyView{key, text, label.encoded()})});
}

void keep_script(Call& c) {
  if (c[2].size() > limits::kWideValueBytesMax) fail_too_large(limits::kWideValueBytesMax);
  const std::string key = script_key(c, c[1]);
  const uint16_t own = c.context.version >= protocol::kRedis74 ? database_bit(c.context.database) : 0;
  c.out.ok();
  if (const Value known = c.find(kScriptsNamespace, key)) {
    const ScriptLabel label = ScriptLabel::of(known.item.view());
    if (label.databases != 0 && (label.databases & own) == 0)
      store_script(c, key, known.item.view().value,
                   {label.age, static_cast<uint16_t>(label.databases | own)});
    return;
  }
  const std::vector<CachedScript> all = cached_scripts(c);
  size_t bytes = c[2].size();
  for (const CachedScript& script : all) bytes += script.bytes;
  size_t bytes_max = limits::kScriptsBytesMax;
  if (c.context.version >= protocol::kCountedMemory)
    bytes_max = std::min(bytes_max, c.keys.state().held_bytes_max(c.context.application).value_or(SIZE_MAX));
  for (size_t i = 0; i < all.size() && (all.size() - i >= limits::kScriptsMax || bytes > bytes_max);
       bytes -= all[i++].bytes)
    forget_script(c, all[i]);
  store_script(c, key, c[2], {all.empty() ? 0 : all.back().label.age + 1, own});
}

void script_text(Call& c) {
  const Value script = find_script(c, c[1]);
  script ? c.text(script.item.view().value) : c.out.null();
}

void script_exists(Call& c) {
  c.out.array(c.count() - 2);
  for (const std::string_view digest : c.from(2)) c.number(find_script(c, digest) ? 1 : 0);
}

// It unloads scripts from the databases that the caller may write. A script that has no databases may be in
// use in any of them, so only a caller that may write all of them removes it.
void script_flush(Call& c) {
  if (c.count() > 3 || (c.count() == 3 && !c.is(2, "sync") && !c.is(2, "async")))
    fail("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  const uint16_t writable = c.context.version >= protocol::kRedis74
                                ? permitted_among(c, kAllDatabases, Action::kWrite)
                                : kAllDatabases;
  for (const CachedScript& script : cached_scripts(c)) {
    const uint16_t loaded = script.label.databases;
    const auto left = static_cast<uint16_t>((loaded == 0 ? kAllDatabases : loaded) & ~writable);
    if (left == 0) {
      forget_script(c, script);
    } else if (loaded != 0 && left != loaded) {
      const Value stored = c.find(kScriptsNamespace, script.key);
      store_script(c, script.key, stored.item.view().value, {script.label.age, left});
    }
  }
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
