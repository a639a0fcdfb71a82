// Nodes that archive to a target in memory, with the real tasks.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/target_archiver.h"
#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::target_archivers {

using namespace std::chrono_literals;
using namespace archived_history;
using Lane = api::TargetArchiver::Lane;

struct TestNode {
  NodeId id;
  bool leads = false;
  bool reaches_target = true;
  bool is_trusted = true;
  Log log{{}};
  Index checkpoint = {};
  std::optional<api::TargetArchiver> archiver = {};
  int appends = 0;
};

// Three nodes that have all entries at once. The first one leads.
class TargetArchivers : public ::testing::Test, archive::Machine, backup::Objects {
 protected:
  TargetArchivers() {
    target_.name = "s3";
    target_.kind = backup::TargetKind::kS3;
    target_.retention = 24h;
    target_.sync_interval = 1s;
    history_.grow_to(10);
    start_nodes();
  }
  void start_nodes() {
    nodes_ = {{"a", true}, {"b"}, {"c"}};
    for (TestNode& node : nodes_) node.log = Log(history_.entries);
  }

  // With a write in each second, if it `writes`.
  void run(Duration time, bool writes = false) {
    for (const Instant end = now_ + time; now_ < end;) {
      now_ = now_ + limits::kArchiveTick;
      history_.now = {history_.now.lease_ms + 100, history_.now.wall_ms + 100};
      if (writes && history_.now.lease_ms % 1'000 == 0) write();
      for (TestNode& node : nodes_) step(node);
    }
  }
  void write() {
    history_.grow_to(history_.last().value + 1);
    for (TestNode& node : nodes_) node.log.append({&history_.entries.back(), 1}, PersistId{++persists_});
  }
  void take_checkpoints() {
    for (TestNode& node : nodes_) node.checkpoint = history_.last();
  }
  void compact(TestNode& node) {
    node.log.persisted(PersistId{persists_});
    while (node.log.base_index() < node.log.last_index()) node.log.compact_first();
  }
  // As far as its archiver allows.
  void compact_unneeded(TestNode& node) {
    const Index last = node.archiver->needs_log_after(node.log).value_or(node.log.last_index());
    node.log.persisted(PersistId{persists_});
    while (node.log.base_index() < last) node.log.compact_first();
  }
  void write(int entries) {
    for (int i = 0; i < entries; ++i) write();
  }
  void remove_all(const std::string& folder) {
    std::erase_if(objects_.all, [&](const auto& object) { return object.first.contains(folder); });
  }
  std::vector<archive::BaseName> bases() { return *archive::Archive(objects_, kCluster).bases(); }
  void expect_complete() {
    archive::Archive archive(objects_, kCluster, {keys_.front()});
    const auto result = replay_to(archive);
    ASSERT_TRUE(result.ok()) << result.message();
    EXPECT_EQ(result->state_hash, history_.hash(history_.last().value));
  }
  // The replay to the revision before a base, or to the last one, needs each entry since the previous base.
  void expect_no_gap() {
    archive::Archive archive(objects_, kCluster, {keys_.front()});
    std::set<Index> starts{history_.last().next()};
    for (const auto& base : bases()) starts.insert(base.index);
    for (Index revision = bases().at(0).index; revision <= history_.last(); revision = revision.next()) {
      if (!starts.contains(revision) && !starts.contains(revision.next()) && revision.value % 13 != 0)
        continue;
      const auto result = replay_to(archive, {.revision = revision});
      ASSERT_TRUE(result.ok()) << "revision " << revision.value << ": " << result.message();
    }
  }

  ArchivedHistory history_{0};
  sim::MemoryObjects objects_;
  backup::Target target_;
  ArchivePace pace_;
  archive::KeyRing keys_{key_named('a')};
  std::vector<TestNode> nodes_;
  Duration list_delay_{};
  Work work_ = 0;  // of all entries
  int writes_ = 0;
  int lists_ = 0;
  api::ArchiveRecord record_;  // in the nodes' state
  bool reports_uploads_ = true;
  bool is_full_ = false;
  bool refuses_removals_ = false;

 private:
  void step(TestNode& node) {
    const api::ArchivedNode view{.log = node.log,
                                 .cluster = kCluster,
                                 .applied = history_.last(),
                                 .state_hash = history_.hash(history_.last().value),
                                 .checkpoint = node.checkpoint,
                                 .leads = node.leads,
                                 .is_fresh = true,
                                 .is_trusted = node.is_trusted,
                                 .rank = static_cast<size_t>(&node - nodes_.data()),
                                 .secret = keys_.front().secret,
                                 .now = now_,
                                 .cluster_time = history_.now,
                                 .is_alone = nodes_.size() == 1,
                                 .applied_work = work_};
    if (!node.archiver) node.archiver.emplace(target_, false, pace_, view);
    node.archiver->remember(record_);
    record_ = node.archiver->desired_record(view, false).value_or(record_);
    for (const TestNode& other : nodes_) {
      const auto report = other.archiver && &other != &node ? other.archiver->upload_report() : std::nullopt;
      if (report && reports_uploads_) node.archiver->hear(*report);
    }
    for (const Lane lane : {Lane::kLog, Lane::kBulk}) {
      std::optional<archive::Task> task = node.archiver->next(lane, view);
      if (!task) continue;
      node.appends += node.reaches_target && std::holds_alternative<archive::Append>(*task) ? 1 : 0;
      copied_ = node.checkpoint;
      const archive::Job job{1, 0, target_, {}, kCluster, node.id, keys_, std::move(*task)};
      node.archiver->finish(lane,
                            node.reaches_target ? archive::run(job, *this, *this)
                                                : archive::JobResult{1, Error::temporary("away")},
                            view);
    }
    if (node.archiver->take_checkpoint_request()) node.checkpoint = history_.last();
    if (node.archiver->missing_entries(view) > 0) write();
  }

  // Machine
  Result<archive::BaseSource> copy_state() override { return history_.state(copied_.value); }
  Result<> write_snapshot(std::string_view) override { return {}; }
  Result<> keep_snapshot(const Snapshot&) override { return {}; }
  archive::ReplayHooks replay_hooks() override { return {}; }
  // Objects
  Result<backup::Listing> list(const std::string& folder) override {
    ++lists_;
    return objects_.list_some(folder, [&](const std::string& name) { return listed_from_[name] <= now_; });
  }
  Result<> write(const std::string& name, std::string_view bytes) override {
    if (is_full_) return Error::failed("the bucket is full");
    ++writes_;
    listed_from_[name] = now_ + list_delay_;
    return objects_.write(name, bytes);
  }
  Result<std::optional<std::string>> read(const std::string& name, size_t most) override {
    return objects_.read(name, most);
  }
  Result<> remove(const std::string& name) override {
    return refuses_removals_ ? Error::denied("AccessDenied") : objects_.remove(name);
  }

  Instant now_ = Instant{} + 1h;
  uint64_t persists_ = 0;
  Index copied_;
  std::map<std::string, Instant> listed_from_;
};

}  // namespace patronus::target_archivers
