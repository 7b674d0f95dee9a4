/** An atomic write cannot be paused halfway. It is sent twice at once instead, so that it is still tested. */
import { type ListedPair, listedPair, operationsOf } from "../listed-pair.ts";
import type { Survey } from "../survey.ts";
import { hasEffect, isPlainWrite } from "../surveyed.ts";

/** For each write that is in none of `pairs`, returns a pair that sends this write twice at the same time. */
export function listSimultaneous(survey: Survey, pairs: readonly ListedPair[]): ListedPair[] {
  const paired = new Set(pairs.flatMap(operationsOf));
  return survey.operations
    .filter((each) => isPlainWrite(each) && hasEffect(each) && !paired.has(each.request.f))
    .map((write) => {
      const { before, request } = write;
      const reads = survey.readsFor(write);
      const involved = survey.operations.filter((each) =>
        [...before, request, ...reads].some(({ f }) => f === each.request.f),
      );
      const rest = {
        settleMs: Math.max(...involved.map(({ settleMs }) => settleMs)),
        isSimultaneous: true,
        ...(involved.some(({ isRemembered }) => isRemembered) && { restarts: true }),
      };
      return listedPair({ before, requests: [request], reads }, rest, 1, involved);
    });
}
