// How a command is read and found, and how it finds what earlier ones have changed.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/redis/commands.h"
#include "core/state/redis/overlay.h"
#include "core/state/redis/redis_ops.h"

namespace patronus::redis::redis_lookups_test {
namespace {

using Views = std::vector<std::string_view>;

TEST(RedisLookups, CommandsOfAnyLengthAreUnpackedUpToAMalformedOne) {
  const Views all{"a", "", "c", "d", "e", "f", "g", "h", "i", "j"};
  for (size_t count = 1; count <= all.size(); ++count) {
    const Words args = Words(all).first(count);
    std::string packed;
    for (int i = 0; i < 3; ++i) pack(packed, args);
    packed.pop_back();
    Unpacker commands(packed);
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(std::ranges::equal(commands.next(), args)) << count;
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(commands.next().empty()) << count;
  }
}

TEST(RedisLookups, EachCommandIsFoundInEitherCase) {
  for (const Family& family : families()) {
    for (const CommandInfo& command : family.commands) {
      std::string upper(command.name);
      for (char& c : upper) c = static_cast<char>(std::toupper(c));
      for (const std::string_view name : {command.name, std::string_view(upper)}) {
        const size_t bar = name.find('|');
        EXPECT_EQ(find_command(Views{name.substr(0, bar), name.substr(bar + 1)}), &command) << name;
      }
    }
  }
  for (const Views& args : {Views{""}, Views{"se"}, Views{"`reply"}, Views{"object"}, Views{"object", ""},
                            Views{"object", "get"}, Views{"object|freq"}, Views{"object|freq", "freq"}})
    EXPECT_EQ(find_command(args), nullptr) << args[0];
}

TEST(RedisLookups, AnOverlayRollsBackChangesWhetherOrNotTheyWereLookedUp) {
  const Keys state;
  Overlay keys(&state);
  const auto put = [&](std::string_view key, std::string_view value) {
    keys.put("n", key, {Item(KeyView{key, value})});
  };
  const auto get = [&](std::string_view key) {
    const Value value = keys.find("n", key);
    return std::string(value ? value.item.view().value : "none");
  };
  put("a", "1");
  const Overlay::Mark mark = keys.mark();
  put("a", "2");
  put("b", "3");
  EXPECT_EQ(get("a") + get("b"), "23");
  keys.clear("n");
  put("c", "4");
  keys.roll_back(mark);
  put("d", "5");
  EXPECT_EQ(keys.count("n"), 2U);
  keys.put("n", "d", {});
  EXPECT_EQ(get("a") + get("b") + get("c") + get("d"), "1nonenonenone");
}

}  // namespace
}  // namespace patronus::redis::redis_lookups_test
