// The columns of a sheet of sites, and what to make of the headings that circuit lists have.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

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

// For FileForm::columns_for. It finds a group of columns for each uplink, such as WAN1 IP and WAN2 IP.
[[nodiscard]] std::span<const sheets::Column> columns_for(const sheets::Sheet& sheet);
// The first column that describes a single uplink, such as Type, in a sheet with such groups; null if none
// does.
[[nodiscard]] const sheets::Heading* ungrouped_uplink_column(const sheets::Sheet& sheet);
// A sheet with such groups as one with a row for each line; nullopt for any other.
[[nodiscard]] std::optional<sheets::Sheet> unfolded(const sheets::Sheet& sheet);

}  // namespace patronus::api::site_sheet
