#include "io/programs/patronusctl/etcd/importer.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/leases/lease_ops.h"
#include "io/base/json/writer.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/key_pages.h"

namespace patronus::ctl::from_etcd {
namespace {

constexpr size_t kImportBatchBytes = limits::kMiB / 2;

// What is compared of a key.
struct Content {
  Content(std::string_view value, uint64_t own_lease) : lease(own_lease) {
    SHA256(reinterpret_cast<const unsigned char*>(value.data()), value.size(), digest.data());
  }
  friend bool operator==(const Content&, const Content&) = default;

  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  uint64_t lease;
};
using Contents = std::map<std::string, Content, std::less<>>;

// Whether it may wait for a lock or in an election: clients name such keys after their lease.
bool is_candidate(const SourceKey& one) {
  if (one.lease == 0) return false;
  const auto id = static_cast<int64_t>(one.lease);
  std::array<char, 20> digits{};
  const std::string_view hex(digits.data(), std::to_chars(digits.begin(), digits.end(), id, 16).ptr);
  return one.key.ends_with(hex) || one.key.ends_with(std::to_string(id));
}

class Importer {
 public:
  Importer(Source& source, Cluster& cluster, const ImportWish& wish, ImportReport& report)
      : source_(source), cluster_(cluster), wish_(wish), report_(report) {}

  void run() {
    const Contents present = read_namespace();
    report_.revision =
        source_.for_each_key(wish_.prefix, true, [&](const SourceKey& one) { copy(one, present); });
    write_waiting();
    // The oldest candidate wins, so each gets a revision of its own.
    for (const auto& [created, one] : candidates_) write({&one, 1});
    if (wish_.prefix.empty()) copy_other_leases();
    verify();
    look_for_changes();
  }

 private:
  struct Waiting {
    std::string key;
    std::string value;
    uint64_t lease = 0;
  };

  void mismatch(Difference::Kind kind, std::string_view key, std::string reason) {
    report_.mismatches.push_back({kind, {}, contract::AnyBytes::of(key), std::move(reason)});
  }

  Contents read_namespace() {
    Contents all;
    read_keys(cluster_, wish_.ns, nullptr, [&](const contract::KeyItem& item) {
      std::string key = item.key.bytes();
      const uint64_t lease = lease_id(item.lease_text()).value_or(LeaseId{}).value;
      if (key.starts_with(wish_.prefix)) all.emplace(std::move(key), Content(item.value.bytes(), lease));
    });
    return all;
  }

  HttpReply post(std::string_view path, std::string body) {
    Question question = question_to(http::Method::kPost, path, {});
    question.body = std::move(body);
    question.is_safe_to_repeat = true;
    return cluster_.ask(question);
  }

  // It keeps its id, and gets its whole time again. Returns false if it has ended.
  bool copy_lease(uint64_t lease) {
    if (const auto known = leases_.find(lease); known != leases_.end()) return known->second;
    const std::optional<int64_t> seconds = source_.lease_seconds(lease);
    if (!seconds) return leases_[lease] = false;
    std::string body;
    json::Writer(body)
        .begin_object()
        .field("ID", static_cast<int64_t>(lease))
        .field("TTL", std::min(*seconds, limits::kKeyTtlSecondsMax))
        .finish();
    const HttpReply reply = post("/v3/lease/grant", std::move(body));
    // It exists if an earlier import was interrupted.
    if (reply.status != 200 && reply.status != 412) {
      if (reply.status == 0) throw Stop{explain(reply), ""};
      throw Stop{reply.status == 403 ? kNotAllowed : kError,
                 "a lease can't be copied: " + text_of(json_of(reply), "message")};
    }
    ++report_.leases;
    return leases_[lease] = true;
  }

  void copy_other_leases() {
    const std::optional<std::vector<uint64_t>> all = source_.leases();
    if (!all)
      return print_warning("this user may not list etcd's leases, so those without keys are left out");
    for (const uint64_t lease : *all) {
      copy_lease(lease);
      progress_.tell(seen_.size(), "copied; leases follow");
    }
  }

