#include "io/services/redis/long_output.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "core/base/work.h"
#include "io/base/limits.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

size_t chunk_bytes() { return reply_step_work() * limits::kRedisBytesPerWork; }

bool socket_takes_chunk(const Connection& client) {
  return client.long_output->bytes > 0 && client.place.output - client.long_output->bytes < chunk_bytes();
}

}  // namespace

void LongOutputs::add_piece(Connection& client, std::string&& bytes) {
  if (!client.long_output) client.long_output = std::make_unique<LongOutput>();
  client.long_output->bytes += bytes.size();
  table_.set_output(client.place, client.place.output + bytes.size());
  client.long_output->pieces.push_back(std::move(bytes));
}

void LongOutputs::begin_reply(Connection& client, Task&& task, Ran&& ran) {
  client.out().raw(ran.result.reply);
  add_piece(client, std::exchange(client.output, {}));
  const Cost cost{ran.work + limits::kRequestWork, ran.hits, ran.misses, ran.result.reply.size()};
  const std::string application(client.place.application);
  client.long_output->reply = LongReply{std::move(ran.rest), std::move(task), cost, application};
  replies_.try_emplace(application);
}

void LongOutputs::end_reply(Connection& client) {
  if (!client.long_output || !client.long_output->reply) return;
  auto waiting = replies_.extract(client.long_output->reply->application);
  for (PostponedReads::Read& read : waiting.mapped()) resumed_.add(waiting.key(), std::move(read));
  client.long_output->reply.reset();
}

void LongOutputs::queue(ConnId conn, Connection& client) {
  LongOutput& output = *client.long_output;
  if ((output.reply || socket_takes_chunk(client)) && !std::exchange(output.is_queued, true))
    queued_.add(client.place.application, conn);
}

void LongOutputs::serve(Now now) {
  budget_.renew();
  const TurnBudget::Piece piece(budget_);
  while (!queued_.empty() && !budget_.is_spent()) {
    const ConnId conn = queued_.take();
    Connection* client = clients_.find(conn);
    if (client == nullptr) continue;
    Connection& connection = *client;
    LongOutput& output = *connection.long_output;
    output.is_queued = false;
    // Keep writing even if the client reads slowly, since the application's other long replies wait for this
    // one.
    if (output.reply) write_reply_step(connection, now);
    if (socket_takes_chunk(connection)) send_chunk(conn, connection);
    if (output.reply || output.bytes > 0) {
      queue(conn, connection);
    } else {
      connection.long_output.reset();
      clients_.touch(connection);
    }
  }
}

void LongOutputs::write_reply_step(Connection& client, Now now) {
  LongReply& reply = *client.long_output->reply;
  Context context = context_of(gateway_, client, now);
  context.step_work = reply_step_work();
  // No work limit: a step must be able to write an element of any size.
  context.work_max = UINT64_MAX;
  Overlay keys(&gateway_.store().kv());
  std::string bytes;
  Call call(keys, context, bytes);
  const bool is_complete = reply.next_step(call);
  reply.cost.work += call.work();
  reply.cost.sent_bytes += bytes.size();
  add_piece(client, std::move(bytes));
  if (!is_complete) return;
  counter_.count(client, reply.task, client.output.size(), reply.cost);
  end_reply(client);
}

void LongOutputs::send_chunk(ConnId conn, Connection& client) {
  LongOutput& output = *client.long_output;
  std::string& first = output.pieces.front();
  // A step's piece is a little larger than piece_bytes(), and needs no copy.
  const bool is_whole = output.sent_of_first == 0 && first.size() <= 2 * chunk_bytes();
  std::string bytes = is_whole ? std::exchange(first, {}) : first.substr(output.sent_of_first, chunk_bytes());
  const size_t size = bytes.size();
  output.sent_of_first += size;
  if (output.sent_of_first >= first.size()) {
    output.pieces.pop_front();
    output.sent_of_first = 0;
  }
  output.bytes -= size;
  const size_t sent = ports_.write(conn, std::move(bytes));
  table_.set_output(client.place, client.place.output - sent);
  gateway_.meter().add(limits::kSocketWork + work_of_bytes(size));
}

}  // namespace patronus::redis
