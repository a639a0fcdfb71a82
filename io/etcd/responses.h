// Writes parts of etcd's responses in protobuf's JSON mapping: 64-bit numbers are texts, bytes are in base64,
// and fields that have their default are left out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/result.h"
#include "io/api/services.h"
#include "io/json/writer.h"

namespace patronus::etcd {

struct Header {
  uint64_t cluster = 0;
  uint64_t member = 0;  // the node that answers
  Index revision;
  Term term;
};
// etcd's numbers for the cluster and its nodes are hashes of what they are called here.
[[nodiscard]] uint64_t number_of(const NodeId& node);
[[nodiscard]] Header header_of(const api::Services& node, Index revision);
void put_header(json::Writer& out, const Header& header);
// A response within a transaction says only the revision.
void put_header(json::Writer& out, Index revision);

void put_number(json::Writer& out, std::string_view name, uint64_t number);
void put_flag(json::Writer& out, std::string_view name, bool flag);
void put_bytes(json::Writer& out, std::string_view name, std::string_view bytes);
// Adds the fields of a KeyValue.
void put_key(json::Writer& out, const KeyView& one, bool with_value = true);

}  // namespace patronus::etcd
