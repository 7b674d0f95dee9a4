import { describe, expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";
import { holdGuardsInFile } from "../../support/held-guards.ts";

holdGuardsInFile();

const MACHINES = ["n1", "n2", "n3"];
const SEEDS = 200;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (read: Uint8Array): string => new TextDecoder().decode(read);

interface Told {
  readonly ms: number;
  readonly what: string;
  readonly end: string;
}

/** Asks a machine's disk for things, and notes when each of them is done, and how. */
function user(registry: WorldHarness, machine = "n1") {
  const told: Told[] = [];
  const { kernel } = registry;
  function note(what: string, promise: Promise<unknown>): void {
    promise.then(
      (value) =>
        told.push({
          ms: kernel.nowUs / 1000,
          what,
          end: value instanceof Uint8Array ? textOf(value) : "ok",
        }),
      (error: { code: string }) => told.push({ ms: kernel.nowUs / 1000, what, end: error.code }),
    );
  }
  const disk = () => registry.env(machine).disk;
  return {
    told,
    append: (text: string) => note("append", disk().append(bytes(text))),
    sync: () => note("sync", disk().sync()),
    replace: (...parts: string[]) => note("replace", disk().replace(parts.map(bytes))),
    read: () => note("read", disk().read(0, 1_000_000)),
  };
}

/** What a read at `ms` gives. */
async function contentAt(registry: WorldHarness, ms: number, machine = "n1"): Promise<string> {
  const reader = user(registry, machine);
  registry.at(ms, () => reader.read());
  await registry.kernel.run(10_000_000);
  return reader.told[0]?.end ?? "no answer";
}

describe("a disk", () => {
  test("appends immediately, and batches syncs requested during a sync into the next one", async () => {
    const registry = worldHarness(MACHINES);
    const { told, append, sync } = user(registry);
    registry.at(10, () => {
      append("a");
      sync();
    });
    for (const ms of [10.2, 10.5, 10.9]) registry.at(ms, sync);
    registry.at(20, sync);
    await registry.kernel.run(1_000_000);
    expect(told).toEqual([
      { ms: 10, what: "append", end: "ok" },
      { ms: 11, what: "sync", end: "ok" },
      { ms: 12, what: "sync", end: "ok" },
      { ms: 12, what: "sync", end: "ok" },
      { ms: 12, what: "sync", end: "ok" },
      { ms: 21, what: "sync", end: "ok" },
    ]);
    expect(registry.world.diskStatistics).toMatchObject({ syncs: 3, bytesWritten: 1, failures: 0 });
  });

  test("reads from any offset, and is not affected by later changes to an appended buffer", async () => {
    const registry = worldHarness(MACHINES);
    const given = bytes("hello");
    const read: string[] = [];
    registry.at(1, () => {
      const { disk } = registry.env("n1");
      void disk.append(given);
      for (const [from, most] of [
        [0, 100],
        [1, 3],
        [5, 10],
        [50, 10],
      ] as const) {
        void disk.read(from, most).then((found) => read.push(textOf(found)));
      }
    });
    registry.at(2, () => given.fill(0));
    await registry.kernel.run(1_000_000);
    expect(read).toEqual(["hello", "ell", "", ""]);
    expect(await contentAt(registry, 2000)).toBe("hello");
  });

  test("consumes the parts of a replacement lazily, interleaved with other events", async () => {
    const early = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      let isLater = false;
      function* parts(): Generator<Uint8Array> {
        for (const part of ["a", "b", "c"]) yield bytes(isLater ? part.toUpperCase() : part);
      }
      registry.at(1, () => void registry.env("n1").disk.replace(parts()));
      registry.at(1.5, () => (isLater = true));
      early.add(await contentAt(registry, 10));
    }
    expect([...early].toSorted()).toEqual(["ABC", "aBC", "abC", "abc"]);
  });

  test("executes append, sync, replace and read in order", async () => {
    const registry = worldHarness(MACHINES);
    const { told, append, sync, replace, read } = user(registry);
    registry.at(1, () => {
      append("old");
      sync();
      replace("n", "e", "w");
      append("er");
      sync();
      read();
    });
    await registry.kernel.run(1_000_000);
    expect(told).toEqual([
      { ms: 1, what: "append", end: "ok" },
      { ms: 2, what: "sync", end: "ok" },
      { ms: 3, what: "replace", end: "ok" },
      { ms: 3, what: "append", end: "ok" },
      { ms: 4, what: "sync", end: "ok" },
      { ms: 5, what: "read", end: "newer" },
    ]);
  });

  test("attributes each sync's completion to its own caller, even when several syncs are batched", async () => {
    const registry = worldHarness(MACHINES);
    const causes: string[] = [];
    for (const ms of [1, 1.2, 1.4]) {
      registry.at(ms, () => {
        const { label } = registry.kernel.cause;
        void registry
          .env("n1")
          .disk.sync()
          .then(() => causes.push(`${label} = ${registry.kernel.cause.label}`));
      });
    }
    await registry.kernel.run(1_000_000);
    expect(causes).toEqual(["action 0 = action 0", "action 1 = action 1", "action 2 = action 2"]);
  });

  test("takes sync times from its latency distribution, the same ones for the same seed", async () => {
    const times = async (seed: number) => {
      const registry = worldHarness(MACHINES, {}, seed, { kind: "uniform", minMs: 1, maxMs: 9 });
      const { told, sync } = user(registry);
      for (let i = 0; i < 50; i++) registry.at(20 * i, sync);
      await registry.kernel.run(10_000_000);
      return told.map(({ ms }, i) => ms - 20 * i);
    };
    const first = await times(1);
    expect(Math.min(...first)).toBeGreaterThanOrEqual(1);
    expect(Math.max(...first)).toBeLessThan(9);
    expect(new Set(first).size).toBeGreaterThan(40);
    expect(await times(1)).toEqual(first);
    expect(await times(2)).not.toEqual(first);
  });
});

