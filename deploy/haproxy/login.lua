-- The actions with which haproxy.cfg asks the nodes about the requests of applications:
--
--   lua.ask_about_host  whether a host belongs to an application that has upstreams
--   lua.login           whether a request may pass. If so, it gets headers that name the user. If not, the client is sent to
--                       the dashboard's login page, or refused
--   lua.login_and_route the same, and chooses one of the upstreams that the nodes name
--
-- HAProxy goes on with a request if an action fails. So haproxy.cfg refuses requests without txn.logged_in, which is set
-- at the end.

-- The frontend "checks" of haproxy.cfg, which knows the nodes.
local CHECKS = "abns@patronus-check-" .. (os.getenv("FRONT_BIND") or ":443")
-- Longer than a node needs for any answer.
local TIMEOUT_MS = 12000
local ASKED = { "accept", "authorization", "cookie", "origin", "sec-fetch-site", "x-request-id" }
-- The check also returns what the application may see of the client's cookies and tokens.
local TOLD = { "remote-user", "remote-email", "remote-role", "remote-name", "remote-groups", "cookie", "authorization" }
-- How long a thread relies on an upstream that has accepted a connection, and avoids one that hasn't.
local ALIVE_S, DEAD_S = 0.05, 3
-- When it looks up a name again that had an address, and one that had none.
local RESOLVED_S, UNRESOLVED_S = 5, 30
local CONNECT_TIMEOUT_S = 1
-- A thread forgets what it knows of upstreams above this number, so that removed ones take no memory.
local UPSTREAMS_MAX = 20000
local ATTEMPT = "__Host-patronus_login="

-- The settings of haproxy.cfg and postgres.cfg, without FRONT_, as patterns.
local SETTINGS = {
  "BIND", "CERT", "CA", "CRL", "NODE[1-7]", "ID[1-7]", "NODES_DNS", "NODES_PORT", "DNS", "STATS", "USER", "LOG", "CLIENT_LIMIT",
  "ADDRESS_LIMIT", "METRICS_FROM", "APP[1-3]", "APP_HOST", "APP_OPERATOR", "APP_ADMIN", "APP_GROUP", "LUA", "REDIS",
  "REDIS_NODE[1-7]", "ETCD", "ETCD_NODE[1-7]", "PORT[1-7]", "ZONE", "ZONE[1-7]", "REPLICAS_DNS", "POSTGRES[1-3]?", "PATRONI_PORT[1-3]",
  "HTTP", "PROXY_FROM", "FAILOVER",
}

-- An error while this file is loaded stops the start.
local function stop(reason) error(reason, 0) end

local function is_setting(name)
  for _, pattern in ipairs(SETTINGS) do
    if name:match("^FRONT_" .. pattern .. "$") then return true end
  end
  return false
end

-- A misspelt name would leave paths open. Outside the package's service, other programs may have variables that begin with FRONT_.
local function check_names()
  local ours = os.getenv("CONFIG") == "/etc/haproxy/patronus.cfg" and "^FRONT_" or "^FRONT_APP"
  local environment = io.open("/proc/self/environ", "rb")
  if not environment then return end
  local variables = environment:read("a")
  environment:close()
  for name in variables:gmatch("([^=\0]*)=[^\0]*") do
    if name:upper():match(ours) and not is_setting(name) then
      stop(name .. " is no setting of Patronus; the head of haproxy.cfg lists them")
    end
  end
end

-- The path in the form that is compared: applications may take /%61dmin, //admin and /ADMIN for /admin, and /admin for /admin/. The
-- nodes refuse paths with ".." and the like.
local function plain(path)
  local text = path:gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end)
  return text:gsub("[/\\]+", "/"):lower()
end

