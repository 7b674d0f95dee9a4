import { expect, test } from "vitest";
import { replicasOf } from "../../../sim/cache/adapter/cache-replicas.ts";
import { prefixOf } from "../../../src/base/key-names.ts";
import type { CacheState } from "../../../src/index.ts";

const version = { counter: 1, node: "n1", incarnation: 1 };
const ENDS = { graceMs: 1000, clockSkewMs: 0, ttlMode: "absolute", forgetsEarly: false } as const;
const STORED = {
  outside: "key",
  inside: `${prefixOf("part", "")}key`,
  other: `${prefixOf("errands", "")}key`,
};

test.each([
  [undefined, "outside"],
  ["many", "inside"],
  ["flushes", "inside"],
])(
  "with the workload protocol %s, a client's key is looked up %s the namespace when replicas are compared",
  (protocol, expected) => {
    const records = Object.entries(STORED).map(([value, key]) => ({
      key,
      value,
      version,
      expireAtMs: Infinity,
    }));
    const state = { records } as unknown as CacheState;
    const entries = replicasOf({ protocol }, state, 0, ENDS, String, { decode: (text) => text as never });
    expect(entries.map(({ key, value }) => [key, value])).toEqual([["key", expected]]);
  },
);
