/**
 * Runs Lua scripts. Each script is compiled once, in its own interpreter. Only its changes to globals and
 * libraries persist between runs. A run is aborted if it takes too many steps or allocates too many bytes.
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
import { ScriptRandom } from "./random.ts";
import { type ScriptAccess, readShebang } from "./shebang.ts";
import { sha1 } from "../digests.ts";

const { lua, lauxlib, lualib } = fengari;

/** Runs one command on behalf of a script. The script can catch a `Failure` that it throws. */
export type RunCommand = (words: readonly Text[]) => Reply;

export interface Script {
  readonly access: ScriptAccess;
  run(keys: readonly Text[], args: readonly Text[], command: RunCommand): Reply;
}

const STEPS_MAX = 200_000;
/** The number of Lua instructions between two checks of a script's limits. */
const STEPS = 10;
const BYTES_MAX = 16_777_216;
/**
 * Each time Lua's pattern matcher reads from its pattern, this many bytes are counted towards the script's
 * byte limit, which bounds the matcher's work.
 */
const READ_BYTES = 4;
/**
 * Shorter strings are not counted against the byte limit, because the step limit already bounds their total
 * size.
 */
const COUNTED_LENGTH_MIN = 256;

/**
 * @param random the generator that all scripts of a server share
 * @throws Failure if the source is not valid Lua
 */
export function compileScript(source: Text, random = new ScriptRandom()): Script {
  return new LuaScript(source, random);
}

function createState(): LuaState {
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
  return state;
}

class LuaScript implements Script {
  readonly access: ScriptAccess;
  private readonly state = createState();
  /** The registry index of the compiled script. */
  private readonly compiled: number;
  // Runs the script's `redis.call` commands. This field and the following ones are reset for each run.
  private command: RunCommand = () => null;
  private protocol: ProtocolVersion = 2;
  private steps = 0;
  private madeBytes = 0;
  private seen = new WeakSet<object>();

  constructor(source: Text, random: ScriptRandom) {
    const { body, access } = readShebang(source);
    this.access = access;
    this.runPrelude(random);
    this.load(body, "@user_script");
    this.compiled = lauxlib["luaL_ref"](this.state, lua["LUA_REGISTRYINDEX"]) as number;
  }

  run(keys: readonly Text[], args: readonly Text[], runCommand: RunCommand): Reply {
    const { state } = this;
    this.command = runCommand;
    this.protocol = 2;
    this.steps = 0;
    this.madeBytes = 0;
    this.seen = new WeakSet();
    this.setList("KEYS", keys);
    this.setList("ARGV", args);
    lua["lua_sethook"](state, this.checkLimits, lua["LUA_MASKCOUNT"], STEPS);
    lua["lua_rawgeti"](state, lua["LUA_REGISTRYINDEX"], this.compiled);
    const end = lua["lua_pcall"](state, 0, 1, 0) as number;
    lua["lua_sethook"](state, null, 0, 0);
    try {
      const reply = replyAt(state, -1, this.protocol);
      if (end === lua["LUA_OK"]) return reply;
      throw reply instanceof Failure ? reply : new Failure(`ERR ${describe(reply)}`);
    } finally {
      lua["lua_settop"](state, 0);
    }
  }

  /** Passes the host functions to the prelude, in the order in which its first line names them. */
  private runPrelude(random: ScriptRandom): void {
    const { state } = this;
    const push = (work: () => number): void => void lua["lua_pushcfunction"](state, work);
    this.load(PRELUDE, "@prelude");
    push(() => {
      this.charge(lua["lua_tonumber"](state, 1) as number);
      return 0;
    });
    push(() => {
      pushReply(state, this.attempt(), this.protocol);
      return 1;
    });
    push(() => {
      const wanted = lua["lua_tonumber"](state, 1) as number;
      const isKnown = wanted === 2 || wanted === 3;
      if (isKnown) this.protocol = wanted;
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
    pushJsonLibrary(state, (count) => this.charge(count));
    push(() => {
      countReads(state, () => this.charge(READ_BYTES));
      return 1;
    });
    if (lua["lua_pcall"](state, 9, 0, 0) !== lua["LUA_OK"])
      throw new Error(`the prelude fails: ${this.takeText()}`);
  }

  private stop(problem: string): never {
    // Check at every instruction from now on, so that a script that catches the error is stopped again
    // immediately.
    lua["lua_sethook"](this.state, this.checkLimits, lua["LUA_MASKCOUNT"], 1);
    return lauxlib["luaL_error"](this.state, bytes(problem)) as never;
  }

  private charge(count: number): void {
    this.madeBytes += count;
    if (this.madeBytes > BYTES_MAX) this.stop(`the script makes more than ${BYTES_MAX} bytes`);
  }

  /** The hook that the interpreter calls every `STEPS` instructions to enforce the limits. */
  private readonly checkLimits = (): void => {
    this.steps += STEPS;
    if (this.steps > STEPS_MAX) this.stop(`the script takes more than ${STEPS_MAX} steps`);
    const { stack, top, ci } = this.state;
    for (let at = ci.funcOff; at < top; at++) {
      const value = stack[at];
      if (value?.ttisstring() !== true || value.vslen() < COUNTED_LENGTH_MIN) continue;
      const text = value.value as unknown as object;
      if (this.seen.has(text)) continue;
      this.seen.add(text);
      this.charge(value.vslen());
    }
    if (this.madeBytes > BYTES_MAX) this.charge(0);
  };

  private load(text: Text, name: string): void {
    const chunk = new Uint8Array(bytesOf(text));
    if (lauxlib["luaL_loadbuffer"](this.state, chunk, chunk.length, bytes(name)) === lua["LUA_OK"]) return;
    throw new Failure(`ERR Error compiling script (new function): ${this.takeText()}`);
  }

  private takeText(): string {
    const text = lua["lua_tojsstring"](this.state, -1) as string | null;
    lua["lua_pop"](this.state, 1);
    return text ?? "unknown";
  }

  private attempt(): Reply {
    const words = wordsIn(this.state);
    if (words === null) return new Failure("ERR Lua redis lib command arguments must be strings or integers");
    if (words.length === 0)
      return new Failure("ERR Please specify at least one argument for this redis lib call");
    try {
      return this.command(words);
    } catch (error) {
      if (error instanceof Failure) return error;
      throw error;
    }
  }

  private setList(name: string, texts: readonly Text[]): void {
    lua["lua_pushglobaltable"](this.state);
    lua["lua_pushstring"](this.state, bytes(name));
    pushList(this.state, texts);
    lua["lua_rawset"](this.state, -3);
    lua["lua_pop"](this.state, 1);
  }
}

function describe(reply: Reply): string {
  return typeof reply === "string" ? reply : "the script failed";
}
