/**
 * An obligation is a route with a table in which it reads a row and then writes it, or which it checks before an insert. The search
 * owes each such row its rivals: the same route for another parent, the same route for another user, and the other routes that write
 * the row. A pair counts only if the effects of both requests show the row.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import type { RequestChoice } from "../../workloads/request-source.ts";
import type { ListedPair } from "../listed-pair.ts";
import { statusText } from "../observation.ts";
import { touches } from "../orders.ts";
import type { Survey } from "../survey.ts";
import { type Candidate, isPlainWrite, referencesOf, type Surveyed } from "../surveyed.ts";
import type { TouchedRow } from "../touched-rows.ts";

export interface Obligation {
  readonly f: string;
  readonly table: string;
  /** The pairs in which both requests touch one of its rows. */
  readonly pairs: readonly ListedPair[];
  /** Why a rival is missing, if one is. */
  readonly why: string | undefined;
}

export interface RivalOptions {
  readonly userCount: number;
  readonly isIgnored: (table: string) => boolean;
  readonly labelOf: (f: string) => string;
  /** The pairs so far. `add` appends to them, unless the two requests have no interleaving. */
  readonly pairs: readonly ListedPair[];
  readonly add: (a: Candidate, b: Candidate) => void;
}

/** A transfer changes two rows of one table. A bulk update changes many, which all have the same rivals. */
const ROWS_PER_TABLE_MAX = 2;

/** The reads of SQLite and of files are no calls, so each change of an existing row there may rely on one. */
function isReadFirst({ calls }: Candidate, { effect, isNew }: TouchedRow): boolean {
  if (calls.every(({ to }) => to !== effect.machine)) return !isNew;
  const names = (side: "reads" | "writes") => (call: LiveCall) =>
    touches(call, side, effect.table) || call.request.access?.[side].some((key) => key === effect.row["key"]);
  const readAt = calls.findIndex(names("reads"));
  return readAt >= 0 && calls.slice(readAt + 1).some(names("writes"));
}

const touchesRow = ({ rows = [] }: Candidate, row: TouchedRow): boolean =>
  rows.some(({ name }) => name === row.name);

const racersOf = ({ candidates }: ListedPair): [Candidate, Candidate] =>
  candidates.slice(0, 2) as [Candidate, Candidate];

/** These requests, and the earlier ones that they link to, directly or not. */
function withLinked(requests: readonly PlanOperation[], before: readonly PlanOperation[]): PlanOperation[] {
  const all = new Set(requests);
  for (const request of all) {
    const ids = referencesOf(request);
    for (const each of before) if (ids.includes(each.id)) all.add(each);
  }
  return [...all];
}

/** The ids of the requests that a rival must not repeat. A row without an origin may belong to an account that the request names. */
function sharesOf({ request, before }: Candidate, { origins }: TouchedRow): string[] {
  if (origins.length > 0) return withLinked(origins, before).map(({ id }) => id);
  return referencesOf(request).filter((id) => !before.some((each) => each.id === id));
}

type IsRival = (a: Candidate, b: Candidate) => boolean;

const isOtherUser: IsRival = (a, b) => a.request.f === b.request.f && a.choice.user !== b.choice.user;
const isOtherParent: IsRival = (a, b) =>
  a.request.f === b.request.f &&
  referencesOf(b.request).some(
    (id) => !referencesOf(a.request).includes(id) && b.before.some((each) => each.id === id),
  );

/** Finds the rivals for one row of one operation. Each search returns why its rival is missing, or nothing. */
class Rivals {
  readonly pairs = new Set<ListedPair>();
  private readonly survey: Survey;
  private readonly options: RivalOptions;
  private readonly of: Surveyed;
  private readonly row: TouchedRow;

  constructor(survey: Survey, options: RivalOptions, of: Surveyed, row: TouchedRow) {
    [this.survey, this.options, this.of, this.row] = [survey, options, of, row];
  }

  /** Two orders of one product. */
  async forOtherParent(): Promise<string | undefined> {
    const { of } = this;
    const parent = this.parentOf(of);
    if (parent === undefined || this.isListed(isOtherParent)) return undefined;
    if (await this.buildForOtherParent(of, of, isOtherParent)) return undefined;
    return `no request for a second ${this.options.labelOf(parent.f)} was accepted and touched the same row`;
  }

