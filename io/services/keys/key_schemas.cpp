#include "io/services/keys/key_schemas.h"

namespace patronus::api {
namespace {

const Object kKeyContent{"",
                         {{"value", optional(kText), "If it is valid UTF-8."},
                          {"value_base64", optional(kText), "Otherwise."},
                          {"type", optional(kCollectionType), "Of a collection, which has no value."},
                          {"size", optional(kInteger), "How many elements a collection has."},
                          {"content_type", kText},
                          {"create_revision", kInteger},
                          {"mod_revision", kInteger},
                          {"version", kInteger}}};
const Object kItem{"Item",
                   {{"key", optional(kText), "If it is valid UTF-8."},
                    {"key_base64", optional(kText), "Otherwise."},
                    {"ttl_seconds", optional(or_null(kInteger)), "With meta=1, like the next."},
                    {"lease", optional(or_null(kText))}},
                   &kKeyContent};
const Object kFieldAndValue{"",
                            {{"field", optional(kText)},
                             {"field_base64", optional(kText)},
                             {"value", optional(kText)},
                             {"value_base64", optional(kText)}}};
const Object kCollectionElement{"",
                                {{"member", optional(kText), "Of a set or sorted set."},
                                 {"member_base64", optional(kText)},
                                 {"score", optional(kText), "A number, inf or -inf."},
                                 {"id", optional(kText), "Of a stream's entry, like the next."},
                                 {"fields", optional(list_of(kFieldAndValue))}},
                                &kFieldAndValue};

}  // namespace

const Object kItemWithLife{"",
                           {{"key", kText},
                            {"ttl_seconds", or_null(kInteger), "Until the key expires; null: never."},
                            {"lease", or_null(kText)},
                            {"elements", optional(or_null(list_of(kCollectionElement))),
                             "A page of a collection; null if it has changed since the revision."},
                            {"cursor", optional(or_null(kText)), "For the next page."}},
                           &kKeyContent};
const Object kItems{"", {{"items", list_of(kItem)}, {"cursor", or_null(kText)}, {"revision", kInteger}}};

}  // namespace patronus::api