  void copy(const SourceKey& one, const Contents& present) {
    seen_.emplace_hint(seen_.end(), one.key, one.lease);
    progress_.tell(seen_.size(), "read from etcd");
    std::optional<std::string> fault = new_key_fault(one.key);
    if (one.value.size() > limits::kWideValueBytesMax)
      fault = "its value has more than " + std::to_string(limits::kWideValueBytesMax) + " bytes";
    if (fault) return mismatch(Difference::Kind::kNotCopied, one.key, *fault);
    const Content content(one.value, one.lease);
    const auto there = present.find(one.key);
    if (there != present.end() && there->second != content && !wish_.replaces)
      return mismatch(Difference::Kind::kExists, one.key, "it exists with another value or lease");
    if (one.lease != 0 && !copy_lease(one.lease)) {
      ++report_.expired;
      return;
    }
    expected_.emplace_hint(expected_.end(), one.key, content);
    if (there != present.end() && there->second == content) {
      ++report_.unchanged;
      return;
    }
    if (is_candidate(one)) {
      candidates_.emplace(one.create_revision,
                          Waiting{std::string(one.key), std::string(one.value), one.lease});
      return;
    }
    const size_t bytes = one.key.size() + one.value.size();
    if (waiting_.size() == limits::kBatchOpsMax || waiting_bytes_ + bytes > kImportBatchBytes)
      write_waiting();
    waiting_.push_back({std::string(one.key), std::string(one.value), one.lease});
    waiting_bytes_ += bytes;
  }

  // Returns false, and writes nothing, if a lease has ended.
  bool write(std::span<const Waiting> keys) {
    contract::Batch batch;
    for (const Waiting& one : keys) {
      batch.then.push_back({"put", contract::AnyBytes::coded(one.key), contract::AnyBytes::coded(one.value),
                            std::string(kValueType), 0, one.lease == 0 ? "" : to_hex(one.lease)});
    }
    const HttpReply reply = cluster_.ask(to(contract::kRunBatch, wish_.ns).with(batch).repeatable());
    if (reply.status == 404 && problem_of(reply).code == "lease_not_found") return false;
    if (reply.status != 200) throw Stop{explain(reply), ""};
    report_.copied += keys.size();
    return true;
  }

  // verify() counts the keys whose lease has ended.
  void write_waiting() {
    if (!waiting_.empty() && !write(waiting_)) {
      for (const Waiting& one : waiting_) write({&one, 1});
    }
    waiting_.clear();
    waiting_bytes_ = 0;
  }

  bool has_ended_here(uint64_t lease) {
    const HttpReply reply =
        post("/v3/lease/timetolive", R"({"ID":)" + std::to_string(static_cast<int64_t>(lease)) + "}");
    return reply.status == 200 && text_of(json_of(reply), "TTL") == "-1";
  }

  void verify() {
    const Contents found = read_namespace();
    for (const auto& [key, content] : expected_) {
      const auto there = found.find(key);
      if (there != found.end() && there->second == content) {
        ++report_.verified;
      } else if (there == found.end() && content.lease != 0 && has_ended_here(content.lease)) {
        ++report_.expired;
      } else {
        mismatch(Difference::Kind::kDiffers, key,
                 there == found.end() ? "it is missing in the cluster" : "it differs in the cluster");
      }
    }
    report_.others = static_cast<size_t>(
        std::ranges::count_if(found, [&](const auto& one) { return !seen_.contains(one.first); }));
  }

  // Keys of leases end by themselves, also if all clients are stopped.
  void look_for_changes() {
    size_t count = 0;
    source_.for_each_key(wish_.prefix, false, [&](const SourceKey& one) {
      progress_.tell(++count, "checked for changes");
      if (one.mod_revision > report_.revision)
        mismatch(Difference::Kind::kChanged, one.key, "it was written in etcd during the copy");
      if (const auto known = seen_.find(one.key); known != seen_.end()) seen_.erase(known);
    });
    for (const auto& [key, lease] : seen_) {
      if (lease == 0) mismatch(Difference::Kind::kChanged, key, "it was deleted in etcd during the copy");
    }
  }

  Source& source_;
  Cluster& cluster_;
  const ImportWish& wish_;
  ImportReport& report_;
  KeyProgress progress_;
  std::map<std::string, uint64_t, std::less<>> seen_;  // the source's keys, with their leases
  Contents expected_;
  std::map<uint64_t, bool> leases_;              // whether each lives
  std::multimap<uint64_t, Waiting> candidates_;  // by the revision of their creation
  std::vector<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
};

}  // namespace

void import_keys(Source& source, Cluster& cluster, const ImportWish& wish, ImportReport& report) {
  Importer(source, cluster, wish, report).run();
}

}  // namespace patronus::ctl::from_etcd
