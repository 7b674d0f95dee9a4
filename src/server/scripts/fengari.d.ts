/**
 * Types for the parts of the fengari Lua interpreter that we use, since it ships without any. Lua strings are
 * byte arrays.
 */
declare module "fengari" {
  export interface LuaState {
    /** The call frame of the running function, with the stack offset at which its registers begin. */
    readonly ci: { readonly funcOff: number };
    readonly top: number;
    readonly stack: readonly (LuaValue | undefined)[];
  }
  export interface LuaValue {
    ttisstring(): boolean;
    ttisinteger(): boolean;
    ttisfloat(): boolean;
    setfltvalue(value: number): void;
    setsvalue(value: object): void;
    readonly value: number;
    vslen(): number;
  }
  // oxlint-disable-next-line typescript/no-explicit-any -- each library has other functions
  export type Library = Readonly<Record<string, any>>;
  const fengari: {
    readonly lua: Library;
    readonly lauxlib: Library;
    readonly lualib: Library;
    readonly to_luastring: (text: string) => Uint8Array;
  };
  export default fengari;
}

declare module "fengari/src/*.js" {
  import type { Library } from "fengari";
  const library: Library;
  export default library;
}
