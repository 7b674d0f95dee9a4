/** Programs that follow the changes of a cluster that is compared with a model, through its first node. */
import type { Cache } from "../../../../src/index.ts";
import type { Session } from "./session.ts";

export interface Followers {
  /** They forget what they have heard. If their node has restarted, they follow the new one. */
  begin(): Promise<void>;
  /** Whether one has heard that every key may have changed. */
  areLost(): boolean;
  /** One of these keys that one of them still takes for unchanged. */
  unreported(keys: readonly string[]): string | undefined;
  end(): void;
}

export function createFollowers({ world, cluster }: Session): Followers {
  /** What each has heard. Null stands for all keys. */
  const heard = Array.from({ length: world.followerCount }, () => new Set<string | null>());
  let followed: Cache | null = null;
  let ends: readonly (() => void)[] = [];

  function end(): void {
    for (const each of ends) each();
  }

  return {
    async begin() {
      const cache = cluster.cacheOf(world.nodes[0] as string);
      if (followed !== cache) {
        end();
        followed = cache;
        ends = await Promise.all(
          heard.map((own) => cache.followChanges((change) => void own.add(change?.key ?? null))),
        );
      }
      for (const own of heard) own.clear();
    },
    areLost: () => heard.some((own) => own.has(null)),
    unreported: (keys) => keys.find((key) => heard.some((own) => !own.has(key) && !own.has(null))),
    end,
  };
}
