/** The interpreter has no hook within a search. But the search reads its pattern at each step, and that can be counted. */
import fengari, { type LuaState } from "fengari";
import lstring from "fengari/src/lstring.js";

/** Replaces the text on top of the stack by an equal one that reports whenever it is read. */
export function countReads(state: LuaState, onRead: () => void): void {
  const text = fengari.lua["lua_tostring"](state, -1) as Uint8Array;
  state.stack[state.top - 1]?.setsvalue(lstring["luaS_bless"](state, counted(text, onRead)) as object);
}

function counted(text: Uint8Array, onRead: () => void): Uint8Array {
  return new Proxy(text, {
    get(_text, name) {
      // By that a search leaves out the `^` in front.
      if (name === "subarray") return (start: number) => counted(text.subarray(start), onRead);
      onRead();
      return Reflect.get(text, name) as unknown;
    },
  });
}
