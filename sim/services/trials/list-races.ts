/**
 * Lists the request pairs for the race search in two stages. The first stage has the pairs most likely to
 * fail, which need few extra requests. The second adds request variants and takes most of the time. An
 * interrupted listing has the same first pairs as a complete one, so their seeds mean the same in every
 * command.
 */
import { notTested } from "../../engine/contract/account.ts";
import { latestFirst, type ListedPair } from "./listed-pair.ts";
import { likeliestRoutes, likelyFirst } from "./races/likelihood.ts";
import type { Obligation } from "./races/obligations.ts";
import { PairList } from "./races/pairs.ts";
import { isRepeat } from "./repeated-requests.ts";
import type { Survey } from "./survey.ts";

/**
 * The number of request pairs tested before the rest are listed. It is small, because only one worker is busy
 * meanwhile.
 */
const FIRST_PAIRS_MAX = 8;

export interface ListingLimits {
  /** Stop after listing the likeliest races, provided that there are any. */
  readonly onlyFirstPairs?: boolean | undefined;
  /** Once this is true, the listing adds only the pairs that need no further request. */
  readonly isOutOfTime?: (() => boolean) | undefined;
}

interface ListedRaces {
  readonly pairs: readonly ListedPair[];
  readonly firstCount: number;
  readonly isFirstStage: boolean;
  readonly obligations: readonly Obligation[];
}

export async function listRaces(
  survey: Survey,
  options: ConstructorParameters<typeof PairList>[1],
  { onlyFirstPairs = false, isOutOfTime = () => false }: ListingLimits,
): Promise<ListedRaces> {
  const list = new PairList(survey, options);
  const first: ListedPair[] = [];
  for (const [a, b] of likeliestRoutes(survey.operations.filter((each) => !isRepeat(each))))
    if (first.length < FIRST_PAIRS_MAX) first.push(...(await list.addAsSurveyed(a, b)));
  const endsEarly = onlyFirstPairs && first.length > 0;
  survey.isStopped = () => endsEarly || isOutOfTime();
  const { pairs, obligations } = await list.addRest();

  const why = "the search ended before all competing requests were found";
  const unfinished = survey.operations.filter(({ request }) => survey.unfinished.has(request.f));
  // Whether a competing request may be missing, because listing was cut short for a route that writes to this
  // table.
  const mayLackRival = ({ f, table }: Obligation): boolean =>
    unfinished.some(
      ({ request, seen }) => request.f === f || seen.effects.some((each) => each.table === table),
    );
  const rest = latestFirst(pairs.filter((pair) => !first.includes(pair)));
  return {
    pairs: [...first, ...likelyFirst(rest, new Set(obligations.flatMap((each) => each.pairs)))],
    firstCount: first.length,
    isFirstStage: endsEarly && survey.unfinished.size > 0,
    obligations: obligations.map((each) =>
      mayLackRival(each) ? { ...each, rivals: [notTested(why)] } : each,
    ),
  };
}
