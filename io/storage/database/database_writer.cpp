#include "io/storage/database/database_writer.h"

#include <algorithm>
#include <utility>

#include "io/base/time_text.h"
#include "io/storage/limits.h"

namespace patronus {

DatabaseWriter::DatabaseWriter(Options options, DatabaseLock&& lock, std::function<void()> notify)
    : options_(std::move(options)), lock_(std::move(lock)), worker_(std::move(notify), [this] { run(); }) {}

void DatabaseWriter::submit(Project&& piece) {
  // A piece that is still here belongs to an earlier opening of the database, and the core knows that it
  // ended.
  worker_.submit([&](Shared& shared) { shared.submitted = std::move(piece); });
}

std::optional<DatabaseWriter::Answer> DatabaseWriter::take_answer() { return worker_.take(&Shared::answers); }

DatabaseFigures DatabaseWriter::figures() const {
  return worker_.locked([](const Shared& shared) { return shared.figures; });
}

void DatabaseWriter::answer(Answer&& one) {
  const auto is_intact = [](const Answer& a) {
    const auto* report = std::get_if<DatabaseReport>(&a);
    return report != nullptr && report->state == DatabaseState::kIntact;
  };
  const bool is_new = worker_.locked([&](Shared& shared) {
    if (!shared.answers.empty() && is_intact(shared.answers.back()) && is_intact(one)) return false;
    shared.answers.push_back(std::move(one));
    return true;
  });
  if (is_new) worker_.notify();
}

void DatabaseWriter::run() {
  while (true) {
    if (!database_ && Clock::now() >= retry_at_) open();
    const auto has_piece = [](const Shared& shared) { return shared.submitted.has_value(); };
    if (!worker_.wait_until(database_ ? next_check_ : retry_at_, has_piece)) return;
    std::optional<Project> piece = worker_.take(&Shared::submitted);
    if (piece && database_ && piece->opening == opening_) take(std::move(*piece));
    if (database_ && Clock::now() >= next_check_) check();
  }
}

void DatabaseWriter::open() {
  if (!volume_.is_mounted())
    return give_up(Error::failed("the volume with " + options_.path + " is no longer mounted"));
  Result<Database> opened = Database::open(options_.path);
  if (!opened.ok()) {
    // DatabaseLock::take() refused files of other programs at the start, so this one appeared later and may
    // be quarantined.
    return give_up(opened.is(ErrorKind::kUnsupported) ? Error::corrupt(opened.message()) : opened.error());
  }
  database_.emplace(std::move(*opened));
  if (const auto failed = database_->check_all(worker_.is_stopping()).failure()) {
    if (failed->kind != ErrorKind::kCancelled) give_up(*failed);
    return;
  }
  next_check_ = Clock::now() + options_.look_interval;
  next_whole_check_ = Clock::now() + options_.check_interval;
  answer(DatabaseReport{DatabaseState::kOpened, ++opening_, ""});
}

void DatabaseWriter::take(Project&& piece) {
  if (const auto failed = write(piece).failure()) return give_up(*failed);
  if (piece.end) {
    worker_.locked([this](Shared& shared) {
      ++shared.figures.transactions;
      shared.figures.bytes = database_->bytes();
    });
  }
  answer(Projected{piece.opening});
}

Result<> DatabaseWriter::write(const Project& piece) {
  if (piece.begins) TRY(database_->begin(piece.all));
  TRY(database_->put(piece.rows));
  if (!piece.end) return {};
  return database_->commit(*piece.end, options_.node_id, wall_now_ms());
}

void DatabaseWriter::check() {
  Result<> done = database_->check();
  const bool is_suspected = done.ok() && database_->is_suspected();
  if (done.ok() && !is_suspected && Clock::now() >= next_whole_check_) {
    done = database_->check_all(worker_.is_stopping());
    next_whole_check_ = Clock::now() + options_.check_interval;
  }
  next_check_ = Clock::now() + (is_suspected ? limits::kDatabaseSuspicionPause : options_.look_interval);
  if (done.ok()) {
    if (!is_suspected) answer(DatabaseReport{DatabaseState::kIntact, opening_, ""});
  } else if (done.is(ErrorKind::kCorrupt)) {
    give_up(done.error());
  }
  // A check that couldn't run says nothing about the database; the next one follows soon.
}

void DatabaseWriter::give_up(const Error& error) {
  // Report first, so that load balancers stop sending requests to this node.
  const DatabaseState state =
      error.kind == ErrorKind::kTemporary ? DatabaseState::kLags : DatabaseState::kDamaged;
  database_.reset();
  retry_at_ = Clock::now() + options_.retry;
  answer(DatabaseReport{state, opening_, error.message});
  if (error.kind != ErrorKind::kCorrupt || !volume_.is_mounted()) return;
  const Result<std::string> aside = quarantine_database(options_.path);
  if (!aside.ok()) return answer(DatabaseReport{state, opening_, error.message + "; " + aside.message()});
  worker_.locked([](Shared& shared) { ++shared.figures.rebuilt; });
  answer(Quarantine{error.message + "; " +
                    (aside->empty() ? "no files were left to quarantine" : "quarantined as " + *aside) +
                    "; rebuilding it from the replicated state"});
  const Clock::time_point now = Clock::now();
  const bool is_soon =
      last_quarantine_ != Clock::time_point{} && now - last_quarantine_ < limits::kDatabasePauseMin + pause_;
  pause_ = is_soon ? std::clamp<Duration>(2 * pause_, limits::kDatabasePauseMin, limits::kDatabasePauseMax)
                   : Duration{};
  last_quarantine_ = now;
  retry_at_ = now + pause_;
}

}  // namespace patronus
