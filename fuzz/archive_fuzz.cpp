// The reader of an archive gets random objects, random names, and objects that are rightly encrypted but have
// changed content. It must never crash. Without the secret, no change may give a state that the cluster never
// had.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace {

using namespace patronus;
using namespace archived_history;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

struct Original {
  Original() {
    history.grow_to(7);
    history.write(PutOp{"orders", "key", Blob("value"), "", {}}, Authority{"", "user"});
    std::string commands;
    redis::pack(commands, {"flushall"});
    history.write(RedisOp{.application = "shop", .units = {{0, Blob(std::move(commands))}}});
    archive::Archive archive(objects, kCluster, keys);
    for (const uint64_t index : {2U, 6U}) (void)add_base(archive, history.state(index));
    for (const uint64_t first : {3U, 5U, 7U}) (void)add_segment(archive, history.segment(first, first + 2));
  }

  ArchivedHistory history{200'000};
  archive::KeyRing keys{key_named('a')};
  sim::MemoryObjects objects;
};

// Each three bytes of `edits` are a position and the byte that it gets.
void edit(std::string& bytes, std::string_view edits) {
  for (Reader in(edits); in.remaining() >= 3;) {
    const size_t high = in.u8();
    const size_t position = (high * 256 + in.u8()) % bytes.size();
    bytes[position] = static_cast<char>(in.u8());
  }
}

void try_names(std::string_view name) {
  if (const auto base = archive::BaseName::parse(name)) require(base->path().ends_with(name));
  if (const auto segment = archive::SegmentName::parse(1, name)) require(segment->path().ends_with(name));
}

// A segment gets the name that fits its content, or the reader would refuse it early.
void store_content(archive::Archive& archive, const std::string& path, const std::string& plain) {
  const std::optional<archive::Segment> segment = deserialized<archive::Segment>(plain);
  if (!path.starts_with(archive::kLogFolder) || !segment || segment->entries.empty())
    return require(archive.store(path, plain).ok());
  require(archive.remove(path).ok());
  (void)add_segment(archive, *segment);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Original original;
  if (size < 3) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 3, size - 3);
  sim::MemoryObjects objects = original.objects;
  archive::Archive archive(objects, kCluster, original.keys);
  const auto chosen = std::next(objects.all.begin(), static_cast<ptrdiff_t>(data[1] % objects.all.size()));
  std::string path = chosen->first.substr(archive.full_name("").size());
  const int mode = data[0] % 5;
  if (mode == 0) {
    chosen->second = input;
  } else if (mode == 1) {
    edit(chosen->second, input);
  } else if (mode == 2) {
    try_names(input);
    edit(path, input);
    objects.all.emplace(archive.full_name(path), chosen->second);
  } else {
    std::string plain(input);
    if (mode == 3) {
      require(archive.load(path, plain).ok());
      edit(plain, input);
    }
    store_content(archive, path, plain);
  }

  const uint64_t revision = 1 + data[2] % original.history.last().value;
  for (const archive::Point& point :
       {archive::Point{.revision = Index{revision}}, {.at_ms = original.history.stamp(revision).wall_ms}}) {
    const auto result = replay_to(archive, point);
    const auto* replayed = result.if_ok();
    if (replayed != nullptr && mode <= 2) require(replayed->state_hash == original.history.hash(revision));
  }
  (void)archive::verify(archive, SIZE_MAX, {});
  (void)archive::list_changes(archive, {.namespaces = {"orders", "shop"}});
  (void)archive::survey(archive);
  (void)archive::inspect(archive, limits::kArchivePartBytes);
  const Stamp& now = original.history.now;
  for (const int64_t ms : {3'600'000, 7'200'000})
    (void)archive::merge(archive, {{now.lease_ms + ms, now.wall_ms + ms}});
  (void)archive::prune(archive, original.history.now, Duration{});
  return 0;
}
