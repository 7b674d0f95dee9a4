import { describe, expect, test } from "vitest";
import { operationCause } from "../../../sim/engine/kernel/cause.ts";
import {
  type Chooser,
  createSeededChooser,
  mildestChooser,
  site,
} from "../../../sim/engine/kernel/choices.ts";
import { type NoReturn, noReturn, type Probing } from "../../../sim/campaign/explain/no-return.ts";
import {
  notingChoices,
  redrawnAfter,
  type TakenChoice,
} from "../../../sim/campaign/explain/taken-choices.ts";
import { defined } from "../../support/defined.ts";

/**
 * A run of choices, of which each takes place at a time of its own or shares one, and that fails if its
 * values do.
 */
interface ToyRun {
  readonly timesUs: readonly number[];
  readonly fails: (values: readonly number[]) => boolean;
}

const place = site("place");
const RUNS = 50;

function play({ timesUs }: ToyRun, wrap: (usual: Chooser, nowUs: () => number) => Chooser): number[] {
  let now = 0;
  const chooser = wrap(mildestChooser, () => now);
  return timesUs.map((timeUs, index) => {
    now = timeUs;
    return chooser.quantile(place, operationCause(`c${index}`), 0);
  });
}

async function found(run: ToyRun, probing?: Probing): Promise<NoReturn & { readonly redrawn: number }> {
  const taken: TakenChoice[] = [];
  expect(
    run.fails(
      play(
        run,
        notingChoices(taken, () => 0),
      ),
    ),
  ).toBe(true);
  let redrawn = 0;
  const result = await noReturn(
    taken,
    RUNS,
    (choiceCount, seed) => {
      redrawn++;
      return Promise.resolve(run.fails(play(run, redrawnAfter(choiceCount, createSeededChooser(seed)))));
    },
    probing,
  );
  return { ...result, redrawn };
}

/** `count` choices, `perMoment` of them at each moment. */
function times(count: number, perMoment = 1): number[] {
  return Array.from({ length: count }, (_, index) => Math.floor(index / perMoment) * 10);
}

describe("the search for the moment after which a failure is inevitable", () => {
  test.each([0, 7, 99, 199])("finds the single deciding choice among 200, at index %i", async (decisive) => {
    const fails = (values: readonly number[]): boolean => (values[decisive] ?? 1) < 0.1;
    const { odds, jump, redrawn } = await found({ timesUs: times(200, 8), fails });
    expect(jump?.decisive?.identity).toBe(`place c${decisive} 0`);
    expect(jump?.atUs).toBe(Math.floor(decisive / 8) * 10);
    expect(jump?.after.failures).toBe(RUNS);
    expect(jump?.before.failures).toBeLessThan(RUNS / 4);
    expect(jump?.choices).toHaveLength(8);
    // In halves: 13 moments, then log2 of what lies between two of them, and of the choices of one.
    expect(redrawn / RUNS).toBeLessThanOrEqual(13 + 2 + 3);
    const fromUs = odds.map((each) => each.fromUs);
    expect(fromUs).toEqual([...new Set(fromUs)].sort((a, b) => a - b));
    expect(odds.at(-1)).toEqual({ fromUs: Number.POSITIVE_INFINITY, failures: RUNS, runs: RUNS });
  });

  test.each([99, 20])(
    "needs far fewer reruns for the same result when told to try random choice %i first",
    async (suspect) => {
      const run: ToyRun = { timesUs: times(200), fails: (values) => (values[99] ?? 1) < 0.1 };
      const probed = await found(run, { runs: 3, isSuspect: ({ activity }) => activity === `c${suspect}` });
      const full = await found(run);
      expect(probed.jump).toEqual(full.jump);
      expect(probed.redrawn).toBeLessThan(full.redrawn / 4);
    },
  );

  test("finds the same moment with far fewer reruns when it samples fewer runs at each step", async () => {
    const run: ToyRun = { timesUs: times(200), fails: (values) => (values[99] ?? 1) < 0.1 };
    const [probed, full] = [await found(run, { runs: 10 }), await found(run)];
    expect(probed.jump).toEqual({ ...full.jump, after: { fromUs: 1000, failures: 25, runs: 25 } });
    expect(probed.redrawn).toBeLessThan(full.redrawn / 3);
  });

  test("names the one random choice that causes the failure among several made at the same instant", async () => {
    for (const odds of [0.05, 0.5]) {
      for (let decisive = 0; decisive < 40; decisive++) {
        const run: ToyRun = { timesUs: times(40, 8), fails: (values) => (values[decisive] ?? 1) < odds };
        const { jump } = await found(run, { runs: 10 });
        expect(jump?.decisive?.identity).toBe(`place c${decisive} 0`);
      }
    }
  });

  test("finds a small rise in the failure rate with few samples whenever full sampling finds it", async () => {
    let foundCount = 0;
    for (let decisive = 1; decisive < 40; decisive++) {
      const run: ToyRun = { timesUs: times(40), fails: (values) => (values[decisive] ?? 1) < 0.7 };
      const [probed, full] = [await found(run, { runs: 10 }), await found(run)];
      // The true jump of 30% is near the threshold, so by chance even the full search measures too little for
      // some choices.
      if (full.jump === null) continue;
      foundCount++;
      expect(defined(probed.jump).atUs, `choice ${decisive}`).toBe(run.timesUs[decisive]);
    }
    expect(foundCount).toBeGreaterThan(20);
  });

  test("reports a moment but no single choice when several simultaneous choices are needed", async () => {
    const together = [8, 9, 10, 11];
    const fails = (values: readonly number[]): boolean =>
      together.every((index) => (values[index] ?? 1) < 0.85);
    const { jump } = await found({ timesUs: times(40, 4), fails });
    expect(jump).toMatchObject({ atUs: 20, decisive: null });
    expect(jump?.choices.map(({ identity }) => identity)).toEqual(
      together.map((index) => `place c${index} 0`),
    );
  });

  test("finds no such moment when the run fails regardless of its choices", async () => {
    const { odds, jump } = await found({ timesUs: times(100), fails: () => true });
    expect(jump).toBeNull();
    expect(odds.every(({ failures }) => failures === RUNS)).toBe(true);
  });

  test("finds no such moment in a run without choices", async () => {
    expect(await found({ timesUs: [], fails: () => true })).toMatchObject({
      odds: [{ fromUs: Number.POSITIVE_INFINITY, failures: RUNS }],
      jump: null,
    });
  });
});
