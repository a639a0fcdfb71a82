// The columns of a sheet of sites, and what to make of the headings that circuit lists have.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "io/protocols/sheets/sheet.h"

namespace patronus::api::site_sheet {

// An export has the columns before kPort, or those before kNetworks.
enum : uint8_t {
  kName,
  kAddress,
  kType,
  kCost,
  kTags,
  kLatitude,
  kLongitude,
  kNetworks,
  kGateway,
  kDevice,
  kPort
};

[[nodiscard]] std::span<const sheets::Column> columns();

// For FileForm::revise. It finds a postal address beside an IP address, a router's port, and a group of
// columns for each line, such as WAN1 IP and WAN2 IP.
[[nodiscard]] std::vector<std::string> revise(const sheets::Sheet& sheet, sheets::Choices& choices,
                                              std::span<const sheets::Column>& wanted, bool has_default_port);
// A sheet with such groups as one with a row for each line; nullopt for any other.
[[nodiscard]] std::optional<sheets::Sheet> unfolded(const sheets::Sheet& sheet);

}  // namespace patronus::api::site_sheet
