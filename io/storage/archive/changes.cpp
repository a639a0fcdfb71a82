#include "io/storage/archive/changes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/command.h"
#include "io/storage/archive/log_reader.h"

namespace patronus::archive {
namespace {

constexpr size_t kCommandNameBytesMax = 32;
constexpr uint64_t kSamplesOfSegment = 8;
// The cluster's time may be this far ahead without being set back.
constexpr int64_t kClockToleranceMs = 30'000;

using NoteChange = std::function<void(const std::string& ns, const std::string& operation, const Undo& undo)>;

// The name comes from a client, so only letters are kept.
std::string command_name(std::string_view typed) {
  std::string name = ascii_upper(typed.substr(0, kCommandNameBytesMax));
  std::ranges::replace_if(name, [](char c) { return c < 'A' || c > 'Z'; }, '_');
  return name;
}

// The first of `namespaces` that is a Redis database of the application.
std::optional<std::string> database_among(const std::vector<std::string>& namespaces,
                                          const std::string& application) {
  const auto found = std::ranges::find_if(namespaces, [&](const std::string& ns) {
    return ns == application || first_database_of(ns) == application;
  });
  return found == namespaces.end() ? std::nullopt : std::optional(*found);
}

void describe_redis(const RedisOp& op, const std::vector<std::string>& namespaces, const NoteChange& note) {
  const Undo whole{"app", op.application};
  // The commands of a staged request are in earlier entries.
  if (op.staged != 0)
    return note(redis_database(op.application, op.units.front().database), "large request", whole);
  for (const redis::Unit& unit : op.units) {
    const std::string own = redis_database(op.application, unit.database);
    redis::Unpacker commands(unit.commands.view());
    for (redis::Words arguments = commands.next(); !arguments.empty(); arguments = commands.next()) {
      const std::string name = command_name(arguments.front());
      // These change other databases too, so they show in the list of each.
      if (name == "FLUSHALL" || name == "SWAPDB" || name == "MOVE" ||
          (name == "COPY" && arguments.size() > 4)) {
        note(database_among(namespaces, op.application).value_or(own), name, whole);
      } else {
        note(own, name, {"namespace", own});
      }
    }
  }
}

// A batch with comparisons may have either outcome, so it is named by the worst that it can do.
std::string batch_name(const BatchOp& batch) {
  bool deletes = false;
  bool deletes_range = false;
  bool puts = false;
  const auto look = [&](const std::vector<BatchStep>& steps) {
    for (const BatchStep& step : steps) {
      puts = puts || step.kind == StepKind::kPut;
      deletes = deletes || step.kind == StepKind::kDelete;
      deletes_range = deletes_range || step.kind == StepKind::kDeletePrefix ||
                      (step.kind == StepKind::kDelete && !step.end.empty());
    }
  };
  look(batch.then);
  if (batch.otherwise) look(*batch.otherwise);
  for (const BatchBranch& branch : batch.branches) {
    look(branch.then);
    look(branch.otherwise);
  }
  if (deletes_range) return "delete range";
  if (deletes) return "delete";
  return puts ? "put" : "";
}

// Empty for the cluster's internal writes, unless they can delete keys (lease expiry or a restore).
std::string operation_name(const Command& command) {
  const WriteOp& op = command.op;
  if (!command.authority && !std::holds_alternative<LeaseOp>(op) && !std::holds_alternative<RestoreOp>(op))
    return "";
  const auto* batch = std::get_if<BatchOp>(&op);
  return batch != nullptr ? batch_name(*batch) : std::string(listed_name(op));
}

void describe(const Command& command, const std::vector<std::string>& namespaces, const NoteChange& note) {
  if (const auto* redis = std::get_if<RedisOp>(&command.op)) return describe_redis(*redis, namespaces, note);
  if (const auto* op = std::get_if<ApplicationOp>(&command.op)) {
    const auto name_in = [](const auto& concrete) {
      if constexpr (requires { concrete.name; }) return concrete.name;
      return std::string(kApiTokenNamespace);
    };
    const std::string name = std::visit(name_in, *op);
    const std::string other = std::ranges::contains(namespaces, name + ".etcd") ? name + ".etcd" : name;
    return note(database_among(namespaces, name).value_or(other), operation_name(command),
                std::holds_alternative<RemoveApplicationOp>(*op) ? Undo{"app", name} : Undo{});
  }
  if (const std::string* ns = namespace_of(command.op))
    return note(*ns, operation_name(command), is_system_namespace(*ns) ? Undo{} : Undo{"namespace", *ns});
  const bool is_restored = edits_named_rows(command.op) || std::holds_alternative<RestoreOp>(command.op);
  note("", operation_name(command), {is_restored ? "everything" : "", ""});
}

// Wall time minus lease time. With a correct clock it never falls, and it rises while there is no leader.
int64_t offset_of(const Stamp& stamp) { return stamp.wall_ms - stamp.lease_ms; }

// The stamp's wall time, or the latest time that it can mean if the clock was ahead.
int64_t corrected_ms(const Stamp& stamp, const ChangeQuery& query) {
  const int64_t ahead_ms = offset_of(stamp) - offset_of(query.now.value_or(stamp));
  return stamp.wall_ms - (ahead_ms > kClockToleranceMs ? ahead_ms : 0);
}

class PageBuilder {
 public:
  explicit PageBuilder(const ChangeQuery& query) : query_(query) {}

