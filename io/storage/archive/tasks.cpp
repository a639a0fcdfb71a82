#include "io/storage/archive/tasks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/archive.h"

namespace patronus::archive {
namespace {

using Value = decltype(JobResult::value);

template <typename T>
Value value_of(std::variant<T, std::string>&& result) {
  if (auto* failed = std::get_if<std::string>(&result)) return Failure{std::move(*failed)};
  return std::get<T>(std::move(result));
}

Value value_of(Fault&& fault) { return fault ? Value(Failure{std::move(*fault)}) : Value(); }

struct Running {
  const Job& job;
  backup::Objects& objects;
  Machine& machine;
  Archive& archive;

  Value operator()(const Survey& task) const {
    if (task.needs_copies) {
      std::variant<backup::Listing, std::string> listed = objects.list(job.cluster.hex());
      if (auto* failed = std::get_if<std::string>(&listed)) return Failure{std::move(*failed)};
      if (std::ranges::count(std::get<backup::Listing>(listed).folders, job.node) == 0)
        return Failure{"the node does not see the copies of its database there"};
    }
    return value_of(survey(archive, task.known, job.node));
  }

  Value operator()(const Append& task) const {
    const SegmentName name = task.segment.name(job.node);
    return value_of(archive.store(name.path(), serialized(task.segment, name.bytes + limits::kKiB)));
  }

  Value operator()(const StoreBase& task) const {
    std::variant<BaseSource, std::string> source = machine.copy_state();
    if (auto* failed = std::get_if<std::string>(&source)) return Failure{std::move(*failed)};
    return value_of(store_base(archive, std::get<BaseSource>(source), task.follows_gap, task.part_bytes));
  }

  Value operator()(const Prune& task) const {
    std::variant<bool, std::string> pruned = prune(archive, task.now, job.target.retention);
    if (auto* failed = std::get_if<std::string>(&pruned)) return Failure{std::move(*failed)};
    return Pruned{std::get<bool>(pruned)};
  }

  Value operator()(const Verify& task) const {
    ReplayHooks hooks = machine.replay_hooks();
    hooks.has_memory = [&, has = hooks.has_memory](uint64_t bytes) {
      return bytes <= task.memory_max && (!has || has(bytes));
    };
    return verify(archive, task.bases_max, hooks);
  }

  Value operator()(const Replay& task) const {
    std::variant<Replayed, std::string> replayed =
        replay(archive, task.point, machine.replay_hooks(),
               [&](std::string_view bytes) { return machine.write_snapshot(bytes); });
    if (const auto* done = std::get_if<Replayed>(&replayed)) {
      if (Fault fault = machine.keep_snapshot(done->snapshot)) return Failure{std::move(*fault)};
    }
    return value_of(std::move(replayed));
  }

  Value operator()(const ChangeQuery& query) const { return value_of(list_changes(archive, query)); }

  Value operator()(const Probe&) const {
    const std::string path = "test-" + job.node;
    std::string plain;
    Fault fault = archive.store(path, job.node);
    if (!fault) fault = archive.load(path, plain);
    if (!fault) fault = archive.remove(path);
    if (fault) return Failure{std::move(*fault)};
    std::variant<std::vector<BaseName>, std::string> listed = archive.bases();
    if (auto* failed = std::get_if<std::string>(&listed)) return Failure{std::move(*failed)};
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
