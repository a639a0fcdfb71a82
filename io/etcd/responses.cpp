#include "io/etcd/responses.h"

#include "core/base/hash.h"
#include "io/json/base64.h"

namespace patronus::etcd {

uint64_t number_of(const NodeId& node) { return node.empty() ? 0 : hash64(node) | 1; }

Header header_of(const api::Services& node, Index revision) {
  return {node.gateway.cluster_id().words[0], number_of(node.self), revision, node.gateway.term()};
}

void put_header(json::Writer& out, const Header& header) {
  out.begin_object("header");
  put_number(out, "cluster_id", header.cluster);
  put_number(out, "member_id", header.member);
  put_number(out, "revision", header.revision.value);
  put_number(out, "raft_term", header.term.value);
  out.end();
}

void put_header(json::Writer& out, Index revision) {
  out.begin_object("header");
  put_number(out, "revision", revision.value);
  out.end();
}

void put_number(json::Writer& out, std::string_view name, uint64_t number) {
  if (number != 0) out.field(name, std::to_string(number));
}

void put_flag(json::Writer& out, std::string_view name, bool flag) {
  if (flag) out.field(name, true);
}

void put_bytes(json::Writer& out, std::string_view name, std::string_view bytes) {
  if (!bytes.empty()) out.field(name, json::base64_encode(bytes));
}

void put_key(json::Writer& out, const KeyView& one, bool with_value) {
  put_bytes(out, "key", one.key);
  put_number(out, "create_revision", one.create_revision.value);
  put_number(out, "mod_revision", one.mod_revision.value);
  put_number(out, "version", one.version);
  if (with_value) put_bytes(out, "value", one.value);
  // The lease of a client of the native API may be a negative number here.
  if (one.lease) out.field("lease", std::to_string(static_cast<int64_t>(one.lease.value)));
}

}  // namespace patronus::etcd
