/**
 * Lua code that runs before each script is compiled. It defines the `redis` API, and wraps library functions
 * so that a single call cannot exhaust memory or time. `charge(bytes)` counts allocations, and `write_number`
 * is `writeNumber` from `printf.ts`.
 */
import { REDIS_VERSION } from "../redis-version.ts";

/** `redis.REDIS_VERSION_NUM`, which has one byte for each part of the version. */
const VERSION_NUMBER = REDIS_VERSION.split(".").reduce((number, part) => number * 256 + Number(part), 0);
/** The bytes charged for each table element. */
const ELEMENT_BYTES = 16;

export const PRELUDE = `
local charge, run, setresp, sha1, write_number, random, seed, json, counted = ...
local rawerror, type, tostring, select, pcall, setmetatable = error, type, tostring, select, pcall, setmetatable
local string, table, math, tonumber = string, table, math, tonumber

redis = {
  REDIS_VERSION = "${REDIS_VERSION}", REDIS_VERSION_NUM = ${VERSION_NUMBER},
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  sha1hex = sha1,
  log = function() end,
  setresp = function(...)
    if select("#", ...) ~= 1 then rawerror("redis.setresp() requires one argument.", 0) end
    if not setresp(...) then rawerror("RESP version must be 2 or 3.", 0) end
  end,
  replicate_commands = function() return true end,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  set_repl = function() end,
  breakpoint = function() return false end,
  status_reply = function(text) return { ok = text } end,
  error_reply = function(text)
    if text:sub(1, 1) == "-" then text = text:sub(2) end
    if not text:find(" ", 1, true) then text = "ERR " .. text end
    return { err = text }
  end,
  pcall = function(...) return run(...) end,
  call = function(...)
    local reply = run(...)
    if type(reply) == "table" and reply.err then rawerror(reply, 0) end
    return reply
  end,
}

cjson = json

-- What a command has failed with is a text for who catches it.
local function caught(is_done, problem, ...)
  if not is_done and type(problem) == "table" and problem.err then return false, problem.err end
  return is_done, problem, ...
end
local own_pcall = pcall
_G.pcall = function(...) return caught(own_pcall(...)) end

local own_tostring = tostring
_G.tostring = function(value)
  if type(value) == "number" then return value .. "" end
  return own_tostring(value)
end
unpack = table.unpack
loadstring = load
table.getn = function(list) return #list end
for _, name in ipairs({ "floor", "ceil", "abs", "fmod" }) do
  local own = math[name]
  math[name] = function(...) return own(...) + 0 end
end
local function whole(value)
  return value < 0 and -math.floor(-value) or math.floor(value)
end
table.maxn = function(list)
  local last = 0
  for place in pairs(list) do
    if type(place) == "number" and place > last then last = place end
  end
  return last
end
math.pow = function(x, y) return x ^ y end
math.log10 = function(x) return math.log(x, 10) end
math.ldexp = function(part, exponent) return part * 2 ^ exponent end
math.frexp = function(x)
  if x == 0 or x ~= x or x - x ~= 0 then return x, 0 end
  local exponent = 0
  while math.abs(x) >= 1 do x, exponent = x / 2, exponent + 1 end
  while math.abs(x) < 0.5 do x, exponent = x * 2, exponent - 1 end
  return x, exponent
end
math.mod = math.fmod
math.random = function(...)
  local count, first, last = select("#", ...), ...
  if count > 2 then rawerror("wrong number of arguments", 2) end
  for place = 1, count do
    local value = select(place, ...)
    if not tonumber(value) then
      rawerror("bad argument #" .. place .. " to 'random' (number expected, got " .. type(value) .. ")", 2)
    end
  end
  local part = random()
  if count == 0 then return part end
  if count == 1 then first, last = 1, first end
  first, last = whole(tonumber(first)), whole(tonumber(last))
  if first > last then rawerror("bad argument #" .. count .. " to 'random' (interval is empty)", 2) end
  return math.floor(part * (last - first + 1)) + first
end
math.randomseed = function(value)
  if not tonumber(value) then
    rawerror("bad argument #1 to 'randomseed' (number expected, got " .. type(value) .. ")", 2)
  end
  seed(tonumber(value))
end

local rep, concat, format, gsub = string.rep, table.concat, string.format, string.gsub
local max, move, pack, gmatch = math.max, table.move, string.pack, string.gmatch
string.rep = function(text, times, between)
  charge(max(1, #tostring(text) + #(between or "")) * max(0, times))
  return rep(text, times, between)
end
table.move = function(list, first, last, ...)
  charge(max(0, (tonumber(last) or 0) - (tonumber(first) or 0) + 1) * ${ELEMENT_BYTES})
  return move(list, first, last, ...)
end
string.pack = function(layout, ...)
  local values, size = { ... }, #tostring(layout)
  for width in gmatch(tostring(layout), "c(%d+)") do size = size + width end
  for place = 1, #values do size = size + #tostring(values[place]) end
  charge(size)
  return pack(layout, ...)
end
table.concat = function(list, between, first, last)
  local size = 0
  for i = first or 1, last or #list do size = size + #tostring(list[i]) + #(between or "") end
  charge(size)
  return concat(list, between, first, last)
end
local is_number = {}
for kind in ("cdiuoxXeEfgG"):gmatch(".") do is_number[kind] = true end
string.format = function(pattern, ...)
  local values, place = { ... }, 0
  pattern = gsub(pattern, "%%([-+ 0#]*)(%d*)(%.?%d*)(.)", function(flags, width, places, kind)
    if kind == "%" then return end
    place = place + 1
    local value = values[place]
    if (kind == "s" or kind == "q") and type(value) == "number" then values[place] = value .. ""
    elseif is_number[kind] then
      value = tonumber(value)
      -- The interpreter says what is wrong.
      if not value or #flags > 5 or #width > 2 or #places > 3 then return end
      if kind == "c" then values[place] = whole(value)
      else
        values[place] = write_number(value, flags, width, places, kind)
        return "%s"
      end
    end
  end)
  return format(pattern, unpack(values, 1, select("#", ...)))
end

-- A search goes back and begins again for each sign that stands for any number of characters. If that could take long, its
-- steps are counted.
local function checked(text, pattern)
  if type(pattern) ~= "string" then return pattern end
  local signs, steps = 0, 1
  for i = 1, #pattern do
    local byte = pattern:byte(i)
    if byte == 42 or byte == 43 or byte == 45 then signs = signs + 1 end
  end
  for _ = 0, signs do steps = steps * (#text + 1) end
  return steps > 1e8 and counted(pattern) or pattern
end
for _, name in ipairs({ "find", "match", "gmatch" }) do
  local own = string[name]
  string[name] = function(text, pattern, from, plain)
    if not plain or name ~= "find" then pattern = checked(tostring(text), pattern) end
    return own(text, pattern, from, plain)
  end
end
-- In a replacement, Lua 5.1 lets any character follow a percent sign, also the zero at the end.
local function unescaped(character)
  if character == "" then return string.char(0) end
  if character ~= "%" and not tonumber(character) then return character end
end
string.gsub = function(text, pattern, by, times)
  pattern = checked(tostring(text), pattern)
  local own = by
  by = function(...)
    local made
    if type(own) == "function" then made = own(...)
    elseif type(own) == "table" then made = own[(...)]
    end
    if made then charge(#tostring(made)) end
    return made
  end
  if type(own) ~= "function" and type(own) ~= "table" then
    charge((#tostring(text) + 1) * #tostring(own))
    by = type(own) == "string" and gsub(own, "%%(.?)", unescaped) or own
  end
  return gsub(text, pattern, by, times)
end

dofile, loadfile, require, print, collectgarbage = nil, nil, nil, nil, nil
KEYS, ARGV = {}, {}
setmetatable(_G, {
  __newindex = function(_, name)
    rawerror("Script attempted to create global variable '" .. tostring(name) .. "'", 2)
  end,
  __index = function(_, name)
    rawerror("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
})
`;