  /** Two drivers for one ride. */
  async forOtherUser(): Promise<string | undefined> {
    const { of, survey } = this;
    if (this.options.userCount < 2 || this.isListed(isOtherUser)) return undefined;
    const user = of.choice.user === 1 ? 2 : 1;
    if (await this.build(of, of, { user, owner: user }, isOtherUser)) return undefined;
    // If the second user can do the same to rows of their own, then it is the service that keeps the two apart.
    const own = await survey.tryVariant(of, { user, owner: user });
    if (own === null || "choice" in own) return undefined;
    if ((await survey.variant(of, { user, owner: user, values: 1 })) !== null) return undefined;
    return `a second user is rejected (${statusText(own)}), even after repeating the recorded steps`;
  }

  /** Shipping one order while another is returned. Two stages of one order, such as paying and shipping it, exclude each other. */
  async forOtherRoute(other: Surveyed): Promise<string | undefined> {
    const { of } = this;
    const isBoth: IsRival = (a, b) =>
      [of, other].every(({ request: { f } }) => f === a.request.f || f === b.request.f);
    const [early, late] = of.before.length <= other.before.length ? [of, other] : [other, of];
    if (this.isListed(isBoth) || this.parentOf(early) === undefined) return undefined;
    if (await this.buildForOtherParent(late, early, isBoth)) return undefined;
    // A request that names the row itself may be rejected because the row has reached a later stage.
    if (this.row.origins.some(({ id }) => referencesOf(early.request).includes(id))) return undefined;
    return `${this.options.labelOf(other.request.f)} writes the same row, but no state was found in which both do`;
  }

  /** The latest write that the request links to, and that a rival can repeat without getting another row. */
  private parentOf(of: Surveyed): PlanOperation | undefined {
    const shares = sharesOf(of, this.row);
    return withLinked([of.request], of.before)
      .slice(1)
      .find(({ id, f }) => !shares.includes(id) && of.source.session?.isWrite(f) === true);
  }

  private isListed(isRival: IsRival): boolean {
    const found = this.options.pairs.find((pair) => this.meet(...racersOf(pair), isRival));
    if (found !== undefined) this.pairs.add(found);
    return found !== undefined;
  }

  private meet(a: Candidate, b: Candidate, isRival: IsRival): boolean {
    return isRival(a, b) && touchesRow(a, this.row) && touchesRow(b, this.row);
  }

  /** A service may allow each user only one parent. */
  private async buildForOtherParent(kept: Surveyed, repeated: Surveyed, isRival: IsRival): Promise<boolean> {
    return (
      (await this.build(kept, repeated, { resource: 1 }, isRival)) ||
      (this.options.userCount > 1 && (await this.build(kept, repeated, { user: 2, owner: 2 }, isRival)))
    );
  }

  /** At the checkpoint of `kept`, repeats the steps that led to `repeated`, except for those that gave the row. */
  private async build(
    kept: Surveyed,
    repeated: Surveyed,
    change: Partial<RequestChoice>,
    isRival: IsRival,
  ): Promise<boolean> {
    const { survey } = this;
    const shares = sharesOf(kept, this.row);
    for (const repeatsWrites of [false, true]) {
      const rival = await survey.variant(repeated, { ...change, shares, repeatsWrites }, kept.before);
      if (rival === null || !this.meet(kept, rival, isRival)) continue;
      // The repeated steps may have used up what the first request needs.
      const first = await survey.variant(kept, {}, rival.before);
      if (first === null || !this.meet(first, rival, isRival)) continue;
      this.options.add(first, rival);
      this.isListed(isRival);
      return true;
    }
    return false;
  }
}

/** Lists the obligations of a recorded session, and adds a pair for each rival that `options.pairs` lacks. */
export async function meetObligations(survey: Survey, options: RivalOptions): Promise<Obligation[]> {
  const obligations: Obligation[] = [];
  const writes = survey.operations.filter(isPlainWrite);
  for (const of of writes) {
    const owed = (of.rows ?? []).filter(
      (row) => !options.isIgnored(row.effect.table) && isReadFirst(of, row),
    );
    for (const [table, rows] of groupBy(owed, ({ effect }) => effect.table)) {
      const pairs: ListedPair[] = [];
      const reasons: (string | undefined)[] = [];
      for (const row of rows.slice(0, ROWS_PER_TABLE_MAX)) {
        const rivals = new Rivals(survey, options, of, row);
        reasons.push(await rivals.forOtherParent(), await rivals.forOtherUser());
        for (const other of writes)
          if (options.labelOf(other.request.f) !== options.labelOf(of.request.f) && touchesRow(other, row))
            reasons.push(await rivals.forOtherRoute(other));
        pairs.push(...rivals.pairs);
      }
      const twice = options.pairs.filter((pair) =>
        racersOf(pair).every(({ request }) => request === of.request),
      );
      obligations.push({ f: of.request.f, table, pairs: [...twice, ...pairs], why: reasons.find(Boolean) });
    }
  }
  return obligations;
}
