#include "io/services/etcd/call.h"

#include <cstdint>
#include <optional>

#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/long_response.h"
#include "io/services/etcd/txn.h"
#include "io/services/keys/leases.h"

namespace patronus::etcd {
namespace {

constexpr size_t kUsualResponseBytes = 256;

}  // namespace

api::AnyRoute method_at(std::string_view path, const api::Object* answer) {
  api::AnyRoute route(contract::Route<>{path, http::Method::kPost});
  route.answer = answer;
  route.body = &kMessage;
  route.translate = translate_problem;
  return route;
}

Responder::Responder(api::View& view, const api::Call& call)
    : node(&view),
      encoding(call.rpc ? Encoding::kProtobuf : Encoding::kJson),
      ns(call.caller ? view.gateway.etcd_namespace(*call.caller) : kSharedEtcdNamespace) {}

Client::Client(api::View& view, const api::Call& call)
    : Responder(view, call), caller(call.caller.value_or(Caller{})) {}

Header Responder::header(Index revision) const {
  return {node->gateway.cluster_id().words[0], number_of(node->self), revision, node->gateway.term()};
}

std::vector<Gap> Responder::append(std::string& text, Call call, Index revision, const PutFields& put) const {
  const bool is_line = encoding == Encoding::kJson && call == Call::kStream;
  const size_t begin = text.size();
  if (begin == 0) text.reserve(kUsualResponseBytes);
  if (is_line) text += R"({"result":)";
  if (encoding == Encoding::kProtobuf) text.append(grpc::kFrameHeadBytes, '\0');
  Out out(encoding, numbering(), text);
  put_header(out, header(revision));
  put(out);
  out.finish();
  if (is_line) text += "}\n";
  std::vector<Gap> gaps = out.take_gaps();
  if (encoding == Encoding::kJson) return gaps;
  size_t bytes = text.size() - begin - grpc::kFrameHeadBytes;
  for (const Gap& gap : gaps) bytes += gap.bytes;
  text.replace(begin, grpc::kFrameHeadBytes, grpc::frame_head(bytes));
  return gaps;
}

http::Response Responder::response(std::string&& messages) const {
  if (encoding == Encoding::kJson) return api::json_response(200, std::move(messages));
  return {.headers = {}, .body = std::move(messages)};
}

http::Response Responder::respond(Index revision, const PutFields& put) const {
  std::string body;
  append(body, Call::kSingle, revision, put);
  return response(std::move(body));
}

ClientWrite Client::write(BatchOp&& batch) const {
  batch.ns = ns;
  return write_by(caller, std::move(batch));
}

api::Step Responder::submit(ClientWrite&& write, PutResult&& put) const {
  return api::Write{std::move(write),
                    [client = *this, put = std::move(put)](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome != Outcome::kOk) return failure_of(result);
                      const auto fields = [&](Out& out) { put(out, result); };
                      return send_whole(client, {client, Call::kSingle, result.revision, fields});
                    }};
}

api::Step failure_of(const WriteResult& result) {
  if (const std::optional<Error> error = error_of(result)) return error_response(*error);
  return api::write_problem(result);
}

api::Step read_then(Consistency consistency, std::function<api::Step(Now)>&& answer) {
  ClientRead read;
  read.query = ReachedQuery{};
  read.consistency = consistency;
  return api::Read{std::move(read),
                   [answer = std::move(answer)](const ReadResult&, Now now) { return answer(now); }};
}

LeaseId new_lease(api::View& node) {
  return LeaseId{api::new_lease(node.crypto).value & uint64_t{INT64_MAX}};
}

}  // namespace patronus::etcd
