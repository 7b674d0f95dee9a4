/** Ranks the findings of services by the kind of their damage. How often one shows says little about how often it would in production. */
import { isolationLevels } from "../../../engine/check/transactions/isolation-levels.ts";
import type { Damage } from "../../../engine/contract/trials.ts";
import type { Finding } from "../../search/findings.ts";

type Kind = Damage | "own invariant" | "failed run";

/** The worst first. */
export const SEVERITIES = [
  {
    name: "critical",
    meaning: "The damage stays, and somebody has to repair it.",
    kinds: ["exposed data", "lost data", "duplicate effect", "inconsistent data"],
  },
  {
    name: "high",
    meaning: "The service stops working, a rule of your own is broken, or a run has no verdict.",
    kinds: ["crash", "outage", "own invariant", "failed run"],
  },
  {
    name: "medium",
    meaning: "A client gets a wrong answer, and the stored data is right.",
    kinds: ["stale read", "wrong response"],
  },
] as const satisfies readonly { name: string; meaning: string; kinds: readonly Kind[] }[];

/** A trial knows its damage. This is that of other checks, and of the trials in earlier reports. */
const BY_CHECK: ReadonlyMap<string, Kind> = new Map([
  ["created-stays-readable", "lost data"],
  ["deleted-stays-deleted", "inconsistent data"],
  ["no-races", "inconsistent data"],
  ["all-or-none", "inconsistent data"],
  ["linearizable", "inconsistent data"],
  ...isolationLevels.map(({ name }) => [name, "inconsistent data"] as const),
  ["no-duplicate-effects", "duplicate effect"],
  ["no-unhandled-rejection", "crash"],
  ["operations-end", "outage"],
  ["no-lasting-5xx", "outage"],
  ["tests-pass-again", "outage"],
  ["no-hanging-calls", "outage"],
  ["no-leaks", "outage"],
  ["reconnects", "outage"],
  ["graceful-shutdown", "wrong response"],
  ["responses-fit-schema", "wrong response"],
]);

const KINDS: readonly Kind[] = SEVERITIES.flatMap(({ kinds }) => kinds);

export interface Severity {
  readonly name: (typeof SEVERITIES)[number]["name"];
  readonly damage: Kind;
  /** Lower is worse. */
  readonly rank: number;
}

export function severityOf({
  kind,
  name,
  violation,
}: Pick<Finding, "kind" | "name" | "violation">): Severity {
  const isOfRule = kind === "violation" || kind === "bound";
  const damage = isOfRule ? (violation?.damage ?? BY_CHECK.get(name) ?? "own invariant") : "failed run";
  const level = SEVERITIES.find(({ kinds }) => kinds.some((each) => each === damage)) ?? SEVERITIES[0];
  return { name: level.name, damage, rank: KINDS.indexOf(damage) };
}
