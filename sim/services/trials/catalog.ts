/** Lists the pairs of requests that collide, the most promising first. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { CatalogPair, TrialCatalog } from "../../engine/contract/trials.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import { LOG_IN, type RequestChoice, type RequestSource } from "../workloads/request-source.ts";
import { isSamePair, pairName } from "./finding.ts";
import { Lab, LabError, type Site } from "./lab.ts";
import type { Answer } from "./observation.ts";
import { conflict, ordersOf } from "./orders.ts";
import { type RaceSettings, stateFilter } from "./run-trials.ts";
import { type Candidate, referencesOf, Survey, type Surveyed } from "./survey.ts";

/** The survey sends about 30 requests for each, and the pairs grow with the square. */
const OPERATIONS_MAX = 100;
/** The work of the setup has ended after the first time. What is stored during the second is background work. */
const [SETTLE_MS, IDLE_MS] = [6000, 12_000];
/** By their names, these are logs if no request changes or deletes their rows. */
const LOG =
  /(?:^|[\W_])(?:audits?|logs?|events?|history|histories|activity|activities|metrics?|analytics|outbox)(?:$|[\W_])|[a-z](?:Logs?|Events?|History)$|^(?:audit|activity|event|access|request)logs?$/i;
/** So is a table to which more operations than this add rows. */
const LOG_WRITERS = 3;
/** Counters that requests keep by the way. */
const STATISTICS = /^(?:stats?|statistics|metrics?)(?:$|[\W_])/i;

export interface CatalogOptions {
  readonly sources: readonly RequestSource[];
  readonly readyMs: number;
  readonly labelOf: (f: string) => string;
  readonly races: RaceSettings;
}

/** @throws LabError */
export async function findPairs(
  site: Site,
  { sources, readyMs, labelOf, races: { accept = [], ignore = [], setup = [] } }: CatalogOptions,
): Promise<TrialCatalog> {
  const lab = await Lab.open(site, readyMs);
  const background: string[] = [];
  const survey = new Survey(lab, (table) => stateFilter(background).isIgnored(table));
  const tablesOfSetup = new Map<PlanOperation, string[]>();
  let userCount = 1;
  for (const source of sources) {
    const count = await source.prepare(async (made) => {
      const request = survey.planned(made, true);
      const { answer, effects } = await lab.keep(request);
      if (!answer.isAccepted && source.needsSetup === true)
        throw new LabError(`races.setup: ${request.f} was refused: ${refusalText(answer)}`);
      tablesOfSetup.set(
        request,
        effects.map(({ table }) => table.toLowerCase()),
      );
      return answer.isAccepted ? { id: request.id, output: answer.output } : null;
    });
    userCount = Math.max(userCount, count);
  }
  await lab.idle(SETTLE_MS);
  background.push(
    ...new Set((await lab.idle(IDLE_MS)).filter(({ isTemporary }) => !isTemporary).map(({ table }) => table)),
  );

  const all = sources.flatMap((source) => source.operations.map((f) => [source, f] as const));
  const refused = await survey.survey(all.slice(0, OPERATIONS_MAX), userCount);
  const ignoredTables = [...new Set([...background, ...logsOf(survey.operations)])].sort();
  const pairs = new PairList(survey, stateFilter(ignoredTables).isIgnored);
  await pairs.addAll(userCount);

  /** Logins, what the requests refer to, and what has filled the tables that they use. */
  function setupOf(
    requests: readonly PlanOperation[],
    candidates: readonly Candidate[],
    isWhole: boolean,
  ): string[] {
    const used = new Set(candidates.flatMap(({ reads, writes }) => [...reads, ...writes]));
    const needed = new Set(requests.flatMap(referencesOf));
    const users = new Set(requests.map(({ user }) => user ?? 1));
    for (const request of lab.setup.toReversed()) {
      const isOfUser = users.has(request.user ?? 1);
      const hasFilled =
        tablesOfSetup.get(request)?.some((table) => used.has(table) && !ignoredTables.includes(table)) ===
        true;
      if (isWhole || (isOfUser && (hasFilled || request.f === LOG_IN))) needed.add(request.id);
      if (!needed.has(request.id)) continue;
      for (const id of referencesOf(request)) needed.add(id);
      users.add(request.user ?? 1);
    }
    return lab.setup.map(({ id }) => id).filter((id) => needed.has(id));
  }

  const listed = pairs.all.map(({ pair, candidates, requests, orderCount }): CatalogPair => ({
    pair,
    orderCount,
    // Hand-written operations may depend on all of their setup, without a reference.
    setup: setupOf(requests, candidates, pair.restarts === true || setup.length > 0),
  }));
  const names = pairs.all.map(({ candidates }) =>
    pairName(candidates.slice(0, 2).map(({ request }) => labelOf(request.f))),
  );
  const isKnown = (entry: string): boolean => names.some((name) => isSamePair(entry, name));
  const used = new Set([...lab.setup, ...pairs.all.flatMap(({ requests }) => requests)]);
  return {
    readyMs,
    ignoredTables,
    setup: lab.setup.map(({ id }) => id),
    operations: survey.allRequests.filter((request) => used.has(request)),
    pairs: listed,
    notes: [
      ...noteOf(
        "never accepted, so in no pair",
        [...refused].map(([f, answer]) => `${labelOf(f)}${answer ? ` (${refusalText(answer)})` : ""}`),
      ),
      ...noteOf("not one request each, so in no pair", survey.composite.map(labelOf)),
      ...noteOf(
        `beyond the limit of ${OPERATIONS_MAX} operations (see exclude)`,
        all.slice(OPERATIONS_MAX).map(([, f]) => labelOf(f)),
      ),
      ...noteOf("logs and background work, not compared", ignoredTables),
      ...noteOf("ignored by the machine file", ignore),
      ...noteOf("accepted by the machine file, so never reported", accept.filter(isKnown)),
      ...noteOf(
        "in races.accept, but no pair has this name",
        accept.filter((entry) => !isKnown(entry)),
      ),
    ],
  };
}

