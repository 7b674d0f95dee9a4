/**
 * Runs Lua scripts. Each script is compiled once, in its own interpreter. Only its changes to globals and libraries persist
 * between runs. A run is aborted if it takes too many steps or allocates too many bytes.
 */
import fengari, { type LuaState } from "fengari";
import type { ProtocolVersion } from "../protocol/reply-writer.ts";
import { Failure, type Reply } from "../protocol/reply.ts";
import { bytesOf, type Text, textOf } from "../text.ts";
import "./dialect.ts";
import { countReads } from "./counted-text.ts";
import { pushJsonLibrary } from "./json.ts";
import { bytes, pushList, pushReply, replyAt, wordsIn } from "./lua-values.ts";
import { setNumberFunctions } from "./numbers.ts";
import { PRELUDE } from "./prelude.ts";
import { writeNumber } from "./printf.ts";
import { createScriptRandom } from "./random.ts";
import { type Access, readShebang } from "./shebang.ts";
import { sha1 } from "../digests.ts";

const { lua, lauxlib, lualib } = fengari;

/** Runs one command on behalf of a script. The script can catch a `Failure` that it throws. */
export type RunCommand = (words: readonly Text[]) => Reply;

export interface Script {
  readonly access: Access;
  run(keys: readonly Text[], args: readonly Text[], command: RunCommand): Reply;
}

const STEPS_MAX = 200_000;
/** The number of Lua instructions between two checks of a script's limits. */
const STEPS = 10;
const BYTES_MAX = 16_777_216;
/** The bytes charged against the script's limit each time the pattern matcher reads its pattern. */
const READ_BYTES = 4;
/** Shorter strings are not counted against the byte limit, because the step limit already bounds their total size. */
const COUNTED_LENGTH_MIN = 256;

/**
 * @param random the generator that all scripts of a server share
 * @throws Failure if the source is not valid Lua
 */
export function compileScript(source: Text, random = createScriptRandom()): Script {
  const state = lauxlib["luaL_newstate"]() as LuaState;
  for (const [name, open] of [
    ["_G", lualib["luaopen_base"]],
    ["string", lualib["luaopen_string"]],
    ["table", lualib["luaopen_table"]],
    ["math", lualib["luaopen_math"]],
  ]) {
    lauxlib["luaL_requiref"](state, bytes(name as string), open, 1);
    lua["lua_pop"](state, 1);
  }
  setNumberFunctions(state);
  let command: RunCommand = () => null;
  let steps = 0;
  let madeBytes = 0;
  let seen = new WeakSet<object>();

  function stop(problem: string): never {
    // Check at every instruction from now on, so that a script that catches the error is stopped again immediately.
    lua["lua_sethook"](state, look, lua["LUA_MASKCOUNT"], 1);
    return lauxlib["luaL_error"](state, bytes(problem)) as never;
  }

  function charge(count: number): void {
    madeBytes += count;
    if (madeBytes > BYTES_MAX) stop(`the script makes more than ${BYTES_MAX} bytes`);
  }

  function look(): void {
    steps += STEPS;
    if (steps > STEPS_MAX) stop(`the script takes more than ${STEPS_MAX} steps`);
    const { stack, top, ci } = state;
    for (let at = ci.funcOff; at < top; at++) {
      const value = stack[at];
      if (value?.ttisstring() !== true || value.vslen() < COUNTED_LENGTH_MIN) continue;
      const text = value.value as unknown as object;
      if (seen.has(text)) continue;
      seen.add(text);
      charge(value.vslen());
    }
    if (madeBytes > BYTES_MAX) charge(0);
  }

  function load(text: Text, name: string): void {
    const chunk = new Uint8Array(bytesOf(text));
    if (lauxlib["luaL_loadbuffer"](state, chunk, chunk.length, bytes(name)) === lua["LUA_OK"]) return;
    throw new Failure(`ERR Error compiling script (new function): ${takeText()}`);
  }

  function takeText(): string {
    const text = lua["lua_tojsstring"](state, -1) as string | null;
    lua["lua_pop"](state, 1);
    return text ?? "unknown";
  }

  function push(work: () => number): void {
    lua["lua_pushcfunction"](state, work);
  }

  let protocol: ProtocolVersion = 2;
  const { body, access } = readShebang(source);
  load(PRELUDE, "@prelude");
  push(() => {
    charge(lua["lua_tonumber"](state, 1) as number);
    return 0;
  });
  push(() => {
    pushReply(state, attempt(), protocol);
    return 1;
  });
  push(() => {
    const wanted = lua["lua_tonumber"](state, 1) as number;
    const isKnown = wanted === 2 || wanted === 3;
    if (isKnown) protocol = wanted;
    lua["lua_pushboolean"](state, Number(isKnown));
    return 1;
  });
  push(() => {
    lua["lua_pushstring"](state, bytes(sha1(textOf(lauxlib["luaL_checkstring"](state, 1) as Uint8Array))));
    return 1;
  });
  push(() => {
    const [flags = "", width = "", places = "", kind = ""] = [2, 3, 4, 5].map(
      (at) => lua["lua_tojsstring"](state, at) as string,
    );
    const precision = places === "" ? null : Number(places.slice(1));
    const value = lua["lua_tonumber"](state, 1) as number;
    const text = writeNumber(value, { flags, width: Number(width), precision, kind });
    lua["lua_pushstring"](state, bytes(text));
    return 1;
  });
  push(() => {
    lua["lua_pushnumber"](state, random.next());
    return 1;
  });
  push(() => {
    random.seed(lua["lua_tonumber"](state, 1) as number);
    return 0;
  });
  pushJsonLibrary(state, charge);
  push(() => {
    countReads(state, () => charge(READ_BYTES));
    return 1;
  });
  if (lua["lua_pcall"](state, 9, 0, 0) !== lua["LUA_OK"]) throw new Error(`the prelude fails: ${takeText()}`);
  load(body, "@user_script");
  const compiled = lauxlib["luaL_ref"](state, lua["LUA_REGISTRYINDEX"]) as number;

  function attempt(): Reply {
    const words = wordsIn(state);
    if (words === null) return new Failure("ERR Lua redis lib command arguments must be strings or integers");
    if (words.length === 0)
      return new Failure("ERR Please specify at least one argument for this redis lib call");
    try {
      return command(words);
    } catch (error) {
      if (error instanceof Failure) return error;
      throw error;
    }
  }

  function setList(name: string, texts: readonly Text[]): void {
    lua["lua_pushglobaltable"](state);
    lua["lua_pushstring"](state, bytes(name));
    pushList(state, texts);
    lua["lua_rawset"](state, -3);
    lua["lua_pop"](state, 1);
  }

  return {
    access,
    run(keys, args, runCommand) {
      command = runCommand;
      protocol = 2;
      steps = 0;
      madeBytes = 0;
      seen = new WeakSet();
      setList("KEYS", keys);
      setList("ARGV", args);
      lua["lua_sethook"](state, look, lua["LUA_MASKCOUNT"], STEPS);
      lua["lua_rawgeti"](state, lua["LUA_REGISTRYINDEX"], compiled);
      const end = lua["lua_pcall"](state, 0, 1, 0) as number;
      lua["lua_sethook"](state, null, 0, 0);
      try {
        const reply = replyAt(state, -1, protocol);
        if (end === lua["LUA_OK"]) return reply;
        throw reply instanceof Failure ? reply : new Failure(`ERR ${describe(reply)}`);
      } finally {
        lua["lua_settop"](state, 0);
      }
    },
  };
}

function describe(reply: Reply): string {
  return typeof reply === "string" ? reply : "the script failed";
}
