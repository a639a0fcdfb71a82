// write-reference DIRECTORY writes the reference pages of the manual from the contract. With --check after
// it, the exit code is 1 if those in the directory differ.
#include <algorithm>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/text.h"
#include "io/contract/settings/cluster_config.h"
#include "io/contract/settings/config.h"
#include "io/node/operations/access.h"
#include "io/services/endpoints.h"

namespace patronus::api::write_reference {

constexpr std::string_view kNotice = "\n\n<!-- make surface writes this page from io/contract. -->\n\n";

std::string code(std::string_view text) { return text.empty() ? "" : "`" + std::string(text) + "`"; }

std::string row(const std::vector<std::string_view>& cells) {
  std::string line = "|";
  for (const std::string_view cell : cells) {
    line += ' ';
    for (const char c : cell) line += c == '|' ? "\\|" : std::string(1, c == '\n' ? ' ' : c);
    line += " |";
  }
  return line + "\n";
}

std::string heading(const std::vector<std::string_view>& cells) {
  return "\n" + row(cells) + row(std::vector<std::string_view>(cells.size(), "---"));
}

std::string needs(protocol::Version since) {
  return since == 0 ? "" : " It needs cluster version " + std::to_string(since) + ".";
}

class ApiPage {
 public:
  std::string write() {
    std::map<std::string_view, std::string> by_tag;
    for (const Endpoint& endpoint : endpoints()) {
      for (const Operation* operation : endpoint.operations) by_tag[endpoint.tag] += section(*operation);
    }
    std::string page = "# Reference of the HTTP API" + std::string(kNotice) +
                       "[HTTP API](../http-api.md) explains how to use it. A node serves this at "
                       "`/api/v1/openapi.json` too, with all\nheaders and errors.\n";
    for (const auto& [tag, sections] : by_tag) page += "\n## Routes: " + std::string(tag) + "\n" + sections;
    page += "\n## Objects\n";
    // An object may name further ones.
    for (size_t done = 0; done < named_.size();) {
      const Object& one = *named_[done++];
      page += "\n### " + std::string(one.name) + "\n" + heading({"field", "type", "meaning"}) + rows(one, "");
    }
    return page;
  }

 private:
  std::string type_of(const Schema& schema) {
    static constexpr std::string_view kTypes[] = {"",       "anything", "text",  "integer",
                                                  "number", "boolean",  "object"};
    std::string type(schema.format.empty() ? kTypes[static_cast<size_t>(schema.type)] : schema.format);
    if (schema.type == Type::kObject && !schema.object->name.empty()) {
      if (std::ranges::count(named_, schema.object) == 0) named_.push_back(schema.object);
      type = "[" + std::string(schema.object->name) + "](#" + ascii_lower(schema.object->name) + ")";
    }
    if (!schema.choices.empty()) type = "one of " + code(schema.choices);
    if (schema.min) type += " from " + std::to_string(*schema.min);
    if (schema.max)
      type += " up to " + std::to_string(*schema.max) + (schema.type == Type::kText ? " bytes" : "");
    if (schema.is_list)
      type = "list" + (schema.items_max == 0 ? "" : " (at most " + std::to_string(schema.items_max) + ")") +
             " of " + type;
    if (schema.is_nullable) type += " or null";
    if (schema.standard) return type + "; default " + std::to_string(*schema.standard);
    return schema.is_required() ? type : type + "; optional";
  }

  static bool is_in_place(const Schema& schema) {
    return schema.type == Type::kObject && schema.object->name.empty();
  }

  std::string rows(const Object& table, const std::string& prefix) {
    std::string text = table.base == nullptr ? "" : rows(*table.base, prefix);
    for (const Field& field : table.fields) {
      const std::string name = prefix + std::string(field.name);
      text += row(
          {code(name), type_of(field.schema), std::string(field.description) + needs(field.schema.since)});
      if (is_in_place(field.schema))
        text += rows(*field.schema.object, name + (field.schema.is_list ? "[]." : "."));
    }
    return text;
  }

  std::string body(const std::string& what, const Schema& schema, std::string_view media_type) {
    if (schema.type == Type::kNone) return "";
    const std::string fields = is_in_place(schema) ? rows(*schema.object, "") : "";
    if (!fields.empty()) return heading({what, "type", "meaning"}) + fields;
    return "\nThe " + what + " is " + (schema.type == Type::kObject ? type_of(schema) : code(media_type)) +
           ".\n";
  }

  std::string section(const Operation& operation) {
    static constexpr std::string_view kMethods[] = {"GET ", "HEAD ", "PUT ", "POST ", "DELETE ", "PATCH "};
    std::string text = "\n### " + std::string(kMethods[static_cast<size_t>(operation.method)]) +
                       code(operation.path) + "\n\n" + std::string(operation.summary) + ".";
    if (operation.need >= Need::kMember)
      text += " It needs the role " + std::string(role_text(role_of(operation.need))) + ".";
    text += needs(operation.since) + "\n";
    if (!operation.description.empty()) text += std::string(operation.description) + "\n";
    if (operation.query.size() > 0) text += heading({"parameter", "type", "meaning"});
    for (const Parameter& one : operation.query)
      text +=
          row({code(one.name), type_of(one.schema) + (one.is_required ? "; required" : ""), one.description});
    text += body("request", operation.body.schema, operation.body.media_type);
    for (const Result& result : operation.results)
      text += body("answer " + std::to_string(result.status), operation.schema_of(result), result.media_type);
    return text;
  }

  std::vector<const Object*> named_;
};

std::string settings_page() {
  std::string page =
      "# Reference of settings" + std::string(kNotice) +
      "[Settings](../settings.md) explains where they come from, and how to choose them.\n\n## Of a node\n" +
      heading({"variable", "default", "limits", "meaning"});
  for (const Setting& one : settings())
    page += row({code(one.variable()), one.default_text, one.member.limits, one.help});
  page += "\n## Of the cluster\n" + heading({"name", "default", "meaning"});
  for (const contract::SharedSetting& one : contract::shared_settings())
    page += row({code(one.name), one.default_text, one.description + needs(one.since)});
  return page;
}

bool keep(const std::string& path, const std::string& page, bool only_checks) {
  if (!only_checks) std::ofstream(path) << page;
  std::ifstream file(path);
  if (std::string(std::istreambuf_iterator<char>(file), {}) == page) return true;
  std::cerr << path << (only_checks ? " is out of date; run make surface\n" : " can't be written\n");
  return false;
}

}  // namespace patronus::api::write_reference

int main(int argc, char** argv) {
  namespace pages = patronus::api::write_reference;
  const bool only_checks = argc == 3 && std::string_view(argv[2]) == "--check";
  if (argc != 2 && !only_checks) {
    std::cerr << "usage: write-reference DIRECTORY [--check]\n";
    return 2;
  }
  const std::string directory = argv[1];
  const bool has_api = pages::keep(directory + "/http-api.md", pages::ApiPage().write(), only_checks);
  return pages::keep(directory + "/settings.md", pages::settings_page(), only_checks) && has_api ? 0 : 1;
}
