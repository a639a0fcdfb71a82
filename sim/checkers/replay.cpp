#include "sim/checkers/replay.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/bytes.h"
#include "core/raft/base.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

// All that an effect says, as bytes.
class EffectBytes {
 public:
  std::string of(const Effect& effect) && {
    out_.u64(effect.index());
    std::visit([&](const auto& one) { add(one); }, effect);
    return std::move(bytes_);
  }

 private:
  void add(const Persist&) {}  // see is_same_effect()
  void add(const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      out_.bytes(row.key);
      out_.boolean(row.value.has_value());
      if (row.value) out_.bytes(row.value->text());
    }
  }
  void add(const Checkpoint& piece) {
    out_.boolean(piece.all);
    out_.boolean(piece.is_urgent);
    add(piece.rows);
    if (!piece.end) return;
    encode(out_, piece.end->base);
    out_.u64(piece.end->state_hash);
  }
  void add(const Project& piece) {
    out_.u64(piece.opening);
    out_.boolean(piece.begins);
    out_.boolean(piece.all);
    add(piece.rows);
    if (piece.end) encode(out_, *piece.end);
  }
  void add(const CompactLog& effect) { out_.u64(effect.through.value); }
  void add(const ReadLog& effect) { out_.u64(effect.wanted.value); }
  void add(const MakeSnapshot&) {}
  void add(const Snapshot& snapshot) {
    out_.u64(snapshot.index.value);
    out_.u64(snapshot.hash);
    out_.u64(snapshot.bytes);
  }
  void add(const SendPart& effect) {
    out_.bytes(effect.to);
    add(effect.snapshot);
    out_.u64(effect.offset);
  }
  void add(const WritePart& effect) {
    add(effect.part.snapshot);
    out_.u64(effect.part.offset);
    out_.bytes(effect.part.bytes.view());
  }
  void add(const InstallSnapshot& effect) { add(effect.snapshot); }
  void add(const Send& effect) {
    out_.bytes(effect.to);
    out_.u64(effect.after.value);
    encode_message(bytes_, effect.message);
  }
  void add(const Record& record) {
    WriteResult result;
    result.record = record;
    add(result);
  }
  void add(const WriteResult& result) {
    out_.bytes(encode_result(result));
    out_.boolean(result.maybe_applied);
    for (const redis::UnitResult& unit : result.units) out_.bytes(unit.reply);
  }
  void add(const ReadResult& result) {
    out_.u64(result.failure ? 1 + static_cast<uint64_t>(*result.failure) : 0);
    out_.u64(result.revision.value);
    out_.i64(result.staleness ? result.staleness->count() : -1);
    if (result.record) add(*result.record);
    out_.i64(result.lease_ms);
    out_.u64(result.history.total);
    for (const LeaderChange& change : result.history.changes) out_.u64(change.index.value);
  }
  void add(const TransferResult& result) {
    out_.u64(result.failure ? 1 + static_cast<uint64_t>(*result.failure) : 0);
    out_.bytes(result.old_leader);
    out_.bytes(result.new_leader);
    out_.u64(result.term.value);
    out_.i64(result.took.count());
  }
  void add(const Reply& effect) {
    out_.u64(effect.request.value);
    out_.u64(effect.after.value);
    std::visit([&](const auto& answer) { add(answer); }, effect.answer);
  }
  void add(const Notice& effect) {
    out_.u64(static_cast<uint64_t>(effect.kind));
    out_.bytes(effect.text);
    out_.bytes(effect.x_request_id);
  }
  void add(const Stop& effect) { out_.bytes(effect.reason); }
  void add(const Removed& effect) { out_.bytes(effect.reason); }
  void add(const Quarantine& effect) {
    out_.bytes(effect.reason);
    encode(out_, effect.cluster);
    out_.boolean(effect.saves_state);
  }
  void add(const Redial& effect) { out_.bytes(effect.peer); }
  void add(const TellScripts& effect) {
    out_.u64(effect.process);
    out_.bytes(effect.message);
  }
  void add(const EndScripts& effect) { out_.u64(effect.process); }
  void add(const Announce& effect) {
    for (const News& news : effect.news) out_.bytes(news.space + " " + news.name + " " + news.text);
  }

  std::string bytes_;
  Writer out_{bytes_};
};

bool is_same_effect(const Effect& a, const Effect& b) {
  const auto* write = std::get_if<Persist>(&a);
  const auto* other = std::get_if<Persist>(&b);
  if (write != nullptr && other != nullptr)
    return write->id == other->id && write->hard == other->hard && write->entries == other->entries;
  return EffectBytes().of(a) == EffectBytes().of(b);
}

}  // namespace

Replay::Replay(Boot&& boot, std::string version, Now now)
    : boot_(std::move(boot)), version_(std::move(version)), created_(now) {
  turns_.record();
}

void Replay::before(Now now, const Event* event) {
  now_ = now;
  event_ = event == nullptr ? std::nullopt : std::optional(*event);
  if (event != nullptr) turns_.record();
}

void Replay::after(const Node& first, const Effects& effects) {
  turns_.repeat();
  Effects again;
  if (event_) {
    node_->step(now_, std::move(*event_), again);
  } else {
    node_ = std::make_unique<Node>(std::move(*boot_), version_, created_);
    boot_.reset();
    node_->start(now_, again);
  }
  turns_.stop();
  compare(first, effects, again);
  ++events_;
}

void Replay::compare(const Node& first, const Effects& effects, const Effects& again) const {
  const auto fail = [&](const std::string& what) {
    throw Violation("replay", "event " + std::to_string(events_) + " of " + first.identity().id +
                                  " has other effects when it is repeated: " + what);
  };
  const auto [a, b] =
      std::mismatch(effects.begin(), effects.end(), again.begin(), again.end(), is_same_effect);
  if (a != effects.end() || b != again.end())
    fail("number " + std::to_string(a - effects.begin()) + " of " + std::to_string(effects.size()));
  if (first.deadline() != node_->deadline()) fail("the next deadline");
}

}  // namespace patronus::sim
