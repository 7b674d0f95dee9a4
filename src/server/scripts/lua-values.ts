import fengari, { type LuaState } from "fengari";
import type { ProtocolVersion } from "../protocol/reply-writer.ts";
import { Decimal, Failure, Members, PairList, Pairs, type Reply, Verbatim } from "../protocol/reply.ts";
import { bytesOf, type Text, textOf, wordOf } from "../text.ts";

const { lua } = fengari;

const DEPTH_MAX = 16;
/** The number of Lua stack slots needed to read one table. */
const PLACES = 5;
/** A number outside the 64-bit range becomes the smallest 64-bit integer, as a C cast does on x86. */
const INT64_END = 9_223_372_036_854_775_808;

export function bytes(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text));
}

/** Returns the arguments of a `redis.call`, or null if any of them is neither a string nor a number. */
export function wordsIn(state: LuaState): readonly Text[] | null {
  const count = lua["lua_gettop"](state) as number;
  const words: Text[] = [];
  for (let at = 1; at <= count; at++) {
    const type = lua["lua_type"](state, at) as number;
    if (type === lua["LUA_TNUMBER"]) words.push(String(lua["lua_tonumber"](state, at)));
    else if (type === lua["LUA_TSTRING"]) words.push(textOf(lua["lua_tostring"](state, at) as Uint8Array));
    else return null;
  }
  return words;
}

/** @param protocol the RESP version that the script has selected. In RESP2, a null reply becomes `false`. */
export function pushReply(state: LuaState, reply: Reply, protocol: ProtocolVersion = 2): void {
  if (reply === null && protocol === 3) lua["lua_pushnil"](state);
  else if (reply === null) lua["lua_pushboolean"](state, 0);
  else if (reply instanceof Decimal) {
    if (protocol === 2) pushReply(state, reply.text);
    else pushNamed(state, "double", Number(reply.text));
  } else if (typeof reply === "number" || typeof reply === "bigint")
    lua["lua_pushnumber"](state, Number(reply));
  else if (typeof reply === "string" || reply instanceof Uint8Array) {
    lua["lua_pushstring"](state, new Uint8Array(bytesOf(reply)));
  } else if (reply instanceof Failure) pushNamed(state, "err", reply.message);
  else if (typeof reply === "object" && "status" in reply) pushNamed(state, "ok", reply.status);
  else if (reply instanceof Members) {
    if (protocol === 2) pushList(state, reply.members);
    else
      pushTable(
        state,
        "set",
        reply.members.map((member) => [member, true]),
      );
  } else if (reply instanceof Pairs) {
    if (protocol === 2) pushList(state, reply.entries.flat());
    else if (reply instanceof PairList) pushList(state, reply.entries, protocol);
    else pushTable(state, "map", reply.entries);
  } else if (typeof reply === "boolean") lua["lua_pushboolean"](state, Number(reply));
  else pushList(state, Array.isArray(reply) ? reply : [], protocol);
}

/** Pushes a RESP3 map or set in the form that scripts expect, such as `{ map = { a = "1" } }`. */
function pushTable(state: LuaState, kind: "map" | "set", entries: Pairs["entries"]): void {
  lua["lua_createtable"](state, 0, 1);
  lua["lua_createtable"](state, 0, entries.length);
  for (const entry of entries) {
    for (const part of entry) pushReply(state, part, 3);
    lua["lua_rawset"](state, -3);
  }
  lua["lua_setfield"](state, -2, bytes(kind));
}

function pushNamed(state: LuaState, name: string, value: string | number): void {
  lua["lua_createtable"](state, 0, 1);
  pushReply(state, value);
  lua["lua_setfield"](state, -2, bytes(name));
}

export function pushList(state: LuaState, replies: readonly Reply[], protocol: ProtocolVersion = 2): void {
  lua["lua_createtable"](state, replies.length, 0);
  for (const [place, reply] of replies.entries()) {
    pushReply(state, reply, protocol);
    lua["lua_rawseti"](state, -2, place + 1);
  }
}

/**
 * Converts the Lua value at a stack index to a reply. An array ends before its first nil.
 *
 * @param protocol the RESP version that the script has selected. In RESP2, `false` becomes a null reply.
 */