describe("a crash", () => {
  /** What is left of "safe" and "unsafe" bytes, seed by seed. */
  async function leftAfter(fault: Record<string, unknown>): Promise<Set<string>> {
    const left = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { append, sync } = user(registry);
      registry.at(10, () => {
        append("SAFE");
        sync();
      });
      registry.at(20, () => append("unsafe"));
      injure(registry, "crash", { startMs: 30, endMs: 40, machine: "n1", ...fault });
      left.add(await contentAt(registry, 50));
    }
    return left;
  }

  test("keeps all synced data and any prefix of the unsynced data", async () => {
    expect([...(await leftAfter({ keepsDisk: true }))].sort()).toEqual(
      ["SAFE", "SAFEu", "SAFEun", "SAFEuns", "SAFEunsa", "SAFEunsaf", "SAFEunsafe"].sort(),
    );
  });

  test("empties the disk unless the fault is set to keep it", async () => {
    expect([...(await leftAfter({}))]).toEqual([""]);
  });

  test.each([
    { kind: "crash-at", own: { machine: "n1", afterEvents: 1 } },
    { kind: "crash-loop", own: { machine: "n1", downMs: 3, upMs: 2 } },
    { kind: "rolling-restart", own: { machines: MACHINES, downMs: 2 } },
  ])("of kind $kind empties the disk unless the fault is set to keep it", async ({ kind, own }) => {
    for (const keepsDisk of [true, undefined]) {
      const registry = worldHarness(MACHINES);
      const { append, sync } = user(registry);
      registry.at(10, () => {
        append("SAFE");
        sync();
      });
      injure(registry, kind, { startMs: 20, endMs: 40, keepsDisk, ...own });
      registry.at(21, () => registry.send("n2", "n1", "an event"));
      expect(await contentAt(registry, 50)).toBe(keepsDisk === true ? "SAFE" : "");
      expect(registry.bootsOf("n1").length).toBeGreaterThan(1);
    }
  });

  test("gives the machine a disk with a new identity only if the old disk is lost", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash", { startMs: 10, endMs: 20, machine: "n1", keepsDisk: true });
    injure(registry, "crash", { startMs: 30, endMs: 40, machine: "n1" });
    const numbers: number[] = [];
    for (const ms of [5, 25, 45]) registry.at(ms, () => numbers.push(registry.env("n1").disk.number));
    await registry.kernel.run(1_000_000);
    expect(numbers).toEqual([1, 1, 2]);
  });

  test("during a sync never completes that sync, and keeps none, part or all of the appended data", async () => {
    const left = new Set<string>();
    for (let seed = 1; seed <= 50; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { told, append, sync } = user(registry);
      registry.at(10, () => {
        append("ab");
        sync();
      });
      injure(registry, "crash", { startMs: 10.5, endMs: 20, machine: "n1", keepsDisk: true });
      left.add(await contentAt(registry, 30));
      expect(told.filter(({ what }) => what === "sync")).toEqual([]);
    }
    expect([...left].sort()).toEqual(["", "a", "ab"]);
  });

  test("during a replacement leaves either the whole old file or the whole new one", async () => {
    const left = new Set<string>();
    for (let seed = 1; seed <= 50; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { append, sync, replace } = user(registry);
      registry.at(10, () => {
        append("old");
        sync();
      });
      registry.at(20, () => {
        replace("new");
        append("er");
      });
      injure(registry, "crash", { startMs: 20.5, endMs: 30, machine: "n1", keepsDisk: true });
      left.add(await contentAt(registry, 40));
    }
    expect([...left].sort()).toEqual(["new", "old"]);
  });

  test("makes the disk ignore and count calls from the dead incarnation", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash", { startMs: 10, endMs: 20, machine: "n1", keepsDisk: true });
    let answers = 0;
    registry.at(5, () => {
      const dead = registry.env("n1").disk;
      registry.at(30, () => {
        for (const asked of [dead.append(bytes("x")), dead.sync(), dead.read(0, 1), dead.replace([])]) {
          void asked.then(() => answers++);
        }
      });
    });
    expect(await contentAt(registry, 40)).toBe("");
    expect(answers).toBe(0);
    expect(registry.world.machine("n1").ghostCount).toBe(4);
  });
});

