/** The table of broken caches, entry points and settings. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { root } from "../support/cli.ts";
import { defined } from "../support/defined.ts";
import { composeDeployment, kubernetesDeployment, systemdDeployment } from "../support/deployments.ts";
import { firstSeed } from "../support/depth.ts";
import {
  BROKEN_CACHES,
  BROKEN_REGISTERS,
  policyOf,
  policyText,
  repaired,
  type TestedCache,
} from "./broken-caches.ts";
import { ENTRY_POINTS, type Trial, UNSUPPORTED } from "./entry-points.ts";

interface Cell {
  readonly entryPoint: keyof typeof ENTRY_POINTS;
  readonly cache: TestedCache;
  readonly deployment: keyof typeof DEPLOYMENTS | "defaults";
}

const DEPLOYMENTS = {
  compose: composeDeployment,
  kubernetes: kubernetesDeployment,
  systemd: systemdDeployment,
};
const NAMES = Object.keys(DEPLOYMENTS) as (keyof typeof DEPLOYMENTS)[];

/** The deployment examples differ only in how nodes find each other, so they take turns. */
export const CELLS: readonly Cell[] = (Object.keys(ENTRY_POINTS) as Cell["entryPoint"][]).flatMap(
  (entryPoint, column) =>
    BROKEN_CACHES.flatMap((cache, row): Cell[] => [
      { entryPoint, cache, deployment: "defaults" },
      { entryPoint, cache, deployment: defined(NAMES[(row + column) % NAMES.length]) },
    ]),
);

function isSupported({ entryPoint, cache }: Cell): boolean {
  return entryPoint !== "orders" || BROKEN_REGISTERS.includes(cache);
}

/** Disks multiply the interleavings, and some operations of plans write hundreds of keys. */
function isCostly({ entryPoint, deployment, cache: { workload } }: Cell): boolean {
  if ("several" in workload.mix || "others" in workload.mix) return entryPoint !== "simulate";
  return entryPoint === "orders" && deployment !== "defaults";
}

export function sampleOf(entryPoint: string, count: number): Cell[] {
  const cells = CELLS.filter(
    (cell) => cell.entryPoint === entryPoint && isSupported(cell) && !isCostly(cell),
  );
  const samples = fc.shuffledSubarray(cells, { minLength: count, maxLength: count });
  return fc
    .sample(samples, { seed: firstSeed + CELLS.indexOf(defined(cells[0])), numRuns: 1, unbiased: true })
    .flat();
}

export function testCells(cells: readonly Cell[]): void {
  let project = "";
  beforeAll(() => {
    project = realpathSync(mkdtempSync(join(tmpdir(), "verdicts-")));
    mkdirSync(join(project, "node_modules"));
    symlinkSync(root, join(project, "node_modules/cache-sim"), "junction");
  });
  afterAll(() => rmSync(project, { recursive: true }));

  for (const cell of cells) {
    const { entryPoint, cache, deployment } = cell;
    const resultOf = (tested: TestedCache) =>
      ENTRY_POINTS[entryPoint](writeTrial(project, tested, deployment));
    if (!isSupported(cell)) {
      test(`${entryPoint} with ${deployment} rejects the operations of ${cache.name}`, async () => {
        expect(await resultOf(cache)).toEqual({
          verdict: "rejected",
          output: expect.stringMatching(UNSUPPORTED),
        });
      });
      continue;
    }
    test(`${entryPoint} with ${deployment} fails ${cache.name}, and passes the correct cache`, async () => {
      const broken = await resultOf(cache);
      expect(broken.verdict, broken.output).toBe("failed");
      expect(broken.output, broken.output).toMatch(cache.symptom);
      const { verdict, output } = await resultOf(repaired(cache));
      expect(verdict, output).toBe("passed");
    });
  }
}

function writeTrial(project: string, cache: TestedCache, deployment: Cell["deployment"]): Trial {
  const env = deployment === "defaults" ? undefined : defined(DEPLOYMENTS[deployment]().nodes[0]).env;
  const base = env?.["PHYXIUS_POLICY"] ?? "paxos";
  const policy = join(project, `${base}-${cache.name}.mjs`);
  writeFileSync(policy, policyText(cache, base));
  const loaded = policyOf(cache, base);
  if (env === undefined) return { cache, policy, loaded, settings: {} };
  const config = join(project, `${deployment}.env`);
  writeFileSync(
    config,
    Object.entries(env)
      // Kubernetes adds this variable for its service. It is no setting.
      .filter(([name]) => name !== "PHYXIUS_CACHE_PORT")
      .map(([name, value]) => `${name}=${value}\n`)
      .join(""),
  );
  return { cache, policy, loaded, settings: { config } };
}
