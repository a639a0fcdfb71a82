// Counted work, and the budgets of a turn.
#include "core/base/work.h"

#include <gtest/gtest.h>

namespace patronus::work_test {
namespace {

int turns_to_pay(Work work) {
  WorkMeter meter;
  TurnBudget budget(meter);
  meter.add(limits::kTurnWork);  // of another kind
  {
    const TurnBudget::Piece outer(budget);
    const TurnBudget::Piece inner(budget);
    meter.add(work);
    EXPECT_EQ(budget.is_spent(), work >= limits::kTurnWork);
  }
  int turns = 0;
  for (; budget.is_spent(); ++turns) budget.renew();
  return turns;
}

TEST(TurnBudgets, LaterTurnsPayForALargePiece) {
  EXPECT_EQ(turns_to_pay(limits::kTurnWork - 1), 0);
  EXPECT_EQ(turns_to_pay(limits::kTurnWork), 1);
  EXPECT_EQ(turns_to_pay(5 * limits::kTurnWork), 5);
  EXPECT_EQ(turns_to_pay(1'000 * limits::kRedisWorkMax), turns_to_pay(limits::kRedisWorkMax));
}

TEST(WorkMeters, ReportProgressByTheWorkDone) {
  WorkMeter meter;
  int reports = 0;
  meter.report_progress_to([&] { ++reports; });
  for (int i = 0; i < 35; ++i) meter.add(limits::kProgressWork / 10);
  EXPECT_EQ(reports, 3);
}

}  // namespace
}  // namespace patronus::work_test
