/**
 * Meters Lua pattern matching by counting the reads of the pattern, because the step hook does not fire
 * during a match.
 */
import fengari, { type LuaState } from "fengari";
import lstring from "fengari/src/lstring.js";

/** Replaces the string on top of the Lua stack with an equal one that calls `onRead` on every access. */
export function countReads(state: LuaState, onRead: () => void): void {
  const text = fengari.lua["lua_tostring"](state, -1) as Uint8Array;
  state.stack[state.top - 1]?.setsvalue(lstring["luaS_bless"](state, counted(text, onRead)) as object);
}

function counted(text: Uint8Array, onRead: () => void): Uint8Array {
  return new Proxy(text, {
    get(_text, name) {
      // The matcher calls `subarray` to skip a leading `^`, so the result must be counted too.
      if (name === "subarray") return (start: number) => counted(text.subarray(start), onRead);
      onRead();
      return Reflect.get(text, name) as unknown;
    },
  });
}
