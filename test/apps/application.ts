/**
 * An application of the gate, as data: the simulator and the benchmark's real process get the same requests.
 */
import { defineSystem, type ServiceProgram } from "cache-sim/node";
import { PORT, send, type Visit } from "./visit.ts";

export interface Application extends ServiceProgram {
  readonly visit: Visit;
}

export { PORT };

export function systemOf({ visit, ...program }: Application) {
  return defineSystem({
    machines: { app: program },
    operations: {
      visit: {
        input: (_draw, id) => id.replace("#", "-"),
        run: ({ machine, input, signal }) => send(`http://${machine}:${PORT}`, visit(input), signal),
      },
      audit: {
        weight: 0,
        run: ({ machine, signal }) => send(`http://${machine}:${PORT}`, visit("audit"), signal),
      },
    },
    audit: "audit",
    invariants: {
      "every response is right": ({ history }) =>
        history.flatMap(({ id, output }) => (typeof output === "string" ? [`${id}: ${output}`] : [])),
    },
  });
}
