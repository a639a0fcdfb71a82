#include "io/services/etcd/responses.h"

#include <span>

#include "core/base/hash.h"
#include "io/base/json/base64.h"
#include "io/protocols/grpc/protobuf.h"

namespace patronus::etcd {

Out::Out(Encoding encoding, const EtcdNumbering& numbering, std::string& text)
    : is_json_(encoding == Encoding::kJson), numbering_(numbering), text_(text), json_(text) {
  if (is_json_) json_.begin_object();
}

void Out::number(Field field, uint64_t value) {
  if (value == 0) return;
  if (!is_json_) return grpc::append_integer(text_, field.number, value);
  json_.field(field.name, std::to_string(value));
}

void Out::signed_number(Field field, int64_t value) {
  if (value >= 0 || !is_json_) return number(field, static_cast<uint64_t>(value));
  json_.field(field.name, std::to_string(value));
}

void Out::flag(Field field, bool value) {
  if (!value || !is_json_) return number(field, value ? 1 : 0);
  json_.field(field.name, true);
}

void Out::choice(Field field, uint64_t value, std::string_view name) {
  if (value == 0 || !is_json_) return number(field, value);
  json_.field(field.name, name);
}

void Out::text(Field field, std::string_view value) {
  if (value.empty()) return;
  if (!is_json_) return grpc::append_bytes(text_, field.number, value);
  json_.field(field.name, value);
}

void Out::bytes(Field field, std::string_view value) {
  if (!is_json_) return text(field, value);
  text(field, json::base64_encode(value));
}

void Out::list_of_texts(Field field, const std::vector<std::string>& all) {
  if (!is_json_) {
    for (const std::string& one : all) grpc::append_bytes(text_, field.number, one);
  } else if (!all.empty()) {
    json_.begin_array(field.name);
    for (const std::string& one : all) json_.value(one);
    json_.end();
  }
}

void Out::list_of_bytes(Field field, std::vector<std::string> all) {
  if (is_json_) {
    for (std::string& one : all) one = json::base64_encode(one);
  }
  list_of_texts(field, all);
}

void Out::gap(Gap&& list) {
  if (is_json_) json_.begin_array(list.field.name);
  list.at = text_.size();
  gaps_.push_back(std::move(list));
  if (is_json_) json_.end();
}

void Out::end_item(Field field, size_t begin, size_t first_gap) {
  if (is_json_) {
    json_.end();
    return;
  }
  if (first_gap == gaps_.size()) return grpc::wrap_field(text_, begin, field.number);
  const std::span<Gap> inner = std::span(gaps_).subspan(first_gap);
  size_t bytes = text_.size() - begin;
  for (const Gap& one : inner) bytes += one.bytes;
  const std::string head = grpc::field_head(field.number, bytes);
  text_.insert(begin, head);
  for (Gap& one : inner) one.at += head.size();
}

uint64_t number_of(const NodeId& node) { return node.empty() ? 0 : hash64(node) | 1; }

void put_header(Out& out, const Header& header) {
  out.message({1, "header"}, [&] {
    out.number({1, "cluster_id"}, header.cluster);
    out.number({2, "member_id"}, header.member);
    out.revision({3, "revision"}, header.revision);
    out.number({4, "raft_term"}, header.term.value);
  });
}

void put_key(Out& out, const KeyView& one, bool with_value) {
  out.bytes({1, "key"}, one.key);
  out.revision({2, "create_revision"}, one.create_revision);
  out.revision({3, "mod_revision"}, one.mod_revision);
  out.number({4, "version"}, one.version);
  if (with_value) out.bytes(kKeyValue, one.value);
  out.lease({6, "lease"}, one.lease);
}

size_t key_size(const EtcdNumbering& numbering, Field list, const KeyView& one, bool with_value) {
  size_t bytes = grpc::field_size(1, one.key.size());
  // The numbers of all these fields take one byte.
  for (const uint64_t number :
       {numbering.revision_of(one.create_revision), numbering.revision_of(one.mod_revision), one.version,
        numbering.shown_id(one.lease).value})
    bytes += number == 0 ? 0 : grpc::integer_size(1, number);
  if (with_value && !one.value.empty()) bytes += grpc::field_size(kKeyValue.number, one.value.size());
  return grpc::field_size(list.number, bytes);
}

}  // namespace patronus::etcd
