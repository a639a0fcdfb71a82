// Block blobs in Azure's blob storage. Requests are signed with the account's key, as in Microsoft's
// "Authorize with Shared Key" for service versions since 2016-05-31.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

// The signed parts of a request. All other headers that the rules name are absent or empty.
struct AzureRequest {
  std::string method;
  std::string path;                            // of the URL, percent-encoded as it is sent
  std::map<std::string, std::string> query;    // names in lower case, values not encoded
  std::map<std::string, std::string> headers;  // x-ms-…, in lower case
  std::string content_md5;
  uint64_t content_bytes = 0;
};
[[nodiscard]] std::string azure_string_to_sign(std::string_view account, const AzureRequest& request);
// In base64. `key` contains the decoded bytes and must not be empty.
[[nodiscard]] std::string azure_signature(std::string_view key, std::string_view string_to_sign);

// Parses the response to List Blobs.
Result<ListPage> parse_azure_page(std::string_view xml);

// Uses only the key in `access`.
[[nodiscard]] std::unique_ptr<Objects> open_azure_objects(const Target& target, const Access& access);

}  // namespace patronus::backup
