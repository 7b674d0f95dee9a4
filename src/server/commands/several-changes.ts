/**
 * Error handling for commands that change several keys one by one, where only some of the changes may fail.
 */
import { eachOf } from "../../operations/many.ts";
import { Failure, type Reply } from "../protocol/reply.ts";
import { failureOf, StoreFailure, UncertainFailure } from "./failures.ts";

const NOTHING_HAPPENED = "CLUSTERDOWN ";

const hadNoEffect = (reply: Reply): boolean =>
  reply instanceof Failure && reply.message.startsWith(NOTHING_HAPPENED);

const isRejected = (reply: Reply): boolean =>
  reply instanceof StoreFailure && !(reply instanceof UncertainFailure);

/**
 * Returns the command's error reply if any change failed. It reports "nothing happened" only if that is true
 * for every key.
 */
export function failureAmong(replies: readonly Reply[]): Failure | undefined {
  const failure = replies.find((reply) => reply instanceof Failure);
  if (!(failure instanceof StoreFailure) || replies.every(hadNoEffect)) return failure;
  if (!hadNoEffect(failure))
    return replies.every(isRejected) ? failure : new UncertainFailure(failure.message);
  const reason = failure.message.slice(NOTHING_HAPPENED.length);
  return new UncertainFailure(`UNCERTAIN some of the keys may have changed, and others have not. ${reason}`);
}

/**
 * Applies the changes concurrently. After a failure no new change starts, and the error is thrown only once
 * the running changes have ended, so that none of them can overtake the client's next command.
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
