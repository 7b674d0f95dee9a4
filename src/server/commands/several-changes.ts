/** Commands that change several keys, each by itself, of which some may fail. */
import { eachOf } from "../../operations/many.ts";
import { Failure, type Reply } from "../protocol/reply.ts";
import { failureOf, StoreFailure, UncertainFailure } from "./failures.ts";

const NOTHING_HAPPENED = "CLUSTERDOWN ";

const isUndone = (reply: Reply): boolean =>
  reply instanceof Failure && reply.message.startsWith(NOTHING_HAPPENED);

const isRejected = (reply: Reply): boolean =>
  reply instanceof StoreFailure && !(reply instanceof UncertainFailure);

/** The reply if one of the changes has failed. That nothing has happened is said only if it is true of all. */
export function failureAmong(replies: readonly Reply[]): Failure | undefined {
  const failure = replies.find((reply) => reply instanceof Failure);
  if (!(failure instanceof StoreFailure) || replies.every(isUndone)) return failure;
  if (!isUndone(failure)) return replies.every(isRejected) ? failure : new UncertainFailure(failure.message);
  const reason = failure.message.slice(NOTHING_HAPPENED.length);
  return new UncertainFailure(`UNCERTAIN some of the keys may have changed, and others have not. ${reason}`);
}

/**
 * After a failure no more changes begin, and it is thrown when none is under way: none overtakes the client's next command.
 *
 * @throws Failure
 */
export async function changeEach<Item>(
  items: readonly Item[],
  concurrency: number,
  change: (item: Item) => Reply | Promise<Reply>,
): Promise<Reply[]> {
  const replies: Reply[] = [];
  let hasFailed = false;
  await eachOf([...items.entries()], concurrency, async ([place, item]) => {
    if (hasFailed) return;
    try {
      replies[place] = await change(item);
    } catch (error) {
      hasFailed = true;
      replies[place] = failureOf(error);
    }
  });
  const failure = failureAmong(replies);
  if (failure !== undefined) throw failure;
  return replies;
}
