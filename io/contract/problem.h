// The body of an error (RFC 9457).
#pragma once

#include <string>
#include <vector>

#include "io/contract/fields.h"

namespace patronus::contract {

struct WrongField {
  BODY();
  std::string FIELD(field);
  std::string FIELD(reason);
};

struct Problem {
  BODY("Problem");
  std::string FIELD(type);
  std::string FIELD(title);
  int FIELD(status);
  std::string FIELD(code, "Machine-readable error code.");
  std::string FIELD(detail, "Human-readable error message.");
  std::string FIELD(request_id);
  bool FIELD(retryable, "Whether the same request may succeed if retried later.");
  bool FIELD(maybe_applied, "Whether the request may have taken effect or may still do so.");
  std::string FIELD(leader, kOrNull);
  std::vector<std::string> FIELD(
      passkey_ids, kOptional, "With second_factor_required: base64url credential IDs for allowCredentials.");
  std::vector<WrongField> FIELD(errors);
};

}  // namespace patronus::contract
