#include "io/services/backups/snapshots.h"

#include <utility>

#include "io/contract/backups/snapshots.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/http/syntax.h"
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
    if (!is_snapshot_id(query.id)) return Problem::invalid("bad_snapshot", "invalid snapshot name");
    const std::string sizes =
        "a snapshot part must contain 1 to " + std::to_string(limits::kSnapshotPartBytes) + " bytes";
    if (request.body.empty()) return Problem::invalid("empty_part", sizes);
    if (request.body.size() > limits::kSnapshotPartBytes) return Problem::too_large("body_too_large", sizes);
    query.bytes = request.body;
    query.is_temporary = request.param("temporary") != nullptr;
  }
  const std::string* offset = request.param("offset");
  if (offset == nullptr) return query;
  const std::optional<uint64_t> number = http::parse_number(*offset);
  if (!number) return Problem::bad_request("bad_parameter", "offset must be a number of bytes");
  query.offset = *number;
  return query;
}

Step made_response(SnapshotAnswer&& answer) {
  if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
  return respond_with(snapshot_body(answer.found.front()), 201);
}

Step part_response(SnapshotAnswer&& answer) {
  if (!answer.failure.empty()) return snapshot_failed(std::move(answer.failure));
  if (answer.found.empty())
    return Problem::not_found("no_such_snapshot",
                              "snapshot not found on this node, or the offset is out of range");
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
                            "the snapshot is invalid and was discarded: " + answer.damage);
  }
  if (answer.at_end && !answer.found.empty() && !answer.is_out_of_step)
    return made_response(std::move(answer));
  const std::string wanted = std::to_string(answer.wanted);
  http::Response response;
  if (answer.is_out_of_step) {
    response =
        problem_response(Problem::conflict("wrong_offset", "the next part must start at offset " + wanted)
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

constexpr Parameter kOffset{"offset", integer(0), "The byte offset of the part."};

const Operation kSnapshotOperations[] = {
    {.route = contract::kListSnapshots,
     .id = "listSnapshots",
     .summary = "List the snapshots on this node, newest first",
     .freshness = Freshness::kAny,
     .query = {kAboutNode},
     .results = {{200, "The four most recent snapshots."}},
     .handler = list_snapshots},
    {.route = contract::kMakeSnapshot,
     .id = "makeSnapshot",
     .summary = "Create a snapshot of all acknowledged writes on this node",
     .description = "The snapshot is durable by the time the response arrives. The four most recent "
                    "snapshots are kept. The same state produces the same snapshot on every node.",
     .writes = false,
     .query = {kAboutNode},
     .results = {{201, "Created."}},
     .handler = make_snapshot},
    {.route = contract::kReadSnapshot,
     .id = "readSnapshot",
     .summary = "Download part of a snapshot",
     .description = "Returns up to 1 MiB starting at the offset. Concatenated, the parts form the file that "
                    "`patronusctl snapshot restore` reads. The file contains password hashes and encrypted "
                    "keys, so keep it secret.",
     .freshness = Freshness::kAny,
     .query = {kOffset, kAboutNode},
     .results = {{200,
                  "The part.",
                  {{"X-Patronus-Snapshot-Bytes", kInteger, "The total file size."}},
                  kBytes,
                  "application/octet-stream"}},
     .errors = {404},
     .handler = get_part},
    {.route = contract::kUploadSnapshot,
     .id = "uploadSnapshot",
     .summary = "Upload a snapshot to this node, one part at a time",
     .description =
         "Parts must be between 1 byte and 1 MiB and sent in order. A 409 response reports the offset of the "
         "next part, so an interrupted upload can resume. Once the content matches the snapshot name, the "
         "node stores it like a local snapshot (201). Content that does not match is deleted (422). Only one "
         "upload can run at a time: others are rejected (503) for one minute after its most recent part.",
     .freshness = Freshness::kAny,
     .writes = false,
     .query = {kOffset,
               {"temporary", one_of("1"),
                "Keep the file only for a restore: it is not listed, and replaces no listed snapshot."},
               kAboutNode},
     .body = {.schema = kBytes, .media_type = "application/octet-stream", .is_large = true},
     .results = {{201, "The upload is complete and verified."},
                 {202,
                  "The part was stored.",
                  {{"X-Patronus-Snapshot-Offset", kInteger, "The offset of the next part."}},
                  object<contract::NextPart>()}},
     .errors = {409, 422},
     .handler = put_part},
};

}  // namespace

std::span<const Operation> snapshot_operations() { return kSnapshotOperations; }

}  // namespace patronus::api
