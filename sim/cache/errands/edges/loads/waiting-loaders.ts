/**
 * Loaders ask for each other's keys, give up, and end, in any order. The cache refuses a call at once if its load waits for the
 * loader that makes it, and refuses no other call.
 */
import { InvalidArgumentError, type KeyedOperations } from "../../../../../src/index.ts";
import type { Pick } from "../../drawn-messages.ts";
import { type End, endOf, must } from "../../errand.ts";
import { load } from "../../ways-to-load.ts";
import { keysOf, LIFE_MS, QUIET } from "../settings.ts";
import { inTimedCluster, oneOf, POLICIES, shuffled } from "../timed-cluster.ts";
import { drawPlace } from "./places.ts";

const KEYS = keysOf(5);
const STEPS = 50;

interface Wait {
  readonly key: string;
  readonly giving: AbortController;
  end?: End<unknown>;
}

/** One call of a loader. It does what it is told, on its own behalf. */
interface Runner {
  readonly keys: readonly string[];
  readonly waits: Wait[];
  /** Null ends it. */
  tell: (task: (() => void) | null) => void;
}

class Loaders {
  readonly running = new Set<Runner>();

  readonly run = async (keys: readonly string[]): Promise<Map<string, string>> => {
    const runner: Runner = { keys, waits: [], tell: () => {} };
    this.running.add(runner);
    for (;;) {
      const task = await new Promise<(() => void) | null>((resolve) => (runner.tell = resolve));
      if (task === null) break;
      task();
    }
    this.running.delete(runner);
    return new Map(keys.map((key) => [key, key]));
  };

  of(key: string): Runner | undefined {
    return [...this.running].find(({ keys }) => keys.includes(key));
  }

  /** Whether the load of the key cannot end before that loader does. */
  waitsFor(key: string, runner: Runner): boolean {
    const own = this.of(key);
    return (
      own === runner || (own !== undefined && openWaits(own).some((wait) => this.waitsFor(wait.key, runner)))
    );
  }
}

const openWaits = ({ waits }: Runner): Wait[] => waits.filter(({ end }) => end === undefined);

/** Returns what is wrong, or null. */
export function checkWaitingLoaders(pick: Pick): Promise<string | null> {
  return inTimedCluster(
    pick,
    { policy: oneOf(pick, POLICIES), replication: 1, timing: QUIET },
    async ({ caches, pass }) => {
      const part = (await drawPlace(pick, caches)).at(oneOf(pick, caches));
      const [loaders, trail] = [new Loaders(), [] as string[]];
      for (let step = 0; step < STEPS; step++) {
        const runner = [...loaders.running][pick(loaders.running.size + 1)];
        const kind = oneOf(pick, ["ask", "ask", "ask", "ask", "ask", "give up", "give up", "end"]);
        const name = runner?.keys.join("+");
        if (runner === undefined) {
          const keys = shuffled(pick, KEYS).slice(0, 1 + pick(2));
          trail.push(`the program asks for ${keys.join("+")}`);
          void endOf(part.getOrLoadMany(keys, loaders.run, { ttlMs: LIFE_MS }));
        } else if (kind === "ask") {
          await ask(pick, part, loaders, runner, { trail, pass });
        } else if (kind === "give up") {
          const [wait] = shuffled(pick, openWaits(runner));
          if (wait !== undefined) trail.push(`${name} gives up on ${wait.key}`);
          wait?.giving.abort();
        } else {
          trail.push(`${name} ends`);
          runner.tell(null);
          await pass(1);
          await Promise.all(runner.keys.map((key) => part.delete(key)));
        }
        await pass(1);
      }
      for (const runner of loaders.running) runner.tell(null);
    },
  );
}

async function ask(
  pick: Pick,
  part: KeyedOperations,
  loaders: Loaders,
  runner: Runner,
  { trail, pass }: { readonly trail: string[]; readonly pass: (durationMs: number) => Promise<void> },
): Promise<void> {
  const wait: Wait = { key: oneOf(pick, KEYS), giving: new AbortController() };
  const { key, giving } = wait;
  const isCircle = loaders.waitsFor(key, runner);
  trail.push(`${runner.keys.join("+")} asks for ${key}`);
  runner.waits.push(wait);
  const loader = async (): Promise<string | undefined> => (await loaders.run([key])).get(key);
  const options = { ttlMs: LIFE_MS, signal: giving.signal };
  runner.tell(() => void endOf(load(pick(6), part, key, loader, options)).then((end) => (wait.end = end)));
  await pass(1);
  const error = wait.end?.error;
  const isRight = isCircle
    ? error instanceof InvalidArgumentError && error.code === "invalid-loader"
    : wait.end === undefined;
  must(
    isRight,
    `${trail.join("; ")}: the last call ${wait.end === undefined ? "waits" : `ended with ${String(error)}`}`,
  );
}
