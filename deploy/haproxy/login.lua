-- The action lua.login asks the nodes who the client of another application is. Requests of users who are logged in
-- go to the application, with headers that name the user. Others are sent to the dashboard's login page, or refused.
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
local ATTEMPT = "__Host-patronus_login="

-- The settings of haproxy.cfg and postgres.cfg, without FRONT_, as patterns.
local SETTINGS = {
  "BIND", "CERT", "CA", "CRL", "NODE[1-7]", "ID[1-7]", "NODES_DNS", "NODES_PORT", "DNS", "STATS", "USER", "LOG", "CLIENT_LIMIT",
  "ADDRESS_LIMIT", "METRICS_FROM", "APP[1-3]", "APP_HOST", "APP_OPERATOR", "APP_ADMIN", "APP_GROUP", "LUA", "REDIS",
  "REDIS_NODE[1-7]", "ETCD", "ETCD_NODE[1-7]", "PORT[1-7]", "ZONE", "ZONE[1-7]", "REPLICAS_DNS", "POSTGRES[1-3]?", "PATRONI_PORT[1-3]",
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

-- Without a role, everybody who is logged in may come in. The query doesn't say "member", which nodes of version 1 would refuse.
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

local function login(txn)
  local given = txn.http:req_get_headers()
  local headers = {
    ["host"] = { "patronus" },
    ["x-forwarded-host"] = given["host"] or {},
    ["x-forwarded-method"] = { txn.sf:method() },
    ["x-forwarded-uri"] = { txn.sf:pathq() },
  }
  for _, name in ipairs(ASKED) do headers[name] = given[name] end
  local answer = core.httpclient():get({
    url = "http://127.0.0.1/api/v1/auth/check" .. query_for(plain(txn.sf:path())),
    dst = CHECKS,
    headers = headers,
    timeout = TIMEOUT_MS,
  })
  if answer.status ~= 200 then return refuse(txn, answer) end
  for _, name in ipairs(TOLD) do
    txn.http:req_del_header(name)
    local value = answer.headers[name]
    if value then txn.http:req_add_header(name, value[0]) end
  end
  txn:set_var("txn.logged_in", true)
end

core.register_action("login", { "http-req" }, login)
