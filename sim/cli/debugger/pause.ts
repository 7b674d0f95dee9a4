import { runInThisContext } from "node:vm";

/**
 * Pauses the debugger in a script that shows a message. A `debugger` statement in this file would not do:
 * debuggers skip those in `node_modules`.
 */
export function pause(name: string, message: string): void {
  const comment = message.replaceAll(/^/gm, "// ");
  runInThisContext(`${comment}\ndebugger;\n`, { filename: `cache-sim:${name}` });
}
