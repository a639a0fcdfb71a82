-- The specification's load test of WebSockets, for wrk:
--
--   PATRONUS_TOKEN=… wrk -t 10 -c 100 -d 30s --latency -s bench/websocket.lua https://localhost/ws/metrics
--
-- wrk doesn't speak the protocol, so this measures how fast WebSockets are opened: a request is a handshake. wrk then fails to read the
-- first frame, counts a socket error, and connects again. streams.py measures sockets that stay open.
wrk.headers["Connection"] = "Upgrade"
wrk.headers["Upgrade"] = "websocket"
wrk.headers["Sec-WebSocket-Version"] = "13"
wrk.headers["Sec-WebSocket-Key"] = "dGhlIHNhbXBsZSBub25jZQ=="
if os.getenv("PATRONUS_TOKEN") then wrk.headers["Authorization"] = "Bearer " .. os.getenv("PATRONUS_TOKEN") end

function done(summary)
  local refused = summary.errors.status
  io.write(string.format("WebSockets: %d opened, %d refused\n", summary.requests - refused, refused))
  if refused > 0 then io.write("Is PATRONUS_TOKEN set? patronusctl token add load --role viewer makes one.\n") end
  if refused > 0 or summary.requests == 0 then os.exit(1) end
end
