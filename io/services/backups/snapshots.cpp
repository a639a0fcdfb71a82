#include "io/services/backups/snapshots.h"

#include <charconv>
#include <utility>

#include "io/contract/backups/snapshots.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/backups/service.h"
#include "io/storage/snapshot/limits.h"

namespace patronus::api {
namespace {

contract::KeptSnapshot snapshot_body(const SnapshotInfo& info) {
  return {.id = info.id, .revision = info.index, .bytes = info.bytes, .made_ms = info.made.unix_ms};
}

Problem snapshot_failed(std::string&& why) { return Problem::unavailable("snapshot_failed", std::move(why)); }

}  // namespace

Checked<SnapshotQuery> part_query(const http::Request& request) {
  SnapshotQuery query;
  query.task = is_read(request.method) ? SnapshotTask::kPart : SnapshotTask::kKeep;
  query.id = request.path_param("id");
  if (!is_read(request.method)) {
    if (!is_snapshot_id(query.id)) return Problem::invalid("bad_snapshot", "no snapshot has this name");
    const std::string sizes =
        "a part of a snapshot has 1 to " + std::to_string(limits::kSnapshotPartBytes) + " bytes";
    if (request.body.empty()) return Problem::invalid("empty_part", sizes);
    if (request.body.size() > limits::kSnapshotPartBytes) return Problem::too_large("body_too_large", sizes);
    query.bytes = request.body;
  }
  const std::string* offset = request.param("offset");
  if (offset == nullptr) return query;
  const auto [end, error] = std::from_chars(offset->data(), offset->data() + offset->size(), query.offset);
  if (offset->empty() || error != std::errc() || end != offset->data() + offset->size())
    return Problem::bad_request("bad_parameter", "offset is a number of bytes");
  return query;
}

Step made_response(SnapshotAnswer&& answer) {
  if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
  return respond_with(snapshot_body(answer.found.front()), 201);
}

Step part_response(SnapshotAnswer&& answer) {
  if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
  if (answer.found.empty())
    return Problem::not_found("no_such_snapshot", "this node keeps no such snapshot, or none of that size");
  http::Response response;
  response.headers.push_back({"Content-Type", "application/octet-stream"});
  response.headers.push_back({"X-Patronus-Snapshot-Bytes", std::to_string(answer.found.front().bytes)});
  response.body = std::move(answer.bytes);
  return response;
}

Step kept_response(SnapshotAnswer&& answer, const Origin& origin) {
  if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
  if (!answer.damage.empty()) {
    return Problem::invalid("damaged_snapshot",
                            "the snapshot is not sound and was thrown away: " + answer.damage);
  }
  if (answer.at_end && !answer.found.empty() && !answer.is_out_of_step)
    return made_response(std::move(answer));
  const std::string wanted = std::to_string(answer.wanted);
  http::Response response;
  if (answer.is_out_of_step) {
    response =
        problem_response(Problem::conflict("wrong_offset", "the part that comes next begins at " + wanted)
                             .with_retry()
                             .with_errors({{"offset", "must be " + wanted, json::FieldFault::kInvalid}}),
                         origin);
  } else {
    response = respond_with(contract::NextPart{answer.wanted}, 202);
  }
  response.headers.push_back({"X-Patronus-Snapshot-Offset", wanted});
  return response;
}

namespace {

Step list_snapshots(BackupService&, Call&, Now) {
  return AskSnapshots{SnapshotQuery{}, [](SnapshotAnswer&& answer, Now) -> Step {
                        if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
                        contract::List<contract::KeptSnapshot> list;
                        for (const SnapshotInfo& info : answer.found)
                          list.items.push_back(snapshot_body(info));
                        return respond_with(list);
                      }};
}

Step make_snapshot(BackupService&, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  return AskSnapshots{std::nullopt,
                      [](SnapshotAnswer&& answer, Now) { return made_response(std::move(answer)); }};
}

Step get_part(BackupService&, Call& call, Now) {
  SnapshotQuery query = TRY(part_query(call.request));
  return AskSnapshots{std::move(query),
                      [](SnapshotAnswer&& answer, Now) { return part_response(std::move(answer)); }};
}

Step put_part(BackupService&, Call& call, Now) {
  SnapshotQuery query = TRY(part_query(call.request));
  return AskSnapshots{std::move(query), [origin = call.origin](SnapshotAnswer&& answer, Now) {
                        return kept_response(std::move(answer), origin);
                      }};
}

constexpr Parameter kOffset{"offset", integer(0), "Where the part begins, in bytes."};

const Operation kSnapshotOperations[] = {
    {.route = contract::kListSnapshots,
     .id = "listSnapshots",
     .summary = "The snapshots of this node, the latest first",
     .need = Need::kAdmin,
     .query = {kAboutNode},
     .results = {{200, "The latest four."}},
     .handler = list_snapshots},
    {.route = contract::kMakeSnapshot,
     .id = "makeSnapshot",
     .summary = "Creates a snapshot of everything that is acknowledged, on this node",
     .description =
         "It is durable when the response arrives. The latest four are kept. The same state gives the "
         "same snapshot on every node.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kAboutNode},
     .results = {{201, "Created."}},
     .handler = make_snapshot},
    {.route = contract::kReadSnapshot,
     .id = "readSnapshot",
     .summary = "A part of a snapshot",
     .description =
         "At most 1 MiB from the offset. All parts together are the file that `patronusctl snapshot "
         "restore` reads. It contains password hashes and encrypted keys, so keep it secret.",
     .need = Need::kAdmin,
     .query = {kOffset, kAboutNode},
     .results = {{200,
                  "The part.",
                  {{"X-Patronus-Snapshot-Bytes", kInteger, "The size of the whole file."}},
                  kBytes,
                  "application/octet-stream"}},
     .errors = {404},
     .handler = get_part},
    {.route = contract::kUploadSnapshot,
     .id = "uploadSnapshot",
     .summary = "Uploads a snapshot to this node, one part at a time",
     .description =
         "Parts have 1 byte to 1 MiB and arrive in order. 409 names the offset of the next part, so that "
         "an interrupted upload can continue. When the content matches the snapshot's name, the node "
         "keeps it like its own (201). Content that doesn't match is deleted (422). One upload at a "
         "time: others are refused (503) for a minute after its last part.",
     .need = Need::kAdmin,
     .query = {kOffset, kAboutNode},
     .body = {.schema = kBytes, .media_type = "application/octet-stream", .is_large = true},
     .results = {{201, "Complete and intact."},
                 {202,
                  "The part is kept.",
                  {{"X-Patronus-Snapshot-Offset", kInteger, "Where the next part begins."}},
                  object<contract::NextPart>()}},
     .errors = {409, 422},
     .handler = put_part},
};

}  // namespace

std::span<const Operation> snapshot_operations() { return kSnapshotOperations; }

}  // namespace patronus::api