/** Without the body, which may hold secrets. */
const refusalText = ({ status }: Answer): string =>
  status === 0 ? "it threw an error" : status < 400 ? "an error in the body" : `HTTP ${status}`;

function logsOf(operations: readonly Surveyed[]): string[] {
  const effects = operations.flatMap(({ seen, request }) =>
    seen.effects.map((effect) => ({ ...effect, f: request.f })),
  );
  return [...new Set(effects.map(({ table }) => table))].filter((table) => {
    const own = effects.filter((effect) => effect.table === table);
    // What a request stores and nothing else is its purpose, whatever the table is called.
    const isByProduct = own.every(({ f }) =>
      effects.some((other) => other.f === f && other.table !== table && !other.isTemporary),
    );
    const isFile = table.endsWith(".log");
    const isAppended = own.every(({ count }) => count > 0);
    return (
      isFile ||
      (isByProduct && STATISTICS.test(table)) ||
      (isAppended && isByProduct && (LOG.test(table) || new Set(own.map(({ f }) => f)).size > LOG_WRITERS))
    );
  });
}

interface ListedPair extends Omit<CatalogPair, "setup"> {
  readonly candidates: readonly Candidate[];
  /** All that it sends. */
  readonly requests: readonly PlanOperation[];
}

class PairList {
  readonly all: ListedPair[] = [];
  private readonly survey: Survey;
  private readonly isIgnored: (table: string) => boolean;
  private readonly names = new Set<string>();

  constructor(survey: Survey, isIgnored: (table: string) => boolean) {
    this.survey = survey;
    this.isIgnored = isIgnored;
  }

