#include "io/storage/archive/tasks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/archive.h"

namespace patronus::archive {
namespace {

using Value = decltype(JobResult::value);

template <typename T>
Value value_of(Result<T>&& result) {
  if (!result.ok()) return result.error();
  return std::move(*result);
}

Value value_of(Result<>&& result) { return result.ok() ? Value() : Value(result.error()); }

struct Running {
  const Job& job;
  backup::Objects& objects;
  Machine& machine;
  Archive& archive;

  Value operator()(const Survey& task) const {
    if (task.needs_copies) {
      const backup::Listing listed = TRY(objects.list(job.cluster.hex()));
      if (std::ranges::count(listed.folders, job.node) == 0)
        return Error::not_found("the node does not see the copies of its database there");
    }
    return value_of(survey(archive, task.known, job.node));
  }

  Value operator()(const Append& task) const {
    const SegmentName name = task.segment.name(job.node);
    return value_of(archive.store(name.path(), serialized(task.segment, name.bytes + limits::kKiB)));
  }

  Value operator()(const StoreBase& task) const {
    return value_of(store_base(archive, TRY(machine.copy_state()), task.follows_gap, task.part_bytes));
  }

  Value operator()(const Prune& task) const {
    return Pruned{TRY(prune(archive, task.now, job.target.retention))};
  }

  Value operator()(const Verify& task) const {
    ReplayHooks hooks = machine.replay_hooks();
    hooks.has_memory = [&, has = hooks.has_memory](uint64_t bytes) {
      return bytes <= task.memory_max && (!has || has(bytes));
    };
    return verify(archive, task.bases_max, hooks);
  }

  Value operator()(const Replay& task) const {
    const auto write = [&](std::string_view bytes) { return machine.write_snapshot(bytes); };
    const Replayed replayed = TRY(replay(archive, task.point, machine.replay_hooks(), write));
    TRY(machine.keep_snapshot(replayed.snapshot));
    return replayed;
  }

  Value operator()(const ChangeQuery& query) const { return value_of(list_changes(archive, query)); }

  Value operator()(const Probe&) const {
    const std::string path = "test-" + job.node;
    std::string plain;
    TRY(archive.store(path, job.node));
    TRY(archive.load(path, plain));
    TRY(archive.remove(path));
    TRY(archive.bases());
    return {};
  }
};

}  // namespace

JobResult run(const Job& job, backup::Objects& objects, Machine& machine) {
  Archive archive(objects, job.cluster, job.keys);
  archive.on_expect = [&machine](std::vector<std::string> names) { machine.expect(std::move(names)); };
  return {job.ticket, std::visit(Running{job, objects, machine, archive}, job.task)};
}

}  // namespace patronus::archive
