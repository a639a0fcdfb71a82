// The dashboard's database on a real disk: it holds the rows and readable tables made from them, equal rows
// aren't written again, and every kind of damage is detected.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/node/database_copy.h"
#include "io/storage/limits.h"
#include "tests/core/state/table_life.h"
#include "tests/io/storage/database_fixture.h"

namespace patronus::database_test {
namespace {

using test::DatabaseDirectory;
using test::fill;
using test::open_database;
using test::sql;

const std::atomic<bool> kGoOn = false;

// All content that other programs read.
std::string dump(const std::string& path) {
  std::string all = sql(path, "SELECT hex(key), hex(value) FROM state_rows ORDER BY key");
  for (const char* table : {"sites", "endpoints", "policies", "paths", "audit"})
    all += std::string(table) + "\n" + sql(path, "SELECT * FROM " + std::string(table) + " ORDER BY 1, 2");
  return all;
}

TEST(DatabaseTest, HoldsReadableTables) {
  const DatabaseDirectory directory;
  Store store;
  Database database = open_database(directory.path());
  const auto apply = [&](TableOp op) {
    static uint64_t sequence = 0;
    ++sequence;
    const Entry entry{
        store.applied().next(), Term{3}, EntryKind::kCommand, Stamp{5, 1'700'000'000'123},
        Blob(encode_command({{Incarnation{1}, sequence, sequence}, {}, WriteOp{std::move(op)}}))};
    return store.apply(entry).result.outcome;
  };
  test::TableLife life(1);
  life.live(store, 1);
  const SiteFields site{"Vienna", {{"10.0.0.1:7000", "fiber", 1'500'000}, {"10.0.0.2:7000", "lte", 0}}, 2};
  ASSERT_EQ(apply(PutSiteOp{"s1", true, site, {}}), Outcome::kOk);
  ASSERT_EQ(apply(PutSiteOp{"s2", true, {"Graz", {{"10.0.1.1:7000", "fiber", 0}}, 1}, {}}), Outcome::kOk);
  PolicyFields policy{"voice", true, "s1", "s2", PathPreference::kLoss, {}, {}, {}};
  policy.max_latency_us = 45'500;
  policy.max_loss_ppm = 12'500;
  ASSERT_EQ(apply(PutPolicyOp{"p1", true, policy, {}}), Outcome::kOk);
  VerdictsOp verdicts;
  verdicts.endpoints = {{"s1", "10.0.0.2:7000", true, 1'700'000'000'100}};
  verdicts.paths = {
      {{"s1", "10.0.0.1:7000", "s2", "10.0.1.1:7000"}, PathStatus::kDegraded, 12'345, 678, 15'000, 61}};
  ASSERT_EQ(apply(verdicts), Outcome::kOk);
  fill(database, store);
  const std::string& path = directory.path();
  EXPECT_EQ(sql(path, "SELECT id, name, key_generation, created_at, create_revision, version FROM sites"),
            "s1|Vienna|2|2023-11-14T22:13:20.123Z|2|1\ns2|Graz|1|2023-11-14T22:13:20.123Z|3|1\n");
  EXPECT_EQ(sql(path,
                "SELECT site_id, address, position, interface_type, cost_per_gb, reachable, last_seen FROM "
                "endpoints"),
            "s1|10.0.0.1:7000|0|fiber|1.5|NULL|NULL\n"
            "s1|10.0.0.2:7000|1|lte|0.0|1|2023-11-14T22:13:20.100Z\n"
            "s2|10.0.1.1:7000|0|fiber|0.0|NULL|NULL\n");
  EXPECT_EQ(
      sql(path,
          "SELECT id, name, enabled, source_site, destination_site, prefer, max_latency_ms, max_jitter_ms, "
          "max_packet_loss_pct FROM policies"),
      "p1|voice|1|s1|s2|loss|45.5|NULL|1.25\n");
  EXPECT_EQ(sql(path,
                "SELECT source_endpoint, destination_endpoint, status, latency_ms, jitter_ms, "
                "packet_loss_pct, score, "
                "id = '" +
                    path_id(verdicts.paths[0].key) + "' FROM paths"),
            "10.0.0.1:7000|10.0.1.1:7000|degraded|12.345|0.678|1.5|61|1\n");
  EXPECT_EQ(
      sql(path, "SELECT key, value FROM meta WHERE key LIKE 'applied%' OR key IN ('schema', 'node_id')"),
      "applied_index|" + std::to_string(store.applied().value) +
          "\napplied_lease_ms|5\napplied_term|3\napplied_wall_ms|1700000000123\nnode_id|a\nschema|1\n");
  EXPECT_EQ(sql(path, "PRAGMA user_version"), "1\n");
  EXPECT_EQ(sql(path, "PRAGMA journal_mode"), "wal\n");
  EXPECT_EQ(database.check().message(), "");
  EXPECT_EQ(database.check_all(kGoOn).message(), "");
}

// A second passes between two changes.
TEST(DatabaseTest, ColumnsFollowEachChange) {
  const DatabaseDirectory directory;
  Database database = open_database(directory.path());
  Tables tables;
  AuditLog audit;
  Base base;
  const auto after = [&](const TableOp& op, const std::string& question) {
    base.index = base.index.next();
    base.stamp.wall_ms += 1'000;
    EXPECT_EQ(tables.apply(op, base.index, base.stamp).outcome, Outcome::kOk);
    Project piece;
    piece.begins = piece.all = true;
    piece.end = base;
    const auto add = [&](std::string_view key, const RowValue& value) {
      piece.rows.push_back({std::string(key), value});
    };
    for_each_row(tables, add);
    for_each_row(audit, add);
    EXPECT_EQ(test::write(database, piece).message(), "");
    return sql(directory.path(), question);
  };
  const std::string revisions = "unixepoch(created_at), create_revision, mod_revision, version";
  const SiteFields site{"Vienna", {{"10.0.0.1:7000", "fiber", 0}}, 1};
  audit.add({Index{1}, 9'000, "u", "site.update", "s1", "in words"});
  EXPECT_EQ(
      after(PutSiteOp{"s2", true, {"Graz", {{"10.0.1.1:7000", "lte", 0}}, 1}, {}}, "SELECT * FROM audit"),
      "1|1970-01-01T00:00:09.000Z|u|site.update|s1|in words\n");
  EXPECT_EQ(after(PutSiteOp{"s1", true, {"Wien", {}, 1}, {}}, "SELECT count(*) FROM endpoints"), "1\n");
  EXPECT_EQ(after(PutSiteOp{"s1", false, site, {}}, "SELECT " + revisions + " FROM sites WHERE id = 's1'"),
            "2|2|3|2\n");
  PolicyFields policy{"voice", false, "s1", "s2", PathPreference::kScore, {}, 1'500, 0};
  EXPECT_EQ(after(PutPolicyOp{"p", true, policy, {}},
                  "SELECT enabled, prefer, max_latency_ms, max_jitter_ms, max_packet_loss_pct FROM policies"),
            "0|score|NULL|1.5|0.0\n");
  policy.prefer = PathPreference::kLatency;
  EXPECT_EQ(after(PutPolicyOp{"p", false, policy, {}}, "SELECT prefer, " + revisions + " FROM policies"),
            "latency|4|4|5|2\n");
  policy.prefer = PathPreference::kCost;
  policy.enabled = true;
  EXPECT_EQ(after(PutPolicyOp{"p", false, policy, {}}, "SELECT prefer FROM policies"), "cost\n");
  VerdictsOp verdicts;
  verdicts.endpoints = {{"s1", "10.0.0.1:7000", false, 0}};
  EXPECT_EQ(
      after(verdicts, "SELECT reachable, unixepoch(since), last_seen FROM endpoints WHERE site_id = 's1'"),
      "0|7|NULL\n");
  const std::string path = "SELECT source_site, destination_site, status, unixepoch(since) FROM paths";
  verdicts.paths = {{{"s1", "10.0.0.1:7000", "s2", "10.0.1.1:7000"}, PathStatus::kUp, 1, 1, 1, 1}};
  EXPECT_EQ(after(verdicts, path), "s1|s2|up|8\n");
  verdicts.paths[0].status = PathStatus::kDown;
  EXPECT_EQ(after(verdicts, path), "s1|s2|down|9\n");
}

// Random operations, transactions and restarts on two nodes: the tables are equal and intact, whatever led to
// them.
RC_GTEST_PROP(DatabaseProperty, TablesFollowTheState, (uint64_t seed)) {
  test::TableLife life(seed);
  const DatabaseDirectory directory;
  const DatabaseDirectory other;
  Store store;
  std::optional<Database> database(open_database(directory.path()));
  Projector projector(1 + life.pick(20));
  Instant now{1'000'000'000};
  uint64_t opening = 1;
  projector.opened(opening, store);
  for (int i = 0; i < 40; ++i) {
    life.live(store, life.pick(25));
    now = now + limits::kProjectionHeartbeat;
    Effects effects;
    projector.step(now, store, Index{}, effects);
    if (effects.empty()) continue;
    const auto& piece = std::get<Project>(effects.front());
    if (life.pick(12) == 0) {
      // The process ends during a transaction.
      projector.lost(store);
      database.reset();
      database.emplace(open_database(directory.path()));
      projector.opened(++opening, store);
      continue;
    }
    RC_ASSERT(test::write(*database, piece).ok());
    projector.taken(opening, now);
  }
  while (!projector.is_current(store)) {
    now = now + limits::kProjectionInterval;
    Effects effects;
    projector.step(now, store, Index{}, effects);
    RC_ASSERT(test::write(*database, std::get<Project>(effects.front())).ok());
    projector.taken(opening, now);
  }
  const Result<> done = database->check_all(kGoOn);
  if (!done.ok()) RC_FAIL(done.message());
  Database fresh = open_database(other.path());
  fill(fresh, store);
  const std::string theirs = dump(other.path());
  RC_ASSERT(dump(directory.path()) == theirs);
}

TEST(DatabaseTest, EqualRowsAreNotWrittenAgain) {
  const DatabaseDirectory directory;
  test::TableLife life(3);
  Store store;
  life.live(store, 400);
  {
    Database database = open_database(directory.path());
    fill(database, store);
  }
  Database database = open_database(directory.path());
  const int64_t before = database.changes();
  fill(database, store);
  // This also counts the temporary keys.
  EXPECT_EQ(database.changes() - before, static_cast<int64_t>(test::projected_rows(store).size()));
  const std::string wal = directory.path() + "-wal";
  const auto size = std::filesystem::file_size(wal);
  fill(database, store);
  EXPECT_EQ(std::filesystem::file_size(wal), size) << "nothing at all goes to the disk";
  EXPECT_EQ(database.check_all(kGoOn).message(), "");
}

TEST(DatabaseTest, RowsThatTheStateLacksAreDeleted) {
  const DatabaseDirectory directory;
  test::TableLife life(4);
  Store other;
  life.live(other, 300);
  Database database = open_database(directory.path());
  fill(database, other);
  test::TableLife mine(5);
  Store store;
  mine.live(store, 200);
  fill(database, store);
  const DatabaseDirectory fresh;
  Database clean = open_database(fresh.path());
  fill(clean, store);
  EXPECT_EQ(dump(directory.path()), dump(fresh.path()));
}

TEST(DatabaseTest, AnUnfinishedTransactionHasNoEffect) {
  const DatabaseDirectory directory;
  test::TableLife life(6);
  Store store;
  life.live(store, 200);
  Database database = open_database(directory.path());
  fill(database, store);
  const std::string before = dump(directory.path());
  life.live(store, 50);
  std::vector<Row> rows;
  store.for_each_projected_row(
      [&](std::string_view key, const RowValue& value) { rows.push_back({std::string(key), value}); });
  ASSERT_EQ(database.begin(true).message(), "");
  ASSERT_EQ(database.put(rows).message(), "");
  EXPECT_EQ(dump(directory.path()), before);
  database.abandon();
  EXPECT_EQ(database.check_all(kGoOn).message(), "") << "it is still what was committed";
  ASSERT_EQ(database.begin(false).message(), "") << "and another may begin";
}

// Kinds of damage, and whether the cheap check detects them.
struct Damage {
  const char* name;
  std::function<void(const std::string& path)> strike;
  bool is_cheap;
};

void overwrite(const std::string& path, uint64_t offset, const std::string& bytes) {
  const int fd = ::open(path.c_str(), O_WRONLY);
  ASSERT_GE(fd, 0);
  ASSERT_EQ(::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset)),
            static_cast<ssize_t>(bytes.size()));
  ::close(fd);
}
// Damage that no check of page structures detects.
void flip_a_value(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  const std::string content((std::istreambuf_iterator<char>(in)), {});
  const size_t at = content.find("Site to be found");
  ASSERT_NE(at, std::string::npos);
  overwrite(path, at, "s");
}

const Damage kDamages[] = {
    {"zeros over the first MiB",
     [](const std::string& path) { overwrite(path, 0, std::string(limits::kMiB, '\0')); }, true},
    {"zeros over the header", [](const std::string& path) { overwrite(path, 0, std::string(100, '\0')); },
     true},
    {"truncated",
     [](const std::string& path) {
       (void)::truncate(path.c_str(), static_cast<off_t>(std::filesystem::file_size(path) / 2));
     },
     true},
    {"truncated to nothing", [](const std::string& path) { (void)::truncate(path.c_str(), 0); }, true},
    {"deleted", [](const std::string& path) { std::filesystem::remove(path); }, true},
    {"replaced",
     [](const std::string& path) {
       std::filesystem::copy_file(path, path + ".copy");
       std::filesystem::rename(path + ".copy", path);
     },
     true},
    {"a page in the middle",
     [](const std::string& path) {
       const uint64_t pages = std::filesystem::file_size(path) / kPageBytes;
       overwrite(path, pages / 2 * kPageBytes, std::string(kPageBytes, '\xa5'));
     },
     false},
    {"one letter of a value", flip_a_value, false},
    {"an added audit record",
     [](const std::string& path) { test::edit(path, "INSERT INTO audit VALUES(0, '', '', '', '', '')"); },
     false},
    {"an added row",
     [](const std::string& path) { test::edit(path, "INSERT INTO state_rows VALUES(x'15', x'00')"); }, false},
    {"an added endpoint",
     [](const std::string& path) {
       test::edit(path,
                  "INSERT INTO endpoints VALUES('s9', '10.0.0.9:7000', 0, 'lte', 0.5, NULL, NULL, NULL)");
     },
     false},
};

class DatabaseDamage : public ::testing::TestWithParam<Damage> {};

TEST_P(DatabaseDamage, IsFound) {
  const DatabaseDirectory directory;
  test::TableLife life(8);
  Store store;
  life.live(store, 300);
  for (uint64_t i = 0; i < 300; ++i) {
    const Entry entry{
        store.applied().next(), Term{1}, EntryKind::kCommand, Stamp{1, 1'800'000'000'000},
        Blob(encode_command(
            {{Incarnation{1}, 10'000 + i, 10'000 + i},
             {},
             TableOp{PutSiteOp{
                 "x" + std::to_string(i), true, {"Site to be found " + std::to_string(i), {}, 1}, {}}}}))};
    (void)store.apply(entry);
  }
  Database database = open_database(directory.path());
  fill(database, store);
  // Data that is only in the WAL can't be damaged in the file, so it is moved there first.
  test::checkpoint(directory.path());
  ASSERT_EQ(database.check().message(), "");
  ASSERT_EQ(database.check_all(kGoOn).message(), "");
  GetParam().strike(directory.path());
  Result<> found;
  for (int i = 0; i < limits::kDatabaseSuspicions && found.ok(); ++i) found = database.check();
  EXPECT_EQ(!found.ok(), GetParam().is_cheap);
  if (found.ok()) found = database.check_all(kGoOn);
  ASSERT_TRUE(!found.ok());
  EXPECT_EQ(found.error().kind, ErrorKind::kCorrupt) << found.message();
  EXPECT_NE(found.message().find(directory.path()), std::string::npos) << found.message();
}

INSTANTIATE_TEST_SUITE_P(All, DatabaseDamage, ::testing::ValuesIn(kDamages), [](const auto& damage) {
  std::string name = damage.param.name;
  std::replace(name.begin(), name.end(), ' ', '_');
  return name;
});

// Shows why the check needs more than SELECT 1.
TEST(DatabaseTest, SelectOneFindsNoZeros) {
  const DatabaseDirectory directory;
  test::TableLife life(8);
  Store store;
  life.live(store, 100);
  Database database = open_database(directory.path());
  fill(database, store);
  overwrite(directory.path(), 0, std::string(limits::kMiB, '\0'));
  EXPECT_EQ(sql(directory.path(), "SELECT 1"), "1\n");
  EXPECT_FALSE(database.check().ok());
}

TEST(DatabaseTest, ACheckCanBeCancelled) {
  const DatabaseDirectory directory;
  test::TableLife life(9);
  Store store;
  life.live(store, 3'000);
  Database database = open_database(directory.path());
  fill(database, store);
  const std::atomic<bool> stop = true;
  EXPECT_TRUE(database.check_all(stop).is(ErrorKind::kCancelled));
}

}  // namespace
}  // namespace patronus::database_test
