// Workbooks as files of sites and policies: their kinds of cells, their sheets, and their limits.
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "io/protocols/sheets/limits.h"
#include "io/services/sdwan/table_files.h"
#include "tests/io/services/api_node.h"
#include "tests/io/services/sdwan/workbook_bytes.h"

namespace patronus::api::workbook_test {
namespace {

using namespace std::string_literals;
using test::WorkbookXml;
using test::xml_row;

// The styles 1 to 4 are euros, three digits, a date and percent.
constexpr const char* kStyles = R"(<numFmts><numFmt numFmtId="164" formatCode="#,##0.00\ [$€-407];[RED]\-0"/>
    <numFmt numFmtId="165" formatCode="000"/></numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
    <cellXfs><xf/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="14"/><xf numFmtId="10"/></cellXfs>)";

std::string book_of(const std::string& rows,
                    const std::string& strings = "<si><t>h:1</t></si><si><t>lte</t></si>") {
  return WorkbookXml{
      {{"name='Sites'", xml_row({"name", "address", "type", "cost"}) + rows}}, strings, kStyles}
      .bytes();
}

std::string row_with(const std::string& name, const std::string& cost = "") {
  return "<row>" + name + "<c t='s'><v>0</v></c><c t='s'><v>1</v></c>" + cost + "</row>";
}

std::string first_error(const std::string& bytes, const FileOptions& options = {}) {
  const std::vector<json::FieldError> errors = read_sites_file(bytes, options).errors;
  return errors.empty() ? "" : errors[0].field + " " + errors[0].reason;
}

std::string repeated(const std::string& text, size_t times) {
  std::string all;
  for (size_t i = 0; i < times; ++i) all += text;
  return all;
}

TEST(Workbooks, AllKindsOfCellsAreReadAsTheirCsv) {
  const std::string strings = R"(<si><t>h:1</t></si><si><t>lte</t></si>
      <si><r><rPr><b/></rPr><t>Zü</t></r><r><t xml:space="preserve">rich &amp; Co_x005F_x000D_ </t></r><rPh><t>tsu</t></rPh></si>)";
  const std::string rows =
      row_with("<c t='s'><v>2</v></c>", "<c s='1'><v>0.15000000000000002</v></c>") +
      "<row r='3'><c r='A3' s='1'/><c r='B3' t='str'><f>X</f><v>h:2</v></c><c r='C3' t='s'><v>1</v></c>"
      "<c r='D3' t='inlineStr'><is><t>0,25 €</t></is></c></row><row r='9'/>" +
      row_with("<c s='2'><v>7</v></c>", "<c><f>1+0.234</f><v>1.234</v></c>") +
      row_with("<c t='b'><v>1</v></c>", "<c><v>1E-3</v></c>") +
      "<mergeCells><mergeCell ref='A2:A3'/></mergeCells>";
  const TableFile<ImportSitesOp> file = read_sites_file(book_of(rows, strings));
  EXPECT_EQ(first_error(book_of(rows, strings)), "");
  EXPECT_EQ(file.notes, std::vector<std::string>{});
  EXPECT_EQ(file.op,
            read_sites_file("name,address,type,cost\nZürich & Co_x000D_,h:1,lte,0.15\n"
                            "Zürich & Co_x000D_,h:2,lte,0.25\n007,h:1,lte,1.234\nTRUE,h:1,lte,0.001\n")
                .op);
  EXPECT_EQ(file.op.rows.size(), 3U);
}

TEST(Workbooks, OneFileServesSitesAndPolicies) {
  test::ApiNode api;
  const std::string policies =
      xml_row({"Name", "Source", "Destination", "Max loss"}) +
      "<row><c><v>1</v></c><c><v>2</v></c><c><v>3</v></c><c s='4'><v>0.015</v></c></row>";
  const std::string sites = xml_row({"Our sites"}) + xml_row({"Site", "IP Address", "Port", "Type"}) +
                            xml_row({"2", "192.0.2.1", "7000", "dsl"}) +
                            xml_row({"3", "192.0.2.2", "7000", "dsl"});
  const std::string book =
      WorkbookXml{
          {{"name='Read me'", xml_row({"Hello"})}, {"name='Rules'", policies}, {"name='Lines'", sites}},
          "",
          kStyles}
          .bytes();
  const test::ApiAnswer imported = api.ask("POST /api/v1/sites/import", book);
  EXPECT_EQ(imported.text("created"), "2") << imported.body;
  EXPECT_NE(imported.body.find("has 3 sheets; only 'Lines' was read"), std::string::npos);
  EXPECT_EQ(api.ask("POST /api/v1/policies/import", book).text("created"), "1");
  EXPECT_EQ(api.ask("GET /api/v1/policies").json().get("items").get(0).get("max_packet_loss_pct").to_str(),
            "1.5");
}

TEST(Workbooks, OfEqualSheetsOneMustBeNamed) {
  const auto sheet = [](const std::string& name) { return xml_row({"name", "tags"}) + xml_row({name}); };
  WorkbookXml book{{{"name='Old' state='hidden'", sheet("x")}, {"name='Asia'", sheet("Osaka")}}};
  EXPECT_EQ(read_sites_file(book.bytes()).op.rows.at(0).name(), "Osaka");
  book.sheets.emplace_back("name='Europe'", sheet("Bern"));
  EXPECT_TRUE(first_error(book.bytes()).starts_with("the file: multiple sheets match: 'Asia', 'Europe'"));
  EXPECT_EQ(read_sites_file(book.bytes(), {.sheet = "europe"}).op.rows.at(0).name(), "Bern");
  EXPECT_EQ(first_error(book.bytes(), {.sheet = "Mars"}),
            "the file: sheet 'Mars' not found; available sheets: 'Old', 'Asia', 'Europe'");
}