  void add(const Entry& entry) {
    const int64_t at_ms = corrected_ms(entry.stamp, query_);
    if (entry.kind != EntryKind::kCommand || at_ms < query_.since_ms ||
        at_ms > query_.until_ms.value_or(at_ms))
      return;
    const std::optional<Command> command = decode_command(entry.payload.view());
    if (!command) return;
    if (std::exchange(second_, entry.stamp.wall_ms / 1000) != entry.stamp.wall_ms / 1000) rows_.clear();
    const std::string caller = command->authority ? command->authority->user : "";
    describe(*command, query_.namespaces,
             [&](const std::string& ns, const std::string& operation, const Undo& undo) {
               if (operation.empty() ||
                   (!query_.namespaces.empty() && !std::ranges::contains(query_.namespaces, ns)))
                 return;
               const auto [row, is_new] =
                   rows_.try_emplace({caller, ns, operation, undo.scope}, page.changes.size());
               if (is_new)
                 page.changes.push_back({entry.index, entry.stamp.wall_ms, caller, ns, operation, 0, undo});
               ++page.changes[row->second].count;
             });
  }

  ChangePage page;

 private:
  const ChangeQuery& query_;
  int64_t second_ = 0;
  std::map<std::tuple<std::string, std::string, std::string, std::string>, size_t> rows_;  // of that second
};

// The first segment that the query needs, by a binary search over the folders; nullopt if there is none.
Result<std::optional<SegmentName>> first_segment(Archive& archive, const ChangeQuery& query) {
  const std::vector<uint64_t> folders = TRY(archive.log_folders());
  const int64_t since_lease_ms = query.now ? query.since_ms - offset_of(*query.now) - kClockToleranceMs : 0;
  const uint64_t first_folder = folder_at({std::max<int64_t>(0, since_lease_ms), 0});
  std::optional<SegmentName> first;
  for (size_t low = 0, high = folders.size(); low < high;) {
    const size_t middle = low + (high - low) / 2;
    std::vector<SegmentName> segments = TRY(archive.segments(folders[middle]));
    const auto found = std::ranges::find_if(segments, [&](const SegmentName& segment) {
      return segment.last > query.after && segment.wall_ms >= query.since_ms &&
             segment.folder >= first_folder;
    });
    if (found == segments.end()) {
      low = middle + 1;
    } else {
      first = *found;
      high = middle;
    }
  }
  return first;
}

}  // namespace

std::map<std::string, uint64_t> sample_namespaces(const Segment& segment) {
  const uint64_t share = segment.name("").bytes / kSamplesOfSegment + 1;
  std::map<std::string, uint64_t> bytes;
  uint64_t passed = share / 2;
  for (const Entry& entry : segment.entries) {
    passed += entry.encoded_bytes();
    if (passed < share) continue;
    const std::optional<Command> command =
        entry.kind == EntryKind::kCommand ? decode_command(entry.payload.view()) : std::nullopt;
    const auto* redis = command ? std::get_if<RedisOp>(&command->op) : nullptr;
    const std::string* ns = command ? namespace_of(command->op) : nullptr;
    const bool is_redis = redis != nullptr && !redis->units.empty();
    bytes[is_redis        ? redis_database(redis->application, redis->units.front().database)
          : ns != nullptr ? *ns
                          : ""] += passed - passed % share;
    passed %= share;
  }
  return bytes;
}

Result<ChangePage> list_changes(Archive& archive, const ChangeQuery& query) {
  const std::optional<SegmentName> first = TRY(first_segment(archive, query));
  if (!first) return ChangePage{};
  PageBuilder builder(query);
  ChangePage& page = builder.page;
  LogReader reader(archive, first->folder);
  Index next = query.after ? query.after.next() : first->first;
  // A stamp after `until` may be followed by earlier ones, so the lease time decides where the list ends.
  int64_t lowest_offset = INT64_MAX;
  const std::vector<BaseName> bases = TRY(archive.bases());
  for (const BaseName& base : bases) lowest_offset = std::min(lowest_offset, offset_of(base.stamp));
  size_t bytes = 0;
  for (size_t objects = 0; objects < limits::kArchivePageObjects && bytes < limits::kArchivePageBytes;
       ++objects) {
    Result<std::optional<Segment>> read = reader.read(next);
    if (!read.ok()) {
      if (!reader.resumes_at()) return read.error();
      page.changes.push_back({next, 0, "", "", kGapOperation, reader.resumes_at().value - next.value});
      next = reader.resumes_at();
      continue;
    }
    const auto& segment = *read;
    if (!segment) return std::move(page);
    for (const Entry& entry : segment->entries) {
      if (entry.index < next) continue;
      lowest_offset = std::min(lowest_offset, offset_of(entry.stamp));
      if (query.until_ms && entry.stamp.lease_ms + lowest_offset - kClockToleranceMs > *query.until_ms)
        return std::move(page);
      if (page.changes.size() >= limits::kArchivePageRows) break;
      builder.add(entry);
      bytes += entry.encoded_bytes();
      next = entry.index.next();
    }
    if (page.changes.size() >= limits::kArchivePageRows) break;
  }
  page.cursor = next.prev();
  return std::move(page);
}

}  // namespace patronus::archive
