#include "io/node/streams/socket.h"

#include <algorithm>
#include <utility>

#include "io/base/limits.h"
#include "io/node/limits.h"

namespace patronus {

using websocket::CloseCode;

SocketStream::SocketStream(Permit permit, std::unique_ptr<MessageSource> source, Now now)
    : permit_(std::move(permit)),
      source_(std::move(source)),
      next_check_(now.mono + limits::kSocketCheckInterval) {}

void SocketStream::received(std::string_view bytes, Now) {
  asked_at_ = Instant::never();
  socket_.feed(bytes);
}

Instant SocketStream::deadline() const { return std::min(next_check_, closes_at_); }

void SocketStream::close(CloseCode code, std::string_view reason, Now now) {
  socket_.close(code, reason);
  closes_at_ = std::min(closes_at_, now.mono + limits::kSocketClosePatience);
}

void SocketStream::check(Now now) {
  next_check_ = now.mono + limits::kSocketCheckInterval;
  switch (permit_.check(now)) {
    case Permit::State::kOver:
      return close(CloseCode::kPolicy, "the session or token has expired or been revoked", now);
    case Permit::State::kUnknown:
      return close(CloseCode::kRestart, "this node is isolated; connect to another node", now);
    case Permit::State::kValid:
      break;
  }
  if (now.mono - asked_at_ >= limits::kSocketSilenceMax)
    return close(CloseCode::kNoAnswer, "no response to pings for 20 seconds; reconnect", now);
  asked_at_ = std::min(asked_at_, now.mono);
  socket_.ping();
}

Stream::Next SocketStream::turn(const Turn& turn, std::string& out) {
  const Now now = turn.now;
  if (turn.drains) close(CloseCode::kRestart, "this node is shutting down; connect to another node", now);
  if (!socket_.is_closing() && (now.mono >= next_check_ || permit_.is_over(now))) check(now);
  MessageSource::State state = MessageSource::State::kSentAll;
  if (!socket_.is_closing()) state = source_->send(socket_, turn.room);
  if (state == MessageSource::State::kTooSlow)
    close(CloseCode::kTryLater, "client too slow; reconnect with from_revision", now);
  socket_.take_output(out);
  if (socket_.is_closed() || now.mono >= closes_at_) return Next::kEnd;
  if (socket_.is_closing()) {
    next_check_ = Instant::never();
    closes_at_ = std::min(closes_at_, now.mono + limits::kSocketClosePatience);  // it may close by itself
  }
  return state == MessageSource::State::kHasMore ? Next::kContinue : Next::kWait;
}

}  // namespace patronus
