import { at } from "./columns.ts";
import type { Cycle, CycleAnomaly, Order } from "./cycle.ts";
import { createNames, explainCycle, type TransactionNames } from "./explain-cycle.ts";
import { forbidsCycle, type IsolationLevel, isolationLevels } from "./isolation-levels.ts";
import type { JudgedTransactions } from "./judge-transactions.ts";
import { showTransactions } from "./show-transactions.ts";
import { shownKey } from "./shown.ts";
import type { TransactionLog } from "./transaction-log.ts";
import type { ShownCycle, TransactionFinding, TransactionReport } from "./transaction-report.ts";
import type { FlawCase, WriteOrderFlaw } from "./write-order-flaws.ts";

/**
 * Builds the report: which isolation levels hold, and the anomalies that rule out the others.
 *
 * @param ownName names a transaction by its line, instead of T1, T2 and so on
 */
export function reportTransactions(
  judged: JudgedTransactions,
  expected: IsolationLevel,
  ownName?: (line: number) => string,
): TransactionReport {
  const { log } = judged.evidence;
  const { direct, cycles, flaws, levels } = judged;
  const namesIn = ({ lines }: TransactionLog): TransactionNames =>
    createNames(ownName === undefined ? undefined : (each) => ownName(lines[each] as number));
  const anomalies = new Map<string, number>(direct.counts);
  for (const cycle of [...cycles, ...flaws]) {
    const name = nameOf(cycle);
    anomalies.set(name, (anomalies.get(name) ?? 0) + 1);
  }
  const findings = [
    ...direct.kept.map((finding): TransactionFinding => {
      const names = namesIn(log);
      const summary = finding.summary(...finding.transactions.map(names.nameOf));
      const level = isolationLevels.find(({ forbids }) => forbids.includes(finding.anomaly));
      return {
        anomaly: finding.anomaly,
        breaks: level?.name ?? "",
        isForbidden: expected.forbids.includes(finding.anomaly),
        summary,
        transactions: showTransactions(log, names, new Set([finding.key])),
        cycles: [],
        notes: [],
      };
    }),
    ...cycles.map((cycle) => describeCycle(judged, cycle, expected, namesIn(log))),
    ...flaws.map((flaw) =>
      describeFlaw(flaw.within ?? judged, flaw, expected, namesIn((flaw.within ?? judged).evidence.log)),
    ),
  ];
  // Sort findings by the isolation level that they break. Fractured reads go last, because each one also
  // causes a dependency cycle, whose finding explains more.
  const rank = ({ anomaly, breaks }: TransactionFinding): number =>
    anomaly === "fractured-read"
      ? isolationLevels.length
      : isolationLevels.findIndex(({ name }) => name === breaks);
  findings.sort((a, b) => rank(a) - rank(b));
  return { expected: expected.name, levels, anomalies: Object.fromEntries(anomalies), findings };
}

/** The display name of a cycle, such as "G-single-item-realtime". */
function nameOf({ anomaly, order }: Pick<Cycle, "anomaly" | "order">): string {
  return order === "none" ? anomaly : `${anomaly}-${order}`;
}

const SUMMARIES: Readonly<Record<CycleAnomaly, string>> = {
  G0: "each of these transactions wrote before the next one: their writes are interleaved",
  G1c: "each of these transactions comes before the next one, which saw or replaced what it wrote",
  "G-single-item": "one of these transactions saw a part of what others did and missed another part",
  "G-nonadjacent-item":
    "these transactions saw writes of others in different orders: no snapshot shows what they saw",
  "G2-item": "each of these transactions missed what the next one wrote, so that none can be the last",
};

const ORDERS: Readonly<Record<Order, string>> = {
  none: "",
  process: ", given the order of each client's transactions",
  realtime: ", given the real-time order of the transactions",
};

function describe(
  cycle: Pick<Cycle, "anomaly" | "order">,
  expected: IsolationLevel,
): Pick<TransactionFinding, "anomaly" | "breaks" | "isForbidden" | "summary"> {
  const { anomaly, order } = cycle;
  const isForbidden = forbidsCycle(expected, cycle);
  const breaks = isolationLevels.find((level) => forbidsCycle(level, cycle))?.name ?? "";
  return { anomaly: nameOf(cycle), breaks, isForbidden, summary: SUMMARIES[anomaly] + ORDERS[order] };
}

function describeCycle(
  { graph, evidence }: JudgedTransactions,
  cycle: Cycle,
  expected: IsolationLevel,
  names: TransactionNames,
): TransactionFinding {
  const steps = explainCycle(graph, evidence, cycle.edges, names);
  const keys = new Set(cycle.edges.map((edge) => at(graph.key, edge)));
  return {
    ...describe(cycle, expected),
    transactions: showTransactions(evidence.log, names, keys),
    cycles: [{ condition: null, steps }],
    notes: [],
  };
}

const INFERENCES_SHOWN_MAX = 10;

/**
 * Explains a write-order flaw: first why the other writes must be in their order, then the cycle that each
 * order of the pair creates.
 */
function describeFlaw(
  { graph, evidence }: Pick<JudgedTransactions, "graph" | "evidence">,
  flaw: WriteOrderFlaw,
  expected: IsolationLevel,
  names: TransactionNames,
): TransactionFinding {
  const { cases, inferences } = flaw;
  const shown = inferences.length > INFERENCES_SHOWN_MAX ? [] : inferences;
  const keys = new Set([...shown, ...cases].flatMap(({ edges }) => edges.map((edge) => at(graph.key, edge))));
  const cycleOf = (each: FlawCase, isInference: boolean): ShownCycle => {
    const steps = explainCycle(graph, evidence, each.edges, names);
    return { condition: conditionOf(each, names, isInference), steps };
  };
  const conditionOf = ({ choice }: FlawCase, { nameOf }: TransactionNames, isInference: boolean): string => {
    const { one, other, key } = choice.pair;
    const [first, second] = choice.isOneFirst ? [one, other] : [other, one];
    const [earlier, later, name] = [nameOf(first.writer), nameOf(second.writer), shownKey(evidence.log, key)];
    return isInference
      ? `${later} wrote ${name} before ${earlier}; the other way round`
      : `if ${earlier} wrote ${name} before ${later}`;
  };
  const cycles = [...shown.map((each) => cycleOf(each, true)), ...cases.map((each) => cycleOf(each, false))];
  const hidden = inferences.length - shown.length;
  return {
    ...describe(flaw, expected),
    summary: `${SUMMARIES[flaw.anomaly]}, whatever the order of the writes was${ORDERS[flaw.order]}`,
    transactions: showTransactions(evidence.log, names, keys),
    cycles,
    notes: [
      ...(cases.length === 0 ? ["Every order of the writes was tried, and each makes a cycle."] : []),
      ...(hidden > 0
        ? [`The order of ${hidden} other pairs of writes follows in the same way, and is not shown.`]
        : []),
    ],
  };
}
