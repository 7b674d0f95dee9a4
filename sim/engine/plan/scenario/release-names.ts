import { PRESENT } from "../../world/machines/release.ts";
import type { Scenario } from "./scenario.ts";

export function releaseNamesOf({ cluster, faults }: Pick<Scenario, "cluster" | "faults">): string[] {
  const names = [cluster.release, ...faults.map(({ release }) => release)];
  return [...new Set(names.filter((name) => name !== undefined && name !== PRESENT))] as string[];
}
