import { unknownName } from "../../engine/text/suggest.ts";
import { exportNames, holdersOf } from "../nodejs/program/exports.ts";
import type { Program } from "../nodejs/program/program.ts";

/** Implements the option `start`: each start of the program ends with a call of the export of that name. */
export function withStartExport(program: Program, name: string | undefined): Program {
  if (name === undefined) return program;
  return {
    ...program,
    async start(modules) {
      const exports = await program.start(modules);
      const holder = holdersOf(exports).find((each) => name in each);
      if (holder === undefined)
        throw new RangeError(`start: ${unknownName("exports", name, exportNames(exports))}`);
      const start = holder[name];
      if (typeof start !== "function") throw new RangeError(`start: the export ${name} is not a function`);
      await Reflect.apply(start, holder, []);
      return exports;
    },
  };
}