describe("a power loss", () => {
  test("stops all machines at one instant and starts them together, with their disks", async () => {
    const registry = worldHarness(MACHINES);
    for (const machine of MACHINES) {
      const { append, sync } = user(registry, machine);
      registry.at(10, () => {
        append(machine);
        sync();
      });
    }
    injure(registry, "power-loss", { startMs: 20, endMs: 30 });
    const up: string[][] = [];
    for (const ms of [19, 21, 29, 31]) {
      registry.at(ms, () => up.push(MACHINES.filter((machine) => registry.world.machine(machine).isUp)));
    }
    const readers = MACHINES.map((machine) => {
      const reader = user(registry, machine);
      registry.at(40, () => reader.read());
      return reader;
    });
    await registry.kernel.run(1_000_000);
    expect(up).toEqual([MACHINES, [], [], MACHINES]);
    expect(readers.map(({ told }) => told[0]?.end)).toEqual(MACHINES);
    expect(registry.lives.map(({ incarnation }) => incarnation)).toEqual([1, 1, 1, 2, 2, 2]);
  });
});

describe("a torn write", () => {
  test("crashes the machine during its next sync, keeping a prefix of the appended data", async () => {
    const left = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { append, sync, told } = user(registry);
      registry.at(5, () => {
        append("SAFE");
        sync();
      });
      injure(registry, "torn-write", { startMs: 10, endMs: 40, machine: "n1" });
      let isUpBefore = false;
      registry.at(19.9, () => (isUpBefore = registry.world.machine("n1").isUp));
      registry.at(20, () => {
        append("torn");
        sync();
      });
      let isUpAfter = true;
      registry.at(21, () => (isUpAfter = registry.world.machine("n1").isUp));
      left.add(await contentAt(registry, 50));
      expect([isUpBefore, isUpAfter]).toEqual([true, false]);
      expect(told.filter(({ what }) => what === "sync")).toHaveLength(1);
    }
    expect([...left].sort()).toEqual(["SAFE", "SAFEt", "SAFEto", "SAFEtor", "SAFEtorn"]);
  });

  test("has no effect if the machine does not write during the fault", async () => {
    const registry = worldHarness(MACHINES);
    const { append, sync, told } = user(registry);
    injure(registry, "torn-write", { startMs: 10, endMs: 20, machine: "n1" });
    registry.at(25, () => {
      append("x");
      sync();
    });
    await registry.kernel.run(1_000_000);
    expect(told.at(-1)).toEqual({ ms: 26, what: "sync", end: "ok" });
    expect(registry.env("n1").incarnation).toBe(1);
  });
});