export function replyAt(state: LuaState, at: number, protocol: ProtocolVersion, depth = 0): Reply {
  switch (lua["lua_type"](state, at)) {
    case lua["LUA_TSTRING"]:
      return textOf(lua["lua_tostring"](state, at) as Uint8Array);
    case lua["LUA_TNUMBER"]: {
      const value = Math.trunc(lua["lua_tonumber"](state, at) as number);
      if (Number.isSafeInteger(value)) return value;
      return Math.abs(value) < INT64_END ? BigInt(value) : -BigInt(INT64_END);
    }
    case lua["LUA_TBOOLEAN"]: {
      const isTrue = lua["lua_toboolean"](state, at) === true;
      if (protocol === 3) return isTrue;
      return isTrue ? 1 : null;
    }
    case lua["LUA_TTABLE"]:
      return replyOfTable(state, lua["lua_absindex"](state, at) as number, protocol, depth);
    default:
      return null;
  }
}

function replyOfTable(state: LuaState, at: number, protocol: ProtocolVersion, depth: number): Reply {
  if (depth === DEPTH_MAX) throw new Failure("ERR reached lua stack limit");
  lua["lua_checkstack"](state, PLACES);
  for (const name of ["err", "ok"]) {
    lua["lua_pushstring"](state, bytes(name));
    lua["lua_rawget"](state, at);
    const text =
      lua["lua_isstring"](state, -1) === true ? (lua["lua_tojsstring"](state, -1) as string) : null;
    lua["lua_pop"](state, 1);
    if (text !== null)
      return name === "err" ? new Failure(text) : { status: text.replaceAll(/[\r\n]/g, " ") };
  }
  const named = namedReplyOf(state, at, protocol, depth);
  if (named !== null) return named;
  const replies: Reply[] = [];
  for (let place = 1; ; place++) {
    lua["lua_rawgeti"](state, at, place);
    const isEnd = lua["lua_isnil"](state, -1) === true;
    if (!isEnd) replies.push(replyAt(state, -1, protocol, depth + 1));
    lua["lua_pop"](state, 1);
    if (isEnd) return replies;
  }
}

/**
 * Reads a table field if it has the given Lua type, and otherwise returns null. The stack is left unchanged.
 */
function field<Result>(
  state: LuaState,
  at: number,
  name: string,
  type: string,
  read: () => Result,
): Result | null {
  lua["lua_pushstring"](state, bytes(name));
  lua["lua_rawget"](state, at);
  const result = lua["lua_type"](state, -1) === lua[type] ? read() : null;
  lua["lua_pop"](state, 1);
  return result;
}

/**
 * Converts a table that names a RESP3 type, such as `{ map = { a = 1 } }`. Returns null for a plain array.
 */
function namedReplyOf(state: LuaState, at: number, protocol: ProtocolVersion, depth: number): Reply {
  const textHere = (): Text => textOf(lua["lua_tostring"](state, -1) as Uint8Array);
  const entriesHere = (): readonly (readonly [Reply, Reply])[] => {
    const entries: [Reply, Reply][] = [];
    lua["lua_pushnil"](state);
    while (lua["lua_next"](state, -2) !== 0) {
      entries.push([replyAt(state, -2, protocol, depth + 1), replyAt(state, -1, protocol, depth + 1)]);
      lua["lua_pop"](state, 1);
    }
    return entries;
  };
  return (
    field(state, at, "double", "LUA_TNUMBER", () => {
      const value = lua["lua_tonumber"](state, -1) as number;
      return new Decimal(String(value).replace("Infinity", "inf").toLowerCase());
    }) ??
    field(state, at, "map", "LUA_TTABLE", () => new Pairs(entriesHere())) ??
    field(state, at, "set", "LUA_TTABLE", () => new Members(entriesHere().map(([member]) => member))) ??
    field(state, at, "big_number", "LUA_TSTRING", () => {
      return new Decimal(wordOf(textHere()).replaceAll(/[\r\n]/g, " "), true);
    }) ??
    field(state, at, "verbatim_string", "LUA_TTABLE", () => {
      const table = lua["lua_gettop"](state) as number;
      const form = field(state, table, "format", "LUA_TSTRING", textHere);
      const text = field(state, table, "string", "LUA_TSTRING", textHere);
      return form === null || text === null ? null : new Verbatim(wordOf(form).slice(0, 3).padEnd(3), text);
    })
  );
}
