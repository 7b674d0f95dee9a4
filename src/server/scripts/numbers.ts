/**
 * Replacements for the number functions whose behavior in fengari differs from Lua 5.1. They are written in
 * JavaScript because scripts call them in loops, where a Lua version would use up the step limit.
 */
import fengari, { type LuaState } from "fengari";
import { bytes } from "./lua-values.ts";

const { lua, lauxlib } = fengari;

const WHOLE = /^[\t-\r ]*([+-]?)([\da-z]+)[\t-\r ]*$/i;
const BASE_MAX = 36;

export function setNumberFunctions(state: LuaState): void {
  lua["lua_register"](state, bytes("tonumber"), toNumber);
  lua["lua_getglobal"](state, bytes("math"));
  lauxlib["luaL_setfuncs"](state, { max: choosing((a, b) => a > b), min: choosing((a, b) => a < b) }, 0);
  lua["lua_pop"](state, 1);
}

function toNumber(state: LuaState): number {
  lauxlib["luaL_checkany"](state, 1);
  const base = lauxlib["luaL_optinteger"](state, 2, 10) as number;
  const value = base === 10 ? (lua["lua_tonumberx"](state, 1) as number | false) : wholeIn(state, base);
  if (value === false) lua["lua_pushnil"](state);
  else lua["lua_pushnumber"](state, value);
  return 1;
}

/**
 * `tonumber` with a base, for which fengari would keep only the low 32 bits. Returns false if the text is not
 * a number.
 */
function wholeIn(state: LuaState, base: number): number | false {
  const text = Buffer.from(lauxlib["luaL_checkstring"](state, 1) as Uint8Array).toString("latin1");
  lauxlib["luaL_argcheck"](state, base >= 2 && base <= BASE_MAX, 2, bytes("base out of range"));
  const [, sign, digits] = WHOLE.exec(text) ?? [];
  if (digits === undefined) return false;
  for (const digit of digits) if (Number.parseInt(digit, BASE_MAX) >= base) return false;
  return Number.parseInt(digits, base) * (sign === "-" ? -1 : 1);
}

/**
 * Creates `math.max` or `math.min`. It converts strings such as ARGV to numbers, which fengari would compare
 * alphabetically.
 */
function choosing(isBetter: (value: number, best: number) => boolean): (state: LuaState) => number {
  return (state) => {
    let best = lauxlib["luaL_checknumber"](state, 1) as number;
    for (let at = 2; at <= lua["lua_gettop"](state); at++) {
      const value = lauxlib["luaL_checknumber"](state, at) as number;
      if (isBetter(value, best)) best = value;
    }
    lua["lua_pushnumber"](state, best);
    return 1;
  };
}