describe("bit rot", () => {
  test("restarts the machine with exactly one bit of its synced data flipped", async () => {
    const before = bytes("safely stored");
    const flipped = new Set<number>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { append, sync } = user(registry);
      registry.at(10, () => {
        append("safely stored");
        sync();
      });
      injure(registry, "bit-rot", { startMs: 20, endMs: 30, machine: "n1" });
      let after: Uint8Array = new Uint8Array(0);
      registry.at(40, () => {
        void registry
          .env("n1")
          .disk.read(0, 100)
          .then((read) => (after = read));
      });
      await registry.kernel.run(1_000_000);
      expect(after).toHaveLength(before.length);
      const changed = [...after].flatMap((byte, at) => {
        const bits = byte ^ (before[at] as number);
        return bits === 0 ? [] : [at * 8 + Math.log2(bits)];
      });
      expect(changed).toHaveLength(1);
      expect(Number.isInteger(changed[0])).toBe(true);
      flipped.add(changed[0] as number);
      expect(registry.world.diskStatistics.bitsFlipped).toBe(1);
    }
    // Of 104 bits, 200 seeds hit about 85 %.
    expect(flipped.size).toBeGreaterThan(70);
  });

  test("flips nothing on an empty disk", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "bit-rot", { startMs: 20, endMs: 30, machine: "n1" });
    expect(await contentAt(registry, 40)).toBe("");
    expect(registry.world.diskStatistics.bitsFlipped).toBe(0);
  });
});

describe("a full disk", () => {
  test("rejects appends and replacements but allows syncs, until the fault ends", async () => {
    const registry = worldHarness(MACHINES);
    const { told, append, sync, replace } = user(registry);
    registry.at(5, () => append("old"));
    injure(registry, "full-disk", { startMs: 10, endMs: 30, machine: "n1" });
    registry.at(20, () => {
      append("er");
      sync();
      replace("new");
    });
    registry.at(40, () => append(" and new"));
    expect(await contentAt(registry, 50)).toBe("old and new");
    expect(told.map(({ what, end }) => `${what} ${end}`)).toEqual([
      "append ok",
      "append disk-full",
      "sync ok",
      "replace disk-full",
      "append ok",
    ]);
    expect(registry.world.diskStatistics).toMatchObject({ refused: 2, failures: 0 });
  });

  test("does not affect other machines", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "full-disk", { startMs: 0, endMs: 30, machine: "n1" });
    const { append } = user(registry, "n2");
    registry.at(10, () => append("x"));
    expect(await contentAt(registry, 20, "n2")).toBe("x");
  });
});

describe("a slow disk", () => {
  test("multiplies sync time by its factor, and speeds up a running sync when the fault ends", async () => {
    const registry = worldHarness(MACHINES, {}, 1, { kind: "constant", ms: 2 });
    injure(registry, "slow-disk", { startMs: 0, endMs: 100, machine: "n1", factor: 20 });
    const { told, sync } = user(registry);
    registry.at(10, sync);
    // 40 ms, of which 10 are over at the end; the other 30 take 1.5.
    registry.at(90, sync);
    // Waits for that one, and takes 2 ms then.
    registry.at(95, sync);
    registry.at(110, sync);
    await registry.kernel.run(1_000_000);
    expect(told.map(({ ms }) => ms)).toEqual([50, 101.5, 103.5, 112]);
  });

  test("is as slow as the slowest of two such faults", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-disk", { startMs: 0, endMs: 1000, machine: "n1", factor: 10 });
    injure(registry, "slow-disk", { startMs: 100, endMs: 200, machine: "n1", factor: 50 });
    const { told, sync } = user(registry);
    for (const ms of [50, 120, 300]) registry.at(ms, sync);
    await registry.kernel.run(2_000_000);
    expect(told.map(({ ms }) => ms)).toEqual([60, 170, 310]);
  });
});

