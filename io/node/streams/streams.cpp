#include "io/node/streams/streams.h"

#include <algorithm>
#include <optional>
#include <string>

#include "io/base/limits.h"
#include "io/node/limits.h"

namespace patronus {
namespace {

// Not earlier, so that a client isn't sent many small pieces.
bool has_read_enough(const http::Outlet& outlet) {
  return outlet.unwritten() <= limits::kStreamUnwrittenMax / 2;
}

}  // namespace

void Streams::add(ConnId conn, http::Outlet& outlet, std::unique_ptr<Stream> stream, Owner owner) {
  Place& place = places_[conn];
  place.outlet = &outlet;
  place.stream = std::move(stream);
  place.share = owner.shares->take(owner.user, 1);
  place.owner = std::move(owner);
  wake(conn);
}

void Streams::wake(ConnId conn) {
  const auto at = places_.find(conn);
  if (at != places_.end() && !std::exchange(at->second.is_woken, true))
    woken_.add(at->second.owner.application, conn);
}

void Streams::remove(ConnId conn) {
  const auto at = places_.find(conn);
  if (at == places_.end()) return;
  schedule(conn, at->second, Instant::never());
  at->second.owner.shares->give_back(at->second.owner.user, at->second.share);
  places_.erase(at);
}

bool Streams::received(ConnId conn, std::string_view bytes, Now now) {
  const auto at = places_.find(conn);
  if (at == places_.end() || !at->second.outlet->is_taken_over()) return false;
  at->second.stream->received(bytes, now);
  wake(conn);
  return true;
}

void Streams::written(ConnId conn) {
  const auto at = places_.find(conn);
  if (at == places_.end() || !at->second.waits_for_reader || !has_read_enough(*at->second.outlet)) return;
  at->second.waits_for_reader = false;
  wake(conn);
}

void Streams::serve(Now now, bool drains) {
  if (drains && !std::exchange(drains_, true)) {
    for (const auto& [conn, place] : places_) wake(conn);
  }
  while (!due_.empty() && due_.begin()->first <= now.mono) {
    const ConnId conn = due_.begin()->second;
    schedule(conn, places_.at(conn), Instant::never());
    wake(conn);
  }
  budget_.renew();
  const TurnBudget::Piece piece(budget_);
  for (size_t left = woken_.size(); left > 0 && !budget_.is_spent(); --left)
    meter_.add(limits::kRequestWork +
               take_turn(woken_.take(), now, drains_) / limits::kJsonBytesWrittenPerWork);
}

size_t Streams::take_turn(ConnId conn, Now now, bool drains) {
  const auto at = places_.find(conn);
  if (at == places_.end()) return 0;
  Place& place = at->second;
  place.is_woken = false;
  const size_t unread = std::min(place.outlet->unwritten(), limits::kStreamUnwrittenMax);
  place.waits_for_reader = unread == limits::kStreamUnwrittenMax;
  if (place.waits_for_reader && !drains) return 0;
  // Messages wait until here, so a client that reads no replies causes none.
  size_t taken = 0;
  for (; taken < limits::kStreamMessagesPerTurn; ++taken) {
    const std::optional<std::string> message = place.outlet->take_message();
    if (!message) break;
    meter_.add(limits::kRequestWork + work_of_bytes(message->size()));
    place.stream->received(*message, now);
  }
  std::string out;
  const Stream::Next next = place.stream->turn(
      {now, limits::kStreamUnwrittenMax - unread, drains, place.outlet->is_input_done()}, out);
  place.outlet->set_stream_bytes(limits::kStreamBytes + place.stream->memory_bytes());
  if (std::exchange(place.stream->has_missed_changes, false) && missed_) missed_(conn, now);
  if (!out.empty()) place.outlet->append(now.mono, out);
  if (next == Stream::Next::kEnd) place.outlet->finish(now.mono, place.stream->ending());
  if (!out.empty() || next == Stream::Next::kEnd) touch_(conn);
  if (next == Stream::Next::kEnd) {
    remove(conn);
    return out.size();
  }
  schedule(conn, place, place.stream->deadline());
  if (next == Stream::Next::kWait && taken < limits::kStreamMessagesPerTurn) return out.size();
  place.waits_for_reader = !has_read_enough(*place.outlet);
  if (!place.waits_for_reader) wake(conn);
  return out.size();
}

void Streams::schedule(ConnId conn, Place& place, Instant due) {
  if (place.due != Instant::never()) due_.erase({place.due, conn});
  place.due = due;
  if (due != Instant::never()) due_.emplace(due, conn);
}

Instant Streams::deadline() const {
  if (!woken_.empty()) return Instant{};
  return due_.empty() ? Instant::never() : due_.begin()->first;
}

}  // namespace patronus
