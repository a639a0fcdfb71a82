// A copy of rows is that of the moment when it began, however much changes while it is taken.
#include "core/state/row_feed.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "tests/mutant_guard.h"

namespace patronus::row_feed_test {
namespace {

using Rows = std::map<std::string, std::string, std::less<>>;

struct Table {
  Rows rows;

  std::optional<RowValue> row(std::string_view key) const {
    const auto at = rows.find(key);
    return at == rows.end() ? std::nullopt : std::optional(RowValue{at->second, {}});
  }
  std::optional<std::string> key_after(std::string_view key) const {
    const auto next = rows.upper_bound(key);
    return next == rows.end() ? std::nullopt : std::optional(next->first);
  }
};

class Life {
 public:
  explicit Life(uint64_t seed) : random_(seed) {}

  // Returns false if a copy isn't what the rows were when it began.
  bool run() {
    for (int round = 0; round < 10; ++round) {
      change(pick(60));
      const bool all = pick(3) == 0;
      if (all) copy_.clear();
      feed_.begin(all);
      const Rows expected = table_.rows;
      while (feed_.taking()) {
        std::vector<Row> taken;
        RowBudget budget{1 + pick(9), 1 + pick(60)};
        feed_.take(table_, budget, taken);
        for (Row& row : taken) {
          if (all && !row.value) return false;
          if (row.value) {
            copy_[row.key] = row.value->text();
          } else {
            copy_.erase(row.key);
          }
        }
        change(pick(8));
      }
      if (copy_ != expected) return false;
    }
    return true;
  }

 private:
  size_t pick(size_t below) { return random_.next() % below; }
  void change(size_t times) {
    for (; times > 0; --times) {
      const std::string key = row_key(RowKind::kUser, "k" + std::to_string(pick(90)));
      feed_.touch(key, table_);
      if (pick(3) == 0) {
        table_.rows.erase(key);
      } else {
        table_.rows[key] = std::to_string(random_.next());
      }
    }
  }

  Random random_;
  Table table_;
  RowFeed feed_;
  Rows copy_;
};

RC_GTEST_PROP(RowFeedProperty, ACopyIsOfOneMoment, (uint64_t seed)) { RC_ASSERT(Life(seed).run()); }

TEST(RowFeedMutants, RowsAreTakenBeforeTheyChange) {
  const test::MutantGuard guard("kNoCopyOnWrite");
  EXPECT_FALSE(Life(1).run());
}

}  // namespace
}  // namespace patronus::row_feed_test