TEST(Workbooks, ASheetWithFewerColumnsIsNotLeftOut) {
  const WorkbookXml book{
      {{"name='Asia'", xml_row({"Site", "IP", "Type"}) + xml_row({"Osaka", "h:1", "dsl"})},
       {"name='Europe'", xml_row({"Site", "IP", "Type", "Tags"}) + xml_row({"Bern", "h:2", "dsl"})}}};
  EXPECT_TRUE(first_error(book.bytes()).starts_with("the file: multiple sheets match"));
}

TEST(Workbooks, ErrorsNameTheCause) {
  const std::string name = "<c><v>1</v></c>";
  std::string flipped = book_of(row_with(name));
  flipped[flipped.find("lte")] = 'x';
  for (const auto& [file, message] : std::vector<std::pair<std::string, std::string>>{
           {book_of(row_with("<c s='3'><v>45413</v></c>")),
            "row 2, name: the spreadsheet converted this cell to a date"},
           {book_of(row_with(name, "<c t='e'><v>#N/A</v></c>")),
            "row 2, cost_per_gb: the cell contains the error '#N/A'"},
           {book_of(row_with(name, "<c><f>1+1</f><v/></c>")),
            "row 2, cost_per_gb: the cell contains a formula with no saved result"},
           {book_of(row_with(name, "<c t='str'><v>$1</v></c>") + row_with(name, "<c s='1'><v>1</v></c>")),
            "row 3, cost_per_gb: '1 EUR' is in EUR, but an earlier cost is in USD"},
           {book_of(xml_row({std::string(100'000, 'n')})), "row 2, name: 'nnn"},
           {book_of(row_with("<c t='s'><v>2</v></c>")), "the file: corrupt"},
           {book_of("<row r='1'/>"), "the file: corrupt"},
           {book_of("<row>"), "the file: corrupt"},
           {book_of("").substr(0, 500), "the file: corrupt"},
           {flipped, "the file: corrupt"},
           {test::zip_of({{"_rels/.rels", "<!DOCTYPE a [<!ENTITY b 'c'>]><a/>"}}), "the file: corrupt"},
           {test::zip_of({{"content.xml", ""}}), "the file: OpenDocument files (.ods) are not supported"},
           {test::zip_of({{"sites.csv", ""}}), "the file: this zip archive is not an .xlsx"},
           {test::zip_of({{"sites.csv", ""}}, 1), "the file: password-protected files are not supported"},
           {"\xD0\xCF\x11\xE0 E\0n\0c\0r\0y\0p\0t\0e\0d\0P\0a\0c\0k"s,
            "the file: password-protected files are not supported"},
           {"\xD0\xCF\x11\xE0", "the file: Excel 97-2003 workbooks (.xls) are not supported"}})
    EXPECT_TRUE(first_error(file).starts_with(message)) << first_error(file) << " is not: " << message;
}

TEST(Workbooks, WhatASmallFileCanExpandToIsLimitedAndCounted) {
  const std::string long_text = "<si><t>" + std::string(1'000, 't') + "</t></si>";
  for (const auto& [file, message] : std::vector<std::pair<std::string, std::string>>{
           {book_of(std::string(limits::kWorkbookUnpackedBytesMax, ' ')), "24 MiB uncompressed"},
           {book_of(repeated("<a/>", limits::kWorkbookElementsMax)), "1000000 XML elements"},
           {book_of(repeated("<a b='' c='' d=''/>", limits::kWorkbookAttributesMax / 3)),
            "1500000 XML attributes"},
           {book_of("", repeated("<si/>", limits::kWorkbookStringsMax + 1)), "500000 unique strings"},
           {book_of(repeated("<row><c t='s'><v>0</v></c></row>", 9'000), long_text), "8 MiB of text"},
           {book_of(repeated("<row><c r='ALL1'><v>1</v></c></row>", 1'001)), "1000000 cells"},
           {book_of(repeated(xml_row({"a"}), 1'000) + repeated("<mergeCell ref='A1:A9999'/>", 1'000)),
            "1000000 cells"}}) {
    WorkMeter meter;
    const std::string error = first_error(file, {&meter});
    EXPECT_TRUE(error.starts_with("the file: exceeds the limit of " + message)) << error;
    EXPECT_GT(meter.done(), limits::kProgressWork) << message;
  }
  EXPECT_TRUE(
      first_error(book_of("<a b='" + std::string(1'000'000, 'b') + "'/>")).starts_with("the file: corrupt"));
}

TEST(Workbooks, ACellWithAnInlineStringAndAValueIsReadOnce) {
  const std::string cell = "<c t='inlineStr'><v>Bern</v><is><t>Bern</t></is></c>";
  EXPECT_EQ(read_sites_file(book_of(row_with(cell))).op.rows.at(0).name(), "Bern");
}

}  // namespace
}  // namespace patronus::api::workbook_test
