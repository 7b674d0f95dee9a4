/**
 * Makes the interpreter, which speaks Lua 5.3 with integers of 32 bits, count as Lua 5.1 does, for which clients' scripts are written:
 * every number is a double, and 5 is written "5". That is done once, when this file is loaded.
 */
import { writeNumber } from "./printf.ts";
// Before its own files, since these need each other, and with nothing else behind them, or the bundler turns them around.
import fengari, { type LuaState, type LuaValue } from "fengari";
import lobject from "fengari/src/lobject.js";
import lstring from "fengari/src/lstring.js";
import lvm from "fengari/src/lvm.js";

const DIGITS = 14;
/** The first whole number with more digits. */
const SHORT = 1e14;
/** The first number that is no integer of the interpreter. */
const INTEGER_END = 2_147_483_648;

/** Called by the interpreter itself wherever a text becomes a number, and the other way round. */
interface Conversions {
  luaO_str2num: (text: Uint8Array, value: LuaValue) => number;
  luaO_tostring: (state: LuaState, value: LuaValue) => void;
}

const conversions = lobject as unknown as Conversions;
const toNumber = conversions.luaO_str2num;

conversions.luaO_str2num = (text, value) => {
  // To a program in C, a text ends at the first zero byte.
  const end = text.indexOf(0);
  const length = toNumber(end < 0 ? text : text.subarray(0, end), value);
  if (length > 0 && value.ttisinteger()) value.setfltvalue(hexadecimalIn(text) ?? value.value);
  return length === 0 || end < 0 ? length : text.length + 1;
};

conversions.luaO_tostring = (state, value) => {
  const text = fengari.to_luastring(written(value.value));
  value.setsvalue(lstring["luaS_bless"](state, text) as object);
};

/** Called wherever a function of a library needs a whole number; false if there is none. */
const machine = lvm as unknown as { tointeger: (value: LuaValue) => number | false };
const toInteger = machine.tointeger;

machine.tointeger = (value) => {
  const isFitting = value.ttisfloat() && Math.abs(value.value) < INTEGER_END;
  return isFitting ? value.value | 0 : toInteger(value);
};

/** Of such a number the interpreter keeps the last 32 bits. */
function hexadecimalIn(text: Uint8Array): number | null {
  const [, sign, digits] = /^\s*([+-]?)(0x[\da-f]+)/i.exec(Buffer.from(text).toString("latin1")) ?? [];
  return digits === undefined ? null : Number(digits) * (sign === "-" ? -1 : 1);
}

/** As C writes it with `%.14g`. */
function written(value: number): string {
  const isShort = Number.isInteger(value) && Math.abs(value) < SHORT && !Object.is(value, -0);
  return isShort ? String(value) : writeNumber(value, { flags: "", width: 0, precision: DIGITS, kind: "g" });
}
