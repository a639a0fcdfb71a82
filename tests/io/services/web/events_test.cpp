// The cluster's events: who watches them must learn that a backup was restored, and no more than a role
// allows.
#include "io/services/web/events.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/state/store.h"
#include "io/services/web/event_finder.h"
#include "tests/io/services/api_node.h"

namespace patronus::events_test {
namespace {

Configuration cluster(uint64_t id) {
  return {{{id, id}}, {{"a", Incarnation{id}, "a:1", "a:2", MemberState::kVoter}}};
}

// What a client hears that has seen everything up to `seen`.
std::string heard(const Store& store, Index seen) {
  test::ApiNode api;
  Events events(*api.services().bundled);
  EventReader reader(1, seen, true, store, Now{}, events);
  websocket::Connection to;
  (void)reader.send(to, 1000);
  std::string bytes;
  to.take_output(bytes);
  return bytes;
}

TEST(Events, AreResetForWhoSawTheLostCluster) {
  Base base;
  base.index = base.configuration_index = Index{1'000};
  base.configuration = cluster(1);
  Result<Store> loaded = StoreLoader(base).finish(std::nullopt);
  ASSERT_TRUE(loaded.ok()) << loaded.message();
  auto& store = *loaded;
  (void)store.apply(
      {Index{1'001}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(cluster(2)))});
  const Command put{{Incarnation{1}, 1, 1}, {}, PutOp{"n", "k", Blob("v"), "", {}}};
  (void)store.apply({Index{1'002}, Term{1}, EntryKind::kCommand, {}, Blob(encode_command(put))});
  EXPECT_NE(heard(store, Index{900}).find("\"reset\""), std::string::npos) << "the backup may be older";
  EXPECT_EQ(heard(store, Index{1'002}), "");
  EXPECT_NE(heard(store, Index{2'000}).find("\"reset\""), std::string::npos);
}

TEST(Events, TellOnlyAdministratorsWhoAdmittedANode) {
  Base base;
  base.index = base.configuration_index = Index{1};
  base.configuration = cluster(1);
  auto store = *StoreLoader(base).finish(std::nullopt);
  (void)store.apply(
      {Index{2}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(cluster(1)))});
  const Command admit{{Incarnation{1}, 1, 1}, {}, AdmitNodeOp{"b", {}, "b:1", "b:2", "the-gatekeeper", {}}};
  (void)store.apply({Index{3}, Term{1}, EntryKind::kCommand, {}, Blob(encode_command(admit))});
  const std::vector<ClusterEvent> events = EventFinder().find(store);
  ASSERT_EQ(events.size(), 2U) << "one for everybody, and the audit record";
  for (const ClusterEvent& event : events)
    EXPECT_EQ(event.text.find("the-gatekeeper") != std::string::npos, event.is_for_admins) << event.text;
}

}  // namespace
}  // namespace patronus::events_test
