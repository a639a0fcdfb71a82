// The body of an error (RFC 9457).
#pragma once

#include <string>
#include <vector>

#include "io/contract/fields.h"

namespace patronus::contract {

struct WrongField {
  std::string field;
  std::string reason;
  Object table() { return {{"field", field}, {"reason", reason}}; }
};

struct Problem {
  std::string type;
  std::string title;
  int status = 0;
  std::string code;
  std::string detail;
  std::string request_id;
  bool retryable = false;
  bool maybe_applied = false;
  std::string leader;
  std::vector<std::string> passkey_ids;
  std::vector<WrongField> errors = {};

  Object table() {
    return {
        "Problem",
        {{"type", type},
         {"title", title},
         {"status", status},
         {"code", code, "Machine-readable error code."},
         {"detail", detail, "Human-readable error message."},
         {"request_id", request_id},
         {"retryable", retryable, "Whether the same request may succeed if retried later."},
         {"maybe_applied", maybe_applied, "Whether the request may have taken effect or may still do so."},
         {"leader", leader, kOrNull},
         {"passkey_ids", passkey_ids, kOptional,
          "With second_factor_required: base64url credential IDs for allowCredentials."},
         {"errors", errors}}};
  }
};

}  // namespace patronus::contract