describe("a sync that fails", () => {
  test("leaves its data at risk in a crash, even after a later successful sync", async () => {
    const left = new Set<string>();
    for (let seed = 1; seed <= 100; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { told, append, sync } = user(registry);
      registry.at(5, () => {
        append("SAFE");
        sync();
      });
      injure(registry, "sync-failure", { startMs: 10, endMs: 30, machine: "n1", share: 1 });
      registry.at(20, () => {
        append("lost");
        sync();
      });
      registry.at(40, () => {
        append("too");
        sync();
      });
      injure(registry, "crash", { startMs: 50, endMs: 60, machine: "n1", keepsDisk: true });
      left.add(await contentAt(registry, 70));
      expect(told.filter(({ what }) => what === "sync").map(({ end }) => end)).toEqual([
        "ok",
        "disk-failed",
        "ok",
      ]);
    }
    expect(left).toContain("SAFE");
    expect(left).toContain("SAFElo");
    expect(left).toContain("SAFElosttoo");
  });

  test("no longer matters once the file is successfully replaced: the new content survives a crash", async () => {
    for (let seed = 1; seed <= 30; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { told, append, sync, replace } = user(registry);
      injure(registry, "sync-failure", { startMs: 10, endMs: 30, machine: "n1", share: 1 });
      registry.at(20, () => {
        append("lost");
        sync();
        replace("never");
      });
      registry.at(40, () => {
        replace("fresh");
        append("er");
        sync();
      });
      injure(registry, "crash", { startMs: 50, endMs: 60, machine: "n1", keepsDisk: true });
      expect(await contentAt(registry, 70)).toBe("fresher");
      expect(told.map(({ what, end }) => `${what} ${end}`)).toEqual([
        "append ok",
        "sync disk-failed",
        "replace disk-failed",
        "replace ok",
        "append ok",
        "sync ok",
      ]);
    }
  });

  test("occurs with the fault's probability", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "sync-failure", { startMs: 0, endMs: 5000, machine: "n1", share: 0.2 });
    const { sync } = user(registry);
    for (let i = 0; i < 2000; i++) registry.at(2 * i, sync);
    await registry.kernel.run(6_000_000);
    // 2,000 trials at p = 0.2 have a standard deviation of 18: five of them on either side.
    expect(Math.abs(registry.world.diskStatistics.failures - 400)).toBeLessThan(90);
  });
});

describe("a paused machine", () => {
  test("receives a sync's completion only when it resumes", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { told, append, sync } = user(registry);
      registry.at(10, () => {
        append("safe");
        sync();
      });
      injure(registry, "pause", { startMs: 10.5, endMs: 20, machine: "n1" });
      await registry.kernel.run(30_000);
      expect(told).toEqual([
        { ms: 10, what: "append", end: "ok" },
        { ms: 20, what: "sync", end: "ok" },
      ]);
    }
  });

  test("that crashes never sees its sync complete, but keeps the synced data", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const registry = worldHarness(MACHINES, {}, seed);
      const { told, append, sync } = user(registry);
      registry.at(10, () => {
        append("safe");
        sync();
      });
      injure(registry, "pause", { startMs: 10.5, endMs: 20, machine: "n1" });
      injure(registry, "crash", { startMs: 15, endMs: 25, machine: "n1", keepsDisk: true });
      expect(await contentAt(registry, 30)).toBe("safe");
      expect(told).toEqual([{ ms: 10, what: "append", end: "ok" }]);
    }
  });
});

describe("a disk with a capacity", () => {
  test("rejects what does not fit, and needs space for both files during a replacement", async () => {
    const registry = worldHarness(MACHINES);
    registry.world.disk("n1").capacityBytes = 10;
    const { told, append, replace } = user(registry);
    registry.at(10, () => append("12345678"));
    registry.at(20, () => append("abc"));
    registry.at(30, () => replace("abc"));
    registry.at(40, () => replace("ab"));
    registry.at(50, () => append("12345678"));
    expect(await contentAt(registry, 60)).toBe("ab12345678");
    expect(told.map(({ end }) => end)).toEqual(["ok", "disk-full", "disk-full", "ok", "ok"]);
  });
});

describe("a restart by an operator", () => {
  test("with older-disk restores the disk contents from the start of the fault", async () => {
    const registry = worldHarness(MACHINES);
    const { append, replace } = user(registry);
    registry.at(10, () => append("old"));
    injure(registry, "older-disk", { startMs: 20, endMs: 40, machine: "n1" });
    registry.at(30, () => replace("new"));
    expect(await contentAt(registry, 50)).toBe("old");
    expect(registry.env("n1").incarnation).toBe(2);
  });

  test("with new-name gives the machine an empty disk and a new name each time", async () => {
    const registry = worldHarness(MACHINES);
    registry.at(10, () => user(registry).replace("old"));
    for (const startMs of [20, 40])
      injure(registry, "new-name", { startMs, endMs: startMs + 5, machine: "n1" });
    expect(await contentAt(registry, 50)).toBe("");
    expect(registry.env("n1")).toMatchObject({ id: "n1", newName: "n1~3" });
  });
});
