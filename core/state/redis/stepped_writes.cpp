#include "core/state/redis/stepped_writes.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/state/redis/collections.h"

namespace patronus::redis {
namespace {

constexpr auto kSteppedNames = std::to_array<std::string_view>(
    {"copy", "ltrim", "sdiffstore", "sinterstore", "sunionstore", "xadd", "xtrim", "zdiffstore",
     "zinterstore", "zrangestore", "zremrangebylex", "zremrangebyrank", "zremrangebyscore", "zunionstore"});

Work work_to_change(size_t elements, size_t bytes) {
  return elements * (limits::kRedisFindWork + limits::kRedisChangeWork) + work_of_bytes(bytes);
}

// An estimate from the mean size of the tree's elements.
Work work_to_change(size_t elements, const Tree& tree) {
  return tree.empty() ? 0 : work_to_change(elements, tree.bytes() / tree.size() * elements);
}

// The leading part of `ranks` that one step can remove.
Ranks ranks_of_step(const Call& c, const Tree& tree, Ranks ranks) {
  Ranks part{ranks.first, ranks.first};
  Work work = 0;
  tree.for_each(ranks.first, ranks.end, false, [&](const Tree::Entry& element) {
    ++part.end;
    work += work_to_change(1, element.key.size() + element.value.size());
    return work < c.context.step_work || MUTANT(kTrimInOneStep);
  });
  return part;
}

// Goes through the elements of several sources.
class SourceWalk {
 public:
  explicit SourceWalk(std::vector<SourceRange> sources) : sources_(std::move(sources)) {}

  // Visits the elements of one step, at least one. Returns true after the last one.
  bool step(Call& c, const std::function<void(size_t source, const Tree::Entry& element)>& visit) {
    const Work enough = c.work() + c.context.step_work;
    for (; next_ < sources_.size(); ++next_) {
      if (c.work() >= enough) return false;
      auto& [tree, ranks] = sources_[next_];
      size_t visited = 0;
      tree.for_each(ranks.first, ranks.first + ranks.size(), false, [&](const Tree::Entry& element) {
        c.spend(limits::kRedisVisitWork);
        visit(next_, element);
        ++visited;
        return c.work() < enough;
      });
      ranks.first += visited;
      if (ranks.size() > 0) return false;
    }
    return true;
  }

 private:
  std::vector<SourceRange> sources_;
  size_t next_ = 0;
};

}  // namespace

bool can_step(std::string_view command, protocol::Version version) {
  return version >= protocol::kSteppedCommands &&
         std::ranges::any_of(kSteppedNames, [&](std::string_view name) { return is_word(command, name); });
}

void resume_command(Call& c) {
  ReplyStep step = std::exchange(c.rest, nullptr);
  if (!step) fail("ERR no command is under way");
  if (!step(c)) c.rest = std::move(step);
}

void remove_ranks_and_finish(Call& c, Object& object, Ranks ranks, bool removes_others, FinishWrite finish) {
  const size_t size = object.ranked().size();
  // remove_ranks() takes time for the smaller part.
  const size_t changed = std::min(ranks.size(), size - ranks.size());
  if (c.context.step_work == 0 || work_to_change(changed, object.ranked()) <= c.context.step_work) {
    remove_ranks(c, object, ranks, removes_others);
    return finish(c, object);
  }
  // The later range is removed first, so that the ranks of the earlier range stay valid.
  std::vector<Ranks> left =
      removes_others ? std::vector<Ranks>{{0, ranks.first}, {ranks.end, size}} : std::vector<Ranks>{ranks};
  std::erase_if(left, [](Ranks part) { return part.size() == 0; });
  c.rest = [key = std::string(object.key), object, left, finish = std::move(finish)](Call& step) mutable {
    object.key = key;
    const Ranks part = ranks_of_step(step, object.ranked(), left.back());
    remove_ranks(step, object, part);
    left.back().end -= part.size();
    if (left.back().size() == 0) left.pop_back();
    left.empty() ? finish(step, object) : step.save(object, {});
    return left.empty();
  };
}

bool needs_steps(const Call& c, std::span<const SourceRange> sources) {
  if (c.context.step_work == 0) return false;
  Work work = 0;
  for (const auto& [tree, ranks] : sources) work += work_to_change(ranks.size(), tree);
  return work > c.context.step_work;
}

// The sources are copies, so the result may replace one of them.
void store_in_steps(Call& c, ValueType type, std::vector<SourceRange> sources, AddElement add) {
  c.rest = [key = std::string(c[1]), event = c.name(), result = Object{{}, type},
            walk = SourceWalk(std::move(sources)), add = std::move(add)](Call& step) mutable {
    result.key = key;
    const bool is_done = walk.step(
        step, [&](size_t source, const Tree::Entry& element) { add(step, result, source, element); });
    if (is_done) {
      step.replace(result, event);
    } else if (!result.empty()) {
      step.save(result, {});
    }
    return is_done;
  };
}

// The head describes the whole copy from the first step on, so the quota is checked at once.
void copy_in_steps(Call& c, std::string_view ns, const KeyView& content, const Collection& elements) {
  c.rest = [ns = std::string(ns), item = Item(content), walk = SourceWalk({{elements.rows}}),
            copy = Collection(), id = uint64_t{0}](Call& step) mutable {
    KeyView key = item.view();
    const bool is_done = walk.step(step, [&](size_t, const Tree::Entry& row) {
      step.spend(limits::kRedisChangeWork, row.key.size() + row.value.size());
      if (!copy.add_row(key.type, row, step.context.version)) fail("ERR this value can't be copied");
    });
    if (id == 0) id = step.keys.new_collection_id();
    CollectionHead head = CollectionHead::of(key.head);
    head.id = id;
    const std::string encoded = head.encoded();
    key.head = encoded;
    step.put(ns, key, copy);
    if (!is_done) return false;
    step.notify(ns, 'g', "copy_to", key.key);
    step.number(1);
    return true;
  };
}

}  // namespace patronus::redis
