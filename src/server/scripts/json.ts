/**
 * The `cjson` library, which scripts use to encode and decode JSON. Error messages match those of the
 * original.
 */
import { isUtf8 } from "node:buffer";
import fengari, { type LuaState } from "fengari";
import { bytes } from "./lua-values.ts";

const { lua, lauxlib } = fengari;

const DEPTH_MAX = 1000;
/**
 * An array is rejected as too sparse if its highest index exceeds both this number and twice its element
 * count.
 */
const PLACES_MIN = 10;
/**
 * The bytes charged per value in addition to its text, because a few tables that share references can expand
 * to very many values.
 */
const VALUE_BYTES = 50;
/** `cjson.null`, which represents JSON null because nil would leave a hole in a table. */
const NULL = Object.freeze({});

function fail(state: LuaState, problem: string): never {
  return lauxlib["luaL_error"](state, bytes(problem)) as never;
}

/** Counts allocated bytes against the script's limit. */
type Charge = (bytes: number) => void;

function typeNameOf(state: LuaState, type: number): string {
  return Buffer.from(lua["lua_typename"](state, type) as Uint8Array).toString();
}

function requireOne(state: LuaState, name: string): void {
  if (lua["lua_gettop"](state) !== 1) fail(state, `bad argument #1 to '${name}' (expected 1 argument)`);
}

/** Encodes a Lua string as a JSON string, with one character per byte. */
function quoted(state: LuaState, at: number): string {
  const text = Buffer.from(lua["lua_tostring"](state, at) as Uint8Array).toString("latin1");
  // Unlike `JSON.stringify`, cjson also escapes the slash and DEL.
  return JSON.stringify(text).replaceAll("/", "\\/").replaceAll("\x7f", "\\u007f");
}

/** Returns the highest index of a table that is an array, or 0 for an empty table or one with other keys. */
function placesIn(state: LuaState, at: number): number {
  let last = 0;
  let count = 0;
  lua["lua_pushnil"](state);
  while (lua["lua_next"](state, at) !== 0) {
    lua["lua_pop"](state, 1);
    const place =
      lua["lua_type"](state, -1) === lua["LUA_TNUMBER"] ? (lua["lua_tonumber"](state, -1) as number) : 0;
    if (!Number.isInteger(place) || place < 1) {
      lua["lua_pop"](state, 1);
      return 0;
    }
    last = Math.max(last, place);
    count++;
  }
  if (last > PLACES_MIN && last > 2 * count) fail(state, "Cannot serialise table: excessively sparse array");
  return last;
}

function encoded(state: LuaState, at: number, depth: number, charge: Charge): string {
  const type = lua["lua_type"](state, at) as number;
  charge(VALUE_BYTES);
  let text = "null";
  if (type === lua["LUA_TSTRING"]) text = quoted(state, at);
  else if (type === lua["LUA_TBOOLEAN"]) text = String(lua["lua_toboolean"](state, at));
  else if (type === lua["LUA_TNUMBER"]) {
    if (!Number.isFinite(lua["lua_tonumber"](state, at))) {
      fail(state, "Cannot serialise number: must not be NaN or Inf");
    }
    lua["lua_pushvalue"](state, at);
    text = lua["lua_tojsstring"](state, -1) as string;
    lua["lua_pop"](state, 1);
  } else if (type === lua["LUA_TTABLE"])
    return encodedTable(state, lua["lua_absindex"](state, at), depth + 1, charge);
  else if (type !== lua["LUA_TNIL"] && lua["lua_touserdata"](state, at) !== NULL) {
    fail(state, `Cannot serialise ${typeNameOf(state, type)}: type not supported`);
  }
  charge(text.length);
  return text;
}

function encodedTable(state: LuaState, at: number, depth: number, charge: Charge): string {
  if (depth > DEPTH_MAX) fail(state, `Cannot serialise, excessive nesting (${depth})`);
  lauxlib["luaL_checkstack"](state, 4, bytes("the JSON is nested too deeply"));
  const parts: string[] = [];
  const places = placesIn(state, at);
  for (let place = 1; place <= places; place++) {
    lua["lua_rawgeti"](state, at, place);
    parts.push(encoded(state, -1, depth, charge));
    lua["lua_pop"](state, 1);
  }
  if (places > 0) return `[${parts.join()}]`;
  lua["lua_pushnil"](state);
  while (lua["lua_next"](state, at) !== 0) {
    const type = lua["lua_type"](state, -2) as number;
    if (type !== lua["LUA_TSTRING"] && type !== lua["LUA_TNUMBER"]) {
      fail(state, `Cannot serialise ${typeNameOf(state, type)}: table key must be a number or string`);
    }
    // Convert a copy of the key to a string. Converting the key in place would break `lua_next`.
    lua["lua_pushvalue"](state, -2);
    const name = quoted(state, -1);
    lua["lua_pop"](state, 1);
    charge(name.length);
    parts.push(`${name}:${encoded(state, -1, depth, charge)}`);
    lua["lua_pop"](state, 1);
  }
  return `{${parts.join()}}`;
}

function pushJson(
  state: LuaState,
  value: unknown,
  encoding: BufferEncoding,
  depth: number,
  charge: Charge,
): void {
  charge(VALUE_BYTES);
  if (depth > DEPTH_MAX) fail(state, `Found too many nested data structures (${depth})`);
  lauxlib["luaL_checkstack"](state, 4, bytes("the JSON is nested too deeply"));
  const pushText = (text: string): void =>
    void lua["lua_pushstring"](state, new Uint8Array(Buffer.from(text, encoding)));
  if (typeof value === "string") pushText(value);
  else if (typeof value === "number") lua["lua_pushnumber"](state, value);
  else if (typeof value === "boolean") lua["lua_pushboolean"](state, value ? 1 : 0);
  else if (value === null) lua["lua_pushlightuserdata"](state, NULL);
  else {
    lua["lua_createtable"](state, 0, 0);
    for (const [name, part] of Object.entries(value as object)) {
      if (Array.isArray(value)) lua["lua_pushnumber"](state, Number(name) + 1);
      else pushText(name);
      pushJson(state, part, encoding, depth + 1, charge);
      lua["lua_rawset"](state, -3);
    }
  }
}

export function pushJsonLibrary(state: LuaState, charge: Charge): void {
  lua["lua_createtable"](state, 0, 3);
  lua["lua_pushcfunction"](state, () => {
    requireOne(state, "encode");
    const text = encoded(state, 1, 0, charge);
    lua["lua_pushstring"](state, new Uint8Array(Buffer.from(text, "latin1")));
    return 1;
  });
  lua["lua_setfield"](state, -2, bytes("encode"));
  lua["lua_pushcfunction"](state, () => {
    requireOne(state, "decode");
    const text = Buffer.from(lauxlib["luaL_checkstring"](state, 1) as Uint8Array);
    charge(text.length);
    const encoding = isUtf8(text) ? "utf8" : "latin1";
    let value: unknown;
    try {
      value = JSON.parse(text.toString(encoding));
    } catch {
      fail(state, "Expected value but found invalid token");
    }
    pushJson(state, value, encoding, 0, charge);
    return 1;
  });
  lua["lua_setfield"](state, -2, bytes("decode"));
  lua["lua_pushlightuserdata"](state, NULL);
  lua["lua_setfield"](state, -2, bytes("null"));
}
