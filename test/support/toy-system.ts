import { inputOf, type CacheAnswer } from "../../sim/cache/workload/cache-input.ts";
import { cacheWorkload } from "../../sim/cache/workload/index.ts";
import type { System } from "../../sim/engine/contract/system.ts";

/**
 * A minimal system for testing the simulator. The first machine stores every key, and the others forward
 * their requests to it. It declares no guarantees.
 */
export const toySystem: System = {
  name: "toy",
  policies: [{ name: "central", summary: "Every key lives on the first machine.", promises: [] }],
  workload: cacheWorkload,
  boot(env, plan) {
    const primary = plan.cluster.machines[0] as string;
    const store = new Map<string, string>();
    const pending = new Map<number, (value: string | null) => void>();
    let nextId = 1;
    const encode = (message: unknown) => new TextEncoder().encode(JSON.stringify(message));

    function apply(kind: string, key: string, value: string | null): string | null {
      if (kind === "set") store.set(key, value as string);
      if (kind === "delete") store.delete(key);
      return store.get(key) ?? null;
    }

    env.network.onFrame((from, frame) => {
      const message = JSON.parse(new TextDecoder().decode(frame));
      if (message.answer === undefined) {
        const answer = apply(message.kind, message.key, message.value);
        env.network.send(from, encode({ id: message.id, answer }));
      } else {
        pending.get(message.id)?.(message.answer);
        pending.delete(message.id);
      }
    });
    env.clock.interval(100 as never, () =>
      env.journal({ type: "toy.tick", operation: null, edge: null, data: null }),
    );

    return {
      async perform({ f: kind, key, input }) {
        const { value = null } = inputOf({ input });
        if (env.id === primary) return answerOf(apply(kind, key, value));
        const id = nextId++;
        const answered = new Promise<string | null>((resolve) => pending.set(id, resolve));
        env.network.send(primary, encode({ id, kind, key, value }));
        return answerOf(await answered);
      },
      replicas: () => [...store].map(([key, value]) => ({ key, value, fingerprint: value })),
    };
  },
  describeFrame: (frame) => JSON.parse(new TextDecoder().decode(frame)),
  owners: () => null,
};

function answerOf(value: string | null): CacheAnswer {
  return { result: "ok", value, error: null };
}
