#include "io/services/etcd/long_response.h"

#include <memory>

#include "io/base/limits.h"
#include "io/node/streams/stream.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

class ResponseStream final : public Stream {
 public:
  ResponseStream(Client client, LongResponse response)
      : client_(std::move(client)), response_(std::move(response)), ending_(Stream::ending()) {}

  Next turn(const Turn& turn, std::string& out) override {
    if (turn.drains || !client_.may(Action::kRead)) return Next::kEnd;
    const Progress progress = response_.write_some(turn.room, out);
    if (!progress.is_done && !progress.error) return Next::kContinue;
    ending_ = progress.error.value_or(grpc::Status{});
    return Next::kEnd;
  }
  [[nodiscard]] grpc::Status ending() const override { return ending_; }

 private:
  Client client_;
  LongResponse response_;
  grpc::Status ending_;
};

struct Assembly {
  Responder client;
  LongResponse response;
  std::string body = {};
};

api::Step assemble(const std::shared_ptr<Assembly>& job) {
  const size_t before = job->body.size();
  const Progress progress = job->response.write_some(limits::kEtcdPieceBytes, job->body);
  job->client.store().meter().add((job->body.size() - before) / limits::kJsonBytesWrittenPerWork);
  if (progress.error) return error_response(*progress.error);
  if (progress.is_done) return job->client.response(std::move(job->body));
  // The write is done, so nothing may refuse its response or keep it waiting.
  return api::Pause{Instant{}, [job](api::Pause::Reason reason, Now) -> api::Step {
                      if (reason == api::Pause::Reason::kClientLeft)
                        return api::Problem::unavailable("busy", "the client has disconnected");
                      return assemble(job);
                    }};
}

}  // namespace

LongResponse::LongResponse(const Responder& client, Call call, Index revision, const PutFields& put)
    : client_(client), gaps_(client.append(text_, call, revision, put)) {}

Progress LongResponse::write_some(size_t bytes, std::string& out) {
  const size_t size_max = out.size() + bytes;
  const WorkMeter& meter = client_.store().meter();
  const Work enough = meter.done() + limits::kTurnWork;
  while (next_gap_ < gaps_.size()) {
    Gap& gap = gaps_[next_gap_];
    out.append(text_, written_, gap.at - written_);
    written_ = gap.at;
    Progress progress = fill(gap, size_max, out);
    if (!progress.is_done) return progress;
    gap.next_elements = nullptr;
    needs_comma_ = false;
    if (++next_gap_ < gaps_.size() && (out.size() >= size_max || meter.done() >= enough)) return {};
  }
  out.append(text_, written_);
  return {true};
}

Progress LongResponse::fill(Gap& gap, size_t size_max, std::string& out) {
  const EtcdNumbering& numbering = client_.numbering();
  bool fits = true;
  Progress progress = gap.next_elements(numbering, [&](size_t bytes, const PutFields& put) {
    fits = bytes <= gap.bytes;
    if (!fits) return false;
    gap.bytes -= bytes;
    if (std::exchange(needs_comma_, true) && client_.encoding == Encoding::kJson) out += ',';
    const size_t begin = out.size();
    Out element(client_.encoding, numbering, out);
    put(element);
    element.finish();
    if (client_.encoding == Encoding::kProtobuf) grpc::wrap_field(out, begin, gap.field.number);
    return out.size() < size_max;
  });
  return fits && (!progress.is_done || gap.bytes == 0) ? progress : Progress{false, keys_have_changed()};
}

api::Step send_in_pieces(const Client& client, LongResponse&& response) {
  if (!response.has_gaps()) return client.response(response.take_text());
  return api::BeginStream{client.response({}), std::make_unique<ResponseStream>(client, std::move(response))};
}

api::Step send_whole(const Responder& client, LongResponse&& response) {
  if (!response.has_gaps()) return client.response(response.take_text());
  return assemble(std::make_shared<Assembly>(Assembly{client, std::move(response)}));
}

}  // namespace patronus::etcd
