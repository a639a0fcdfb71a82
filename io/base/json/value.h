// Include picojson only through this file. It enables int64 integers, which all files must do alike.
#pragma once

#ifndef PICOJSON_USE_INT64
#define PICOJSON_USE_INT64
#endif
#include <picojson.h>
