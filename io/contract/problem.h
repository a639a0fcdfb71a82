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
    return {"Problem",
            {{"type", type},
             {"title", title},
             {"status", status},
             {"code", code, "For programs."},
             {"detail", detail, "For people."},
             {"request_id", request_id},
             {"retryable", retryable, "The same request may succeed later."},
             {"maybe_applied", maybe_applied, "The request may have taken effect, or may do so later."},
             {"leader", leader, kOrNull},
             {"passkey_ids", passkey_ids, kOptional,
              "With second_factor_required: for allowCredentials, in base64url."},
             {"errors", errors}}};
  }
};

}  // namespace patronus::contract
