// Builds .xlsx files from pieces of XML, for tests and the fuzzer.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace patronus::test {

using ZipParts = std::vector<std::pair<std::string, std::string>>;  // names and contents

// Without compression. `flags` is 1 for encrypted entries.
inline std::string zip_of(const ZipParts& parts, size_t flags = 0) {
  const auto little = [](size_t number, size_t bytes) {
    std::string text;
    for (; text.size() < bytes; number >>= 8U) text += static_cast<char>(number & 0xFFU);
    return text;
  };
  std::string entries;
  std::string directory;
  for (const auto& [name, content] : parts) {
    const uLong sum = crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size());
    const std::string facts = little(20, 2) + little(flags, 8) + little(sum, 4) + little(content.size(), 4) +
                              little(content.size(), 4) + little(name.size(), 4);
    directory += "PK\1\2" + little(20, 2) + facts + little(0, 10) + little(entries.size(), 4) + name;
    entries += "PK\3\4" + facts + name + content;
  }
  return entries + directory + "PK\5\6" + little(0, 4) + little(parts.size(), 2) + little(parts.size(), 2) +
         little(directory.size(), 4) + little(entries.size(), 4) + little(0, 2);
}

// A row of inline strings, without references.
inline std::string xml_row(const std::vector<std::string>& texts) {
  std::string row = "<row>";
  for (const std::string& text : texts) row += "<c t='inlineStr'><is><t>" + text + "</t></is></c>";
  return row + "</row>";
}

struct WorkbookXml {
  ZipParts sheets;  // the attributes of each <sheet>, and the content of its <worksheet>
  std::string strings = {};
  std::string styles = {};

  std::string bytes() const {
    const auto relation = [](const std::string& id, const std::string& type, const std::string& target) {
      return "<Relationship Id='" + id + "' Type='http://example.org/" + type + "' Target='" + target + "'/>";
    };
    ZipParts parts{{"_rels/.rels", "<Relationships>" + relation("r", "officeDocument", "xl/workbook.xml") +
                                       "</Relationships>"},
                   {"xl/sharedStrings.xml", "<sst>" + strings + "</sst>"},
                   {"xl/styles.xml", "<styleSheet>" + styles + "</styleSheet>"}};
    std::string tabs;
    std::string relations =
        relation("t", "sharedStrings", "sharedStrings.xml") + relation("f", "styles", "/xl/styles.xml");
    for (const auto& [attributes, content] : sheets) {
      const std::string id = "s" + std::to_string(parts.size());
      tabs += "<sheet " + attributes + " r:id='" + id + "'/>";
      relations += relation(id, "worksheet", id + ".xml");
      parts.emplace_back("xl/" + id + ".xml", "<worksheet>" + content + "</worksheet>");
    }
    parts.emplace_back("xl/workbook.xml", "<x:workbook><x:sheets>" + tabs + "</x:sheets></x:workbook>");
    parts.emplace_back("xl/_rels/workbook.xml.rels", "<Relationships>" + relations + "</Relationships>");
    return zip_of(parts);
  }
};

}  // namespace patronus::test
