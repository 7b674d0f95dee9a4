import { afterEach, describe, expect, test } from "vitest";
import { soundPolicies } from "../../../sim/cli/known.ts";
import { type CacheOptions, NotSupportedError, policyNamed } from "../../../src/index.ts";
import { createCluster, type Cluster } from "../cluster.ts";

let cluster: Cluster;
afterEach(() => cluster.stop());

function start(options: Partial<CacheOptions> = {}) {
  cluster = createCluster(3, options);
  return [cluster.node("n1"), cluster.node("n2")] as const;
}

const ada = { tags: ["user:ada", "all"] };

describe("deleting a tag", () => {
  test.each(soundPolicies)("deletes the values that have it, in all namespaces, with %s", async (name) => {
    const [here, there] = start({ policy: policyNamed(name) });
    await cluster.await(here.set("page", 1, 60_000, ada));
    await cluster.await(here.namespace("pages").set("page", 2, 60_000, ada));
    await cluster.await(here.set("other", 3, 60_000, { tags: ["all"] }));
    await cluster.await(here.set("plain", 4));
    expect(await cluster.await(there.get("page"))).toBe(1);
    await cluster.await(there.deleteTag("user:ada"));
    expect(await cluster.await(here.lookup("page"))).toEqual({ status: "miss" });
    expect(await cluster.await(here.namespace("pages").get("page"))).toBeUndefined();
    expect(await cluster.await(here.get("other"))).toBe(3);
    expect(await cluster.await(here.get("plain"))).toBe(4);
    await cluster.await(here.set("page", 5, 60_000, ada));
    expect(await cluster.await(there.get("page"))).toBe(5);
    await cluster.await(here.deleteTag("all"));
    expect([...(await cluster.await(there.getMany(["page", "other"]))).values()]).toEqual([
      { status: "miss" },
      { status: "miss" },
    ]);
  });

  test("invalidates a load that started before the deletion finished", async () => {
    const [here, there] = start();
    let give = (_value: string): void => {};
    const loading = here.getOrLoad("page", () => new Promise<string>((resolve) => (give = resolve)), ada);
    await cluster.pass(10);
    await cluster.await(there.deleteTag("user:ada"));
    give("old");
    expect(await cluster.await(loading)).toBe("old");
    expect(await cluster.await(there.getOrLoad("page", () => "new", ada))).toBe("new");
    expect(await cluster.await(here.get("page"))).toBe("new");
    expect(await cluster.await(here.remainingMs("page"))).toBeGreaterThan(0);
    expect(await cluster.await(here.touch("page", 600_000))).toBe(true);
    expect(await cluster.await(there.get("page"))).toBe("new");
  });

  test("prevents later callers from sharing a load that started before it", async () => {
    const [here, there] = start();
    const gives: ((value: string) => void)[] = [];
    const load = () => new Promise<string>((resolve) => gives.push(resolve));
    const before = [here.getOrLoad("page", load, ada), here.getOrLoad("page", load, ada)];
    await cluster.pass(100);
    expect(gives).toHaveLength(1);
    await cluster.await(there.deleteTag("all"));
    const after = [here.getOrLoad("page", load, ada), here.getOrLoad("page", load, ada)];
    await cluster.pass(100);
    gives[0]?.("old");
    await cluster.pass(100);
    expect(gives).toHaveLength(2);
    gives[1]?.("new");
    expect(await cluster.await(Promise.all([...before, ...after]))).toEqual(["old", "old", "new", "new"]);
    expect(await cluster.await(there.get("page"))).toBe("new");
  });

  test("also invalidates negative entries and stale values", async () => {
    const [here, there] = start();
    let loads = 0;
    const options = { ...ada, ttlMs: 1000, staleMs: 60_000, negativeTtlMs: 60_000 };
    const load = (key: string) => {
      loads++;
      return key === "none" ? undefined : loads;
    };
    await cluster.await(here.getOrLoad("none", load, options));
    await cluster.await(here.getOrLoad("some", load, options));
    await cluster.pass(2000);
    expect(await cluster.await(there.lookupOrLoad("none", load, options))).toEqual({ status: "negative" });
    expect(loads).toBe(2);
    await cluster.await(there.deleteTag("all"));
    expect(await cluster.await(there.lookupOrLoad("some", load, options))).toMatchObject({
      status: "loaded",
    });
    expect(await cluster.await(there.lookupOrLoad("none", load, options))).toEqual({ status: "negative" });
    expect(loads).toBe(4);
  });

  describe.each(["paxos", "multi-paxos", "async-primary"])("under %s", (name) => {
    async function withTaggedPage() {
      const [here, there] = start({ policy: policyNamed(name) });
      await cluster.await(here.set("page", 1, 60_000, ada));
      const { version } = await cluster.await(here.read("page"));
      return { here, there, version };
    }

    test("makes compareAndSet treat the key as having no value", async () => {
      const { here, there, version } = await withTaggedPage();
      await cluster.await(there.deleteTag("all"));
      for (const expected of ["1.another@1", version]) {
        const refused = await cluster.await(here.compareAndSet("page", expected, 2));
        expect(refused).toEqual({ isSet: false, version: null, value: undefined });
      }
      expect((await cluster.await(here.compareAndSet("page", null, 3))).isSet).toBe(true);
      expect(await cluster.await(here.get("page"))).toBe(3);
    });

    test("leaves the value of a compareAndSet that was called before the deletion", async () => {
      const { here, version } = await withTaggedPage();
      const results = await cluster.await(
        Promise.all([
          here.compareAndSet("page", "1.another@1", 2),
          here.compareAndSet("page", version, 3),
          here.compareAndSet("page", null, 4),
          here.compareAndSet("page", version, 5),
          here.deleteTag("all"),
          here.get("page"),
        ]),
      );
      const refused = { isSet: false, value: 3 };
      expect(results).toMatchObject([
        { isSet: false, value: 1 },
        { isSet: true },
        refused,
        refused,
        undefined,
        3,
      ]);
    });

    test("makes the next compareAndSet fail, even if the deletion is not awaited", async () => {
      const { here, version } = await withTaggedPage();
      const calls = [here.deleteTag("all"), here.compareAndSet("page", version, 2), here.get("page")];
      expect(await cluster.await(Promise.all(calls))).toMatchObject([undefined, { isSet: false }, undefined]);
    });
  });

  test("is visible at once, since tagged values get no near-cache copies", async () => {
    const [here, there] = start({ nearCopies: { staleMsMax: 1000 } });
    await cluster.await(here.set("page", 1, 60_000, ada));
    expect(await cluster.await(there.get("page"))).toBe(1);
    await cluster.clock.flush();
    expect(there.peek("page")).toBeUndefined();
    await cluster.await(here.deleteTag("all"));
    expect(await cluster.await(there.get("page"))).toBeUndefined();
  });

  test("a tagged write fails as unavailable without a majority, and a tagged load is not stored", async () => {
    const [here] = start();
    for (const name of ["n2", "n3"]) cluster.crash(name);
    const failure = await cluster.await(here.set("page", 1, 60_000, ada).catch((error) => error.code));
    expect(failure).toBe("unavailable");
    expect(here.getStats().writeErrors).toBe(1);
    expect(await cluster.await(here.lookupOrLoad("page", () => 1, ada))).toMatchObject({ isStored: false });
  });

  test("empty, non-string or too many tags are rejected", async () => {
    const [here] = start();
    for (const tags of ["user", [""], [7], Array(17).fill("t")]) {
      await expect(here.set("k", 1, 1000, { tags } as never)).rejects.toMatchObject({ code: "invalid-tag" });
    }
    await expect(here.deleteTag("")).rejects.toMatchObject({ code: "invalid-tag" });
    await expect(here.get("k", { tags: [] } as never)).rejects.toThrow("tags");
  });

  test("is rejected under a policy without versions", async () => {
    const [here] = start({ policy: policyNamed("naive") });
    await expect(here.deleteTag("all")).rejects.toThrow(NotSupportedError);
    await expect(here.set("k", 1, 1000, ada)).rejects.toThrow(NotSupportedError);
  });
});