  async addAll(userCount: number): Promise<void> {
    const { survey } = this;
    const { operations } = survey;
    const waiting = operations.filter(({ isAtomic }) => !isAtomic);
    const writes = waiting.filter((each) => !each.isRead && (each.writes.size > 0 || each.isRemembered));
    for (const each of waiting)
      if (writes.includes(each) || each.writes.size > 0 || each.calls.length > 2)
        this.add(each, each, { isTriedAlone: true });
    for (const each of writes) {
      this.add(each, await this.withOtherValues(each, {}));
      this.add(await survey.variant(each, { half: 0 }), await survey.variant(each, { half: 1, values: 1 }));
      const limit = await survey.atLimit(each);
      if (limit !== null) this.add(...limit);
    }
    for (const [at, a] of operations.entries())
      for (const b of operations.slice(at + 1)) await this.addAcross(a, b);
    for (const each of writes) {
      // With two resources of one kind in a request, this is the opposite direction.
      const resource = each.choice.resource === 0 ? 1 : 0;
      if (each.before.length > 0) continue;
      const second = await survey.variant(each, { resource });
      this.add(each, second);
      const third = await survey.variant(each, { resource: 2 });
      if (third?.request === each.request || third?.request === second?.request) continue;
      this.add(each, third);
      this.add(second, third);
    }
    for (const each of userCount > 1 ? waiting : []) {
      const other = each.choice.user === 1 ? 2 : 1;
      const own = await this.withOtherValues(each, { user: other, owner: other });
      const isShared = (variant: Candidate | null): boolean =>
        referencesOf(each.request).some(
          (id) => variant !== null && referencesOf(variant.request).includes(id),
        );
      this.add(each, own, { isPrivate: !isShared(own) });
      if (!writes.includes(each)) continue;
      this.add(each, await survey.variant(each, { user: other, owner: other }));
      this.add(each, await survey.variant(each, { user: other }));
    }
  }

  /** Drawn values may be refused, as when a date lies before another. */
  private async withOtherValues(of: Surveyed, change: Partial<RequestChoice>): Promise<Candidate | null> {
    for (const values of [1, 2, 3]) {
      const found = await this.survey.variant(of, { ...change, values, amount: values === 1 ? 2 : 1 });
      if (found !== null) return found;
    }
    return null;
  }

  private async addAcross(a: Surveyed, b: Surveyed): Promise<void> {
    const stores = (each: Surveyed): boolean => [...each.writes].some((table) => !this.isIgnored(table));
    const sharesMemory = (a.isRemembered || b.isRemembered) && !(a.isAtomic && b.isAtomic);
    // A read that stores nothing can only get another answer.
    if (
      (a.isRead && b.isRead) ||
      !(sharesMemory || (stores(a) && stores(b) && conflict(this.withoutLogs(a), this.withoutLogs(b))))
    )
      return;
    const before = a.before.length >= b.before.length ? a.before : b.before;
    this.add(await this.survey.variant(a, {}, before), await this.survey.variant(b, {}, before));
  }

  private withoutLogs<T extends Candidate>(candidate: T): T {
    return { ...candidate, writes: new Set([...candidate.writes].filter((table) => !this.isIgnored(table))) };
  }

  private add(
    a: Candidate | null,
    b: Candidate | null,
    flags: { isTriedAlone?: boolean; isPrivate?: boolean } = {},
  ): void {
    if (a === null || b === null) return;
    const idsOf = (requests: readonly PlanOperation[]): string[] => requests.map(({ id }) => id);
    const name = JSON.stringify([idsOf(a.before), idsOf([a.request, b.request]).sort()]);
    if (this.names.has(name)) return;
    this.names.add(name);
    const { operations } = this.survey;
    const involved = operations.filter(({ request }) =>
      [a.request, b.request, ...a.before].some(({ f }) => f === request.f),
    );
    const reads = this.survey.readsFor(a, b);
    const pair = {
      before: idsOf(a.before),
      requests: [a.request.id, b.request.id] as [string, string],
      reads: idsOf(reads),
      settleMs: Math.max(...involved.map(({ settleMs }) => settleMs)),
      ...(flags.isTriedAlone === true && { isTriedAlone: true }),
      ...(flags.isPrivate === true && { isPrivate: true }),
      ...(involved.some(({ isRemembered }) => isRemembered) && { restarts: true }),
    };
    const orderCount = ordersOf(this.withoutLogs(a), this.withoutLogs(b), pair).length;
    const candidates = [a, b, ...involved, ...operations.filter(({ request }) => reads.includes(request))];
    if (orderCount > 0)
      this.all.push({
        pair,
        orderCount,
        candidates,
        requests: [...a.before, a.request, b.request, ...reads],
      });
  }
}
