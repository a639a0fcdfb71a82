// forge-checkpoint DIRECTORY OLD NEW replaces the end OLD of the keys' values in a stopped node's checkpoint
// by NEW, and makes hash and checksums fit.
#include <iostream>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/state/store.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/load_state.h"

namespace patronus {
namespace {

int forge(const std::string& directory, const std::string& from, const std::string& to) {
  auto store = *CheckpointStore::open(checkpoint_path(directory), 1024 * limits::kMiB);
  const auto about = *store.about();
  if (!about) return 1;
  StoreLoader loader(about->end.base);
  std::vector<Row> forged;
  const Result<> done = store.read([&](std::string_view key, std::string_view stored) {
    std::string value(stored);
    if (static_cast<RowKind>(key.front()) == RowKind::kKey && value.ends_with(from)) {
      value.replace(value.size() - from.size(), from.size(), to);
      forged.push_back({std::string(key), RowValue{value, {}}});
    }
    return loader.add(key, value);
  });
  if (!done.ok() || forged.empty()) return 1;
  const auto state = *std::move(loader).finish(std::nullopt);
  const bool is_written = store.begin().ok() && store.write(forged).ok() &&
                          store.commit(about->incarnation, state.checkpoint_end()).ok();
  return is_written ? 0 : 1;
}

}  // namespace
}  // namespace patronus

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape)
  const std::vector<std::string> args(argv, argv + argc);
  if (args.size() == 4) return patronus::forge(args[1], args[2], args[3]);
  std::cerr << "usage: forge-checkpoint DIRECTORY OLD NEW\n";
  return 2;
}
