/** Programs that follow changes, and end that at any time. */
import { ms } from "@phyxius/clock";
import { type ApiCall, API_NAMESPACE, failKnown, FOREVER_MS, must } from "./api-call.ts";

const KEYS = ["a", "b", "c", "d"];
/** Most changes are reported within that time. */
const NOTIFICATION_MS = 30;

/** Some end it when they hear the first change, though more may have come with it. The others do so later. */
export async function follow({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const part = cache.namespace(`${API_NAMESPACE} followed by ${id}`);
  const endsAtOnce = number % 2 === 0;
  let end: (() => void) | null = null;
  let isOver = false;
  let late = 0;

  function stop(): void {
    if (end === null || isOver) return;
    end();
    isOver = true;
  }

  const following = cache.followChanges(() => {
    if (isOver) late++;
    else if (endsAtOnce) stop();
  });
  const begun = following.then((endFollowing) => {
    end = endFollowing;
  }, failKnown);
  const write = () =>
    part.setMany(
      KEYS.map((key) => [key, id]),
      FOREVER_MS,
      left(),
    );
  try {
    // It waits for machines that are silent.
    await Promise.race([begun, clock.sleep(ms(Math.ceil(left().deadlineMs / 2)))]);
    await write();
    await clock.sleep(ms(Math.min(NOTIFICATION_MS, left().deadlineMs)));
    stop();
    await write();
    await clock.sleep(ms(Math.min(NOTIFICATION_MS, left().deadlineMs)));
  } finally {
    void begun.then(stop);
  }
  must(late === 0, `a program that had ended following heard of ${late} more changes`);
}
