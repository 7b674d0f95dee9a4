/**
 * Infers the leader from the messages between replicas, without knowing their protocol. The first leader is the machine that keeps
 * sending to all others, while they reply only to it. The words that set its messages apart then identify each later leader at its
 * first message, before anybody has received that message.
 */

interface Message {
  readonly from: string;
  readonly to: string;
  readonly atUs: number;
  readonly words: readonly string[];
}

/** How many similar messages in a row a machine must send to each other replica, for them to count as heartbeats. */
const ROUNDS = 4;
const MESSAGES_KEPT = 200;

const hasAll = (message: Message, words: readonly string[]): boolean =>
  words.every((word) => message.words.includes(word));

/** Returns the words of the leader's heartbeats and of its last request before them, if the other replicas follow it. */
function learnWords(messages: readonly Message[], replicas: readonly string[], leader: string) {
  const followers = replicas.filter((machine) => machine !== leader);
  const own = messages.filter(({ from }) => from === leader);
  const beats = followers.flatMap((follower) => own.filter(({ to }) => to === follower).slice(-ROUNDS));
  const common = beats.at(-1)?.words ?? [];
  if (beats.filter((beat) => hasAll(beat, common)).length < ROUNDS * followers.length) return undefined;
  const sinceUs = Math.min(...beats.map(({ atUs }) => atUs));
  const replies = messages.filter(({ from, atUs }) => from !== leader && atUs >= sinceUs);
  const haveReplied = followers.every((follower) => replies.some(({ from }) => from === follower));
  if (!haveReplied || replies.some(({ to }) => to !== leader)) return undefined;
  const campaign = own.findLast((message) => !hasAll(message, common))?.words ?? [];
  const usedOtherwise = new Set([...campaign, ...replies.flatMap(({ words }) => words)]);
  const heartbeat = common.filter((word) => !usedOtherwise.has(word));
  return heartbeat.length === 0 ? undefined : { heartbeat, campaign };
}

/** Returns a function that takes each write from one replica to another, and says whether its sender has just become leader. */
export function createLeaderInference(replicas: readonly string[]) {
  const messages: Message[] = [];
  /** The machines that have led since they last ran for election. A deposed leader may go on sending heartbeats. */
  const leading = new Set<string>();
  let learned: ReturnType<typeof learnWords>;
  /** The latest leader, and how many other messages it has sent since its last heartbeat. Many mean that it is a follower. */
  let latest = { machine: "", replyCount: 0 };

  return (from: string, to: string, atUs: number, text: string): boolean => {
    const last = messages.at(-1);
    if (last?.atUs !== atUs) for (const each of replicas) learned ??= learnWords(messages, replicas, each);
    // The header and the body of one message may be separate writes.
    const header = last?.atUs === atUs && last.from === from && last.to === to ? messages.pop() : undefined;
    const words = [...(header?.words ?? []), ...(text.match(/\b[a-z_]+\b/gi) ?? [])];
    const message = { from, to, atUs, words };
    if (messages.push(message) > MESSAGES_KEPT) messages.shift();
    if (learned === undefined) return false;
    if (!hasAll(message, learned.heartbeat)) {
      if (hasAll(message, learned.campaign)) leading.delete(from);
      if (from === latest.machine) latest.replyCount++;
      return false;
    }
    const isNew = from !== latest.machine;
    if (isNew && leading.has(from) && latest.replyCount <= ROUNDS * replicas.length) return false;
    leading.add(from);
    latest = { machine: from, replyCount: 0 };
    return isNew;
  };
}