-- The beginnings of paths in a setting, such as "/admin, users/*".
local function paths_in(name)
  local paths = {}
  for word in (os.getenv(name) or ""):gmatch("[^%s,]+") do
    local path = word:gsub("%*+$", "")
    local is_pattern = path:find("[][*?#{}|;\"'^]") or word:find("%.%*$") or path:find("%$$") or path:find("^~") or path:find("/:")
    if is_pattern or path:find("://") or ("/" .. path .. "/"):find("/%.%.?/") then
      stop(name .. ": '" .. word .. "' is not the beginning of a path; write for example /admin, /users")
    end
    paths[#paths + 1] = plain("/" .. path)
  end
  return paths
end

check_names()
if (os.getenv("FRONT_APP1") or "") ~= "" and not (os.getenv("FRONT_APP_HOST") or ""):find("%S") then
  stop("FRONT_APP1 names a server of an application; set FRONT_APP_HOST to the application's host name too, such as app.example.org")
end
if (os.getenv("FRONT_APP_HOST") or ""):find("[,;:/*\"']") then
  stop("FRONT_APP_HOST has host names only, without scheme or port, and with blanks between them")
end

local GROUP = os.getenv("FRONT_APP_GROUP") or ""
if GROUP ~= "" and (#GROUP > 63 or not GROUP:find("^%w[%w_.-]*$")) then
  stop("FRONT_APP_GROUP is the name of one group, such as shop-team")
end

-- The highest role first.
local ROLES = {
  { name = "admin", paths = paths_in("FRONT_APP_ADMIN") },
  { name = "operator", paths = paths_in("FRONT_APP_OPERATOR") },
}

local function role_for(path)
  for _, role in ipairs(ROLES) do
    for _, beginning in ipairs(role.paths) do
      if (path .. "/"):sub(1, #beginning) == beginning then return role.name end
    end
  end
  return nil
end

-- What the variables require besides the cluster's rules. The query doesn't say "member", since then no path would be public.
local function query_for(path)
  local parameters = {}
  local role = role_for(path)
  if role then parameters[#parameters + 1] = "role=" .. role end
  if GROUP ~= "" then parameters[#parameters + 1] = "group=" .. GROUP end
  return #parameters == 0 and "" or "?" .. table.concat(parameters, "&")
end

-- The cookie with which a login begins. The balancer may have added others.
local function attempt_in(headers)
  for _, cookie in pairs(headers["set-cookie"] or {}) do
    if cookie:sub(1, #ATTEMPT) == ATTEMPT then return cookie end
  end
  return nil
end

local function refuse(txn, answer)
  local headers = answer.headers or {}
  local attempt = attempt_in(headers)
  if answer.status == 401 and attempt and headers["location"] then
    txn:done({
      status = 302,
      headers = { ["location"] = headers["location"], ["set-cookie"] = { attempt }, ["cache-control"] = { "no-store" } },
    })
  end
  local is_refusal = answer.status == 401 or answer.status == 403
  txn:done({
    status = is_refusal and answer.status or 503,
    headers = {
      ["content-type"] = headers["content-type"] or { "text/plain" },
      ["www-authenticate"] = headers["www-authenticate"] or {},
      ["cache-control"] = { "no-store" },
    },
    body = answer.body or "",
  })
end

local function ask(path, headers)
  headers["host"] = { "patronus" }
  return core.httpclient():get({ url = "http://127.0.0.1" .. path, dst = CHECKS, headers = headers, timeout = TIMEOUT_MS })
end

-- Returns the headers of the nodes' response if the request may pass. Otherwise it ends the request.
local function check(txn, query, headers)
  local given = txn.http:req_get_headers()
  headers["x-forwarded-host"] = given["host"] or {}
  headers["x-forwarded-method"] = { txn.sf:method() }
  headers["x-forwarded-uri"] = { txn.sf:pathq() }
  for _, name in ipairs(ASKED) do headers[name] = given[name] end
  local answer = ask("/api/v1/auth/check" .. query, headers)
  if answer.status ~= 200 then return refuse(txn, answer) end
  for _, name in ipairs(TOLD) do
    txn.http:req_del_header(name)
    local value = answer.headers[name]
    if value then txn.http:req_add_header(name, value[0]) end
  end
  return answer.headers
end

local function seconds()
  local now = core.now()
  return now.sec + now.usec / 1e6
end

-- By "host:port", what this thread knows of an upstream.
local upstreams, upstream_count = {}, 0

local function upstream_at(text)
  if upstreams[text] then return upstreams[text] end
  if upstream_count >= UPSTREAMS_MAX then upstreams, upstream_count = {}, 0 end
  local host, port = text:match("^%[?(.-)%]?:(%d+)$")
  local is_address = host:find(":") or host:find("^[%d.]+$")
  upstreams[text] = { name = not is_address and host, ip = is_address and host, port = tonumber(port), resolved_at = 0, known_until = 0 }
  upstream_count = upstream_count + 1
  return upstreams[text]
end

-- The upstream's IP address; false if its name has none. While DNS is out of order, the name keeps its address. A look-up that
-- fails takes seconds, so it is repeated soon only if the request has no other way.
local function ip_of(upstream, is_last_resort)
  local may_wait = upstream.is_unresolved and (upstream.ip or not is_last_resort)
  if upstream.name and seconds() >= upstream.resolved_at + (may_wait and UNRESOLVED_S or RESOLVED_S) then
    -- Other requests don't wait meanwhile, except for the first answer.
    if upstream.resolved_at > 0 then upstream.resolved_at = seconds() end
    local found = (ask("/resolve", { ["x-name"] = { upstream.name } }).headers or {})["x-address"]
    upstream.ip = found and found[0] or upstream.ip
    upstream.is_unresolved, upstream.resolved_at = not found, seconds()
  end
  return upstream.ip
end

-- HAProxy can't check servers that aren't in its configuration, and can't repeat a request at another address. So this tries
-- a connection before the request is sent.
local function is_alive(upstream)
  local ip = ip_of(upstream)
  if not ip then return false end
  if seconds() < upstream.known_until then return upstream.is_alive end
  -- Only one request waits for an upstream that was dead.
  if upstream.is_alive == false then upstream.known_until = seconds() + DEAD_S end
  local socket = core.tcp()
  socket:settimeout(CONNECT_TIMEOUT_S)
  local is_connected = socket:connect((ip:find(":") and "ipv6@" or "ipv4@") .. ip .. ":" .. upstream.port) ~= nil
  socket:close()
  upstream.is_alive, upstream.known_until = is_connected, seconds() + (is_connected and ALIVE_S or DEAD_S)
  return is_connected
end

-- A browser that is logged in stays with one upstream while that lives; other clients get any. If all seem dead, one is
-- tried all the same.
local function choose(list, cookie_hash)
  local all = {}
  for text in list:gmatch("[^,]+") do all[#all + 1] = upstream_at(text) end
  local first = cookie_hash or math.random(#all)
  local function find(is_usable)
    for step = 1, #all do
      local upstream = all[(first + step) % #all + 1]
      if is_usable(upstream) then return upstream end
    end
  end
  return #all > 1 and find(is_alive) or find(function(upstream) return ip_of(upstream, true) end)
end

core.register_action("ask_about_host", { "http-req" }, function(txn)
  local answer = ask("/_patronus/host", { ["x-forwarded-host"] = { txn.sf:req_fhdr("host") } })
  -- Nodes of earlier releases answer 404.
  if answer.status == 200 or answer.status == 404 then
    txn:set_var("txn.is_served", answer.status == 200 and answer.body:find('"served":true', 1, true) and 1 or 0)
  end
end)

core.register_action("login", { "http-req" }, function(txn)
  if check(txn, query_for(plain(txn.sf:path())), {}) then txn:set_var("txn.logged_in", true) end
end)

core.register_action("login_and_route", { "http-req" }, function(txn)
  local told = check(txn, "", { ["x-patronus-ask-upstreams"] = { "1" } })
  local list = told and told["x-patronus-upstreams"]
  local upstream = list and choose(list[0], txn:get_var("txn.cookie_hash"))
  if not upstream then return end
  txn:set_var("txn.upstream_ip", upstream.ip)
  txn:set_var("txn.upstream_port", upstream.port)
  txn:set_var("txn.logged_in", true)
end)
