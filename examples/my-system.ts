/**
 * A system of your own. These commands run it, report what breaks, and explain why:
 *
 *     npx cache-sim run calm --system ./my-system.ts
 *     npx cache-sim run crash-restart --system ./my-system.ts --seeds 1..100
 *     npx cache-sim explain crash-restart --system ./my-system.ts --seed 1
 *
 * One machine stores each key in memory, and the others ask it. The system has two defects for you to fix: a
 * value is lost with its machine, and no machine repeats a request that was lost. Take time only from
 * `machine.clock` and random numbers only from `machine.random()`, and reach other machines only with
 * `machine.network`. If the code uses Date, Math.random or a timer, the run ends with the file and line.
 */
import { ms } from "cache-sim/system";
import type { Data, MachineEnv, OwnAnswer, OwnCall, OwnNode, OwnSetup, OwnSystem } from "cache-sim/system";

export const system: OwnSystem = {
  summary: "each key in the memory of one machine",
  // The operations of clients. `draw` gives each seed other inputs. Each draw needs its own label.
  operations: {
    read: { weight: 5 },
    write: { weight: 4, input: (_draw, operation) => operation },
    cas: { weight: 2, input: (draw, operation) => [`c1#${draw.int("expected", 1, 20)}`, operation] },
  },
  // Reads every key through every machine at the end, when all must have recovered.
  audit: "read",
  // How one key behaves when operations follow each other. `npx cache-sim check --help` lists the models, and
  // `defineModel` creates others. Also, every operation must be answered, and succeed once all has recovered.
  model: "cas-register",
  start,
};

interface Message {
  readonly type: "ask" | "answer";
  readonly id: number;
  readonly call?: OwnCall;
  readonly answer?: OwnAnswer;
}

/** Called once in each life of a machine. A crash loses all variables, but not `machine.disk`. */
function start({ id: self, clock, network }: MachineEnv, { machines }: OwnSetup): OwnNode {
  const values = new Map<string, Data>();
  const waiting = new Map<number, (answer: OwnAnswer) => void>();
  let asked = 0;

  /** Performs an operation on the machine that stores the key. */
  function serve({ f, key, input }: OwnCall): OwnAnswer {
    const value = values.get(key) ?? null;
    if (f === "read") return { result: "ok", output: value };
    const [expected, next] = f === "cas" && Array.isArray(input) ? input : [value, input];
    // "fail" means that the operation certainly did not happen.
    if (expected !== value) return { result: "fail", error: "another value" };
    values.set(key, next ?? null);
    return { result: "ok" };
  }

  function send(to: string, message: Message): void {
    network.send(to, new TextEncoder().encode(JSON.stringify(message)));
  }

  network.onFrame((from, frame) => {
    const { type, id, call, answer } = JSON.parse(new TextDecoder().decode(frame)) as Message;
    if (type === "ask" && call !== undefined) send(from, { type: "answer", id, answer: serve(call) });
    if (type === "answer" && answer !== undefined) waiting.get(id)?.(answer);
  });

  return {
    async perform(call) {
      const owner = machines[Number(call.key.replace(/\D/g, "")) % machines.length] ?? self;
      if (owner === self) return serve(call);
      const id = ++asked;
      const answered = new Promise<OwnAnswer>((resolve) => waiting.set(id, resolve));
      send(owner, { type: "ask", id, call });
      // "indeterminate" means that the operation may have happened.
      const silence = clock
        .sleep(ms(call.deadlineMs - 1))
        .then((): OwnAnswer => ({ result: "indeterminate", error: "no answer" }));
      return Promise.race([answered, silence]).finally(() => waiting.delete(id));
    },
    // The page of a run shows this state.
    snapshot: () => ({ values: Object.fromEntries(values) }),
  };
}
