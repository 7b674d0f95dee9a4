/**
 * Patches fengari, which implements Lua 5.3 with 32-bit integers, to treat numbers like the Lua 5.1 of Redis:
 * every number is a double, and 5 is printed as "5". The patch is applied once, when this module is loaded.
 */
import { writeNumber } from "./printf.ts";
// Import fengari before its circularly dependent internal modules. Keep these imports last, or the bundler
// reorders them.
import fengari, { type LuaState, type LuaValue } from "fengari";
import lobject from "fengari/src/lobject.js";
import lstring from "fengari/src/lstring.js";
import lvm from "fengari/src/lvm.js";

const DIGITS = 14;
/** The smallest integer with more than `DIGITS` digits. */
const SHORT = 1e14;
/** The smallest positive number that does not fit fengari's 32-bit integers. */
const INTEGER_END = 2_147_483_648;

/** The functions that fengari calls internally to convert between strings and numbers. */
interface Conversions {
  luaO_str2num: (text: Uint8Array, value: LuaValue) => number;
  luaO_tostring: (state: LuaState, value: LuaValue) => void;
}

const conversions = lobject as unknown as Conversions;
const toNumber = conversions.luaO_str2num;

conversions.luaO_str2num = (text, value) => {
  // Redis's Lua is written in C, where a string ends at the first zero byte.
  const end = text.indexOf(0);
  const length = toNumber(end < 0 ? text : text.subarray(0, end), value);
  if (length > 0 && value.ttisinteger()) value.setfltvalue(hexadecimalIn(text) ?? value.value);
  return length === 0 || end < 0 ? length : text.length + 1;
};

conversions.luaO_tostring = (state, value) => {
  const text = fengari.to_luastring(written(value.value));
  value.setsvalue(lstring["luaS_bless"](state, text) as object);
};

/**
 * fengari calls `tointeger` when a library function needs an integer argument. It returns false if the value
 * cannot be converted.
 */
const machine = lvm as unknown as { tointeger: (value: LuaValue) => number | false };
const toInteger = machine.tointeger;

machine.tointeger = (value) => {
  const isFitting = value.ttisfloat() && Math.abs(value.value) < INTEGER_END;
  return isFitting ? value.value | 0 : toInteger(value);
};

/** Parses a hexadecimal number in full, because fengari would keep only its low 32 bits. */
function hexadecimalIn(text: Uint8Array): number | null {
  const [, sign, digits] = /^\s*([+-]?)(0x[\da-f]+)/i.exec(Buffer.from(text).toString("latin1")) ?? [];
  return digits === undefined ? null : Number(digits) * (sign === "-" ? -1 : 1);
}

/** Formats a number like C's `%.14g`. */
function written(value: number): string {
  const isShort = Number.isInteger(value) && Math.abs(value) < SHORT && !Object.is(value, -0);
  return isShort ? String(value) : writeNumber(value, { flags: "", width: 0, precision: DIGITS, kind: "g" });
}
