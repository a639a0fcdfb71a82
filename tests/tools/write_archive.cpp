// write-archive FOLDER writes a small archive there, and states.txt with the revision, time and hash of each
// state that it has. tests/e2e/releases/make_fixtures.py keeps them. The bytes of the objects are random.
#include <filesystem>
#include <fstream>

#include "core/base/protocol.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "tests/io/storage/archive/archived_history.h"

int main(int count, char** arguments) {  // NOLINT(bugprone-exception-escape)
  using namespace patronus;
  using namespace archived_history;
  if (count != 2) return 2;
  const std::filesystem::path folder = std::filesystem::absolute(arguments[1]);
  std::filesystem::create_directories(folder);
  backup::Target target;
  target.path = folder.string();
  const std::unique_ptr<backup::Objects> objects = backup::open_objects(target);
  auth::OpensslCrypto secret(kFixtureSecret);
  archive::Archive archive(*objects, kCluster, {archive::key_of(secret)});

  ArchivedHistory history(60'000);
  history.grow_to(6);
  history.write(RaiseVersionOp{protocol::kNewest});
  history.grow_to(20);
  (void)add_base(archive, history.state(4));
  (void)add_base(archive, history.state(12));
  (void)add_base(archive, history.state(18), true);
  (void)add_segment(archive, history.segment(3, 8));
  // A node that catches up knows no hashes, and its segments overlap those of another node.
  archive::Segment late = history.segment(7, 14);
  late.before.state_hash.reset();
  late.state_hash.reset();
  (void)add_segment(archive, late, "b");
  (void)add_segment(archive, history.segment(19, 20));

  std::ofstream states(folder / "states.txt");
  for (uint64_t revision = 4; revision <= 20; ++revision) {
    if (revision > 14 && revision < 18) continue;  // the gap
    states << revision << ' ' << history.stamp(revision).wall_ms << ' ' << history.hash(revision) << '\n';
  }
  return states.flush() ? 0 : 1;
}
