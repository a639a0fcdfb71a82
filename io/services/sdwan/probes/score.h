// A single number for the quality of a line, to compare lines.
//
// It is the rating that the E-model (ITU-T G.107) gives a G.711 call over that line, in the short form of
// Cole and Rosenbluth, "Voice over IP performance monitoring" (2001):
//   R  = 94.2 - Id - Ie
//   Id = 0.024 d + 0.11 (d - 177.3) H(d - 177.3)     d: one-way delay in ms, H: 0 below 0, else 1
//   Ie = 30 ln(1 + 15 e)                             e: loss, from 0 to 1
// with d = half of the round-trip time plus twice the jitter, for the receiver's buffer. The score is R as a
// percentage of 94.2, rounded, from 0 to 100; 0 if everything is lost.
#pragma once

#include <cstdint>

namespace patronus::sdwan {

// Never rises if latency, jitter or loss rises. Losses above 1,000,000 ppm count as 1,000,000.
[[nodiscard]] uint8_t line_score(uint32_t latency_us, uint32_t jitter_us, uint32_t loss_ppm);

}  // namespace patronus::sdwan
