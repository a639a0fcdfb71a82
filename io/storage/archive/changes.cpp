#include "io/storage/archive/changes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "core/state/accounts/api_token.h"
#include "core/state/command.h"
#include "io/storage/archive/log_reader.h"

namespace patronus::archive {
namespace {

constexpr size_t kCommandNameBytesMax = 32;
constexpr uint64_t kSamplesOfSegment = 8;

using NoteChange = std::function<void(const std::string& ns, const std::string& operation)>;

// The name comes from a client, so only letters are kept.
std::string command_name(std::string_view typed) {
  std::string name(typed.substr(0, kCommandNameBytesMax));
  for (char& c : name) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    if (c < 'A' || c > 'Z') c = '_';
  }
  return name;
}

void describe_redis(const RedisOp& op, const std::vector<std::string>& wanted, const NoteChange& note) {
  // Its commands are in earlier entries.
  if (op.staged != 0) return note(redis_database(op.application, op.units.front().database), "large request");
  for (const redis::Unit& unit : op.units) {
    redis::Unpacker commands(unit.commands.view());
    for (redis::Words arguments = commands.next(); !arguments.empty(); arguments = commands.next()) {
      const std::string name = command_name(arguments.front());
      std::string ns = redis_database(op.application, unit.database);
      // These change other databases too, so they show in the list of each.
      if ((name == "FLUSHALL" || name == "SWAPDB") && std::ranges::count(wanted, ns) == 0) {
        for (int64_t number = 0; number < limits::kRedisDatabases; ++number) {
          const std::string other = redis_database(op.application, number);
          if (std::ranges::count(wanted, other) > 0) ns = other;
        }
      }
      note(ns, name);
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

// Empty for what the cluster does by itself, unless that takes keys away.
std::string operation_name(const Command& command) {
  const WriteOp& op = command.op;
  if (!command.authority && !std::holds_alternative<LeaseOp>(op) && !std::holds_alternative<RestoreOp>(op))
    return "";
  const auto* batch = std::get_if<BatchOp>(&op);
  return batch != nullptr ? batch_name(*batch) : std::string(listed_name(op));
}

// The first of the wanted namespaces that has the application's name, or else that name.
std::string namespace_among(const std::vector<std::string>& wanted, const std::string& application) {
  const auto found = std::ranges::find_if(wanted, [&](const std::string& ns) {
    for (int64_t number = 0; number < limits::kRedisDatabases; ++number) {
      if (ns == redis_database(application, number)) return true;
    }
    return ns == application + ".etcd";
  });
  return found == wanted.end() ? application : *found;
}

void describe(const Command& command, const std::vector<std::string>& wanted, const NoteChange& note) {
  if (const auto* redis = std::get_if<RedisOp>(&command.op)) return describe_redis(*redis, wanted, note);
  if (const auto* op = std::get_if<ApplicationOp>(&command.op)) {
    const auto namespace_changed_by = [&](const auto& one) {
      if constexpr (requires { one.name; }) return namespace_among(wanted, one.name);
      return std::string(kApiTokenNamespace);
    };
    return note(std::visit(namespace_changed_by, *op), operation_name(command));
  }
  const std::string* ns = namespace_of(command.op);
  note(ns != nullptr ? *ns : "", operation_name(command));
}

class PageBuilder {
 public:
  explicit PageBuilder(const ChangeQuery& query) : query_(query) {}

  void add(const Entry& entry) {
    if (entry.kind != EntryKind::kCommand || entry.stamp.wall_ms < query_.since_ms) return;
    const std::optional<Command> command = decode_command(entry.payload.view());
    if (!command) return;
    if (std::exchange(second_, entry.stamp.wall_ms / 1000) != entry.stamp.wall_ms / 1000) rows_.clear();
    const std::string caller = command->authority ? command->authority->user : "";
    describe(*command, query_.namespaces, [&](const std::string& ns, const std::string& operation) {
      if (operation.empty() || (!query_.namespaces.empty() && std::ranges::count(query_.namespaces, ns) == 0))
        return;
      const auto [row, is_new] = rows_.try_emplace({caller, ns, operation}, page.changes.size());
      if (is_new) page.changes.push_back({entry.index, entry.stamp.wall_ms, caller, ns, operation, 0});
      ++page.changes[row->second].count;
    });
  }

  ChangePage page;

 private:
  const ChangeQuery& query_;
  int64_t second_ = 0;
  std::map<std::tuple<std::string, std::string, std::string>, size_t> rows_;  // of that second
};

// The first segment that the query needs, by a binary search over the folders; nullopt if there is none.
Result<std::optional<SegmentName>> first_segment(Archive& archive, const ChangeQuery& query) {
  const std::vector<uint64_t> folders = TRY(archive.log_folders());
  std::optional<SegmentName> first;
  for (size_t low = 0, high = folders.size(); low < high;) {
    const size_t middle = low + (high - low) / 2;
    std::vector<SegmentName> segments = TRY(archive.segments(folders[middle]));
    const auto found = std::ranges::find_if(segments, [&](const SegmentName& one) {
      return one.last > query.after && one.wall_ms >= query.since_ms;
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
      if (query.until_ms && entry.stamp.wall_ms > *query.until_ms) return std::move(page);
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
