/** Finds transactions that stay open, and connections and intervals that pile up. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { time } from "../../../engine/text/time-text.ts";
import { type LiveCall, waitingLines } from "../live-call.ts";
import { type CheckedRun, type CheckFinding, isConfirmed, isSubscription, STUCK_US } from "./checked-run.ts";

/**
 * The minimum number of idle connections or intervals that is reported as a leak. With fewer, each module may
 * simply have its own.
 */
const PILE_MIN = 5;

type Calls = readonly [LiveCall, ...LiveCall[]];
const lastOf = (calls: Calls): LiveCall => calls.at(-1) as LiveCall;

export function leaks(run: CheckedRun): Iterable<CheckFinding> {
  const byConnection = groupBy(run.calls, ({ connection, request }) =>
    run.open.has(connection) && request.isHousekeeping !== true ? connection : null,
  );
  const idle = [...byConnection.values()].filter(
    (calls) => run.programs.has(calls[0].from) && calls.every(({ end }) => end?.fate === "answered"),
  );
  return [...openTransactions(run, idle), ...unusedConnections(run, idle), ...intervals(run)];
}

function* openTransactions(run: CheckedRun, connections: readonly Calls[]): Iterable<CheckFinding> {
  const { record, serviceOf } = run;
  const open = connections.flatMap((calls) => {
    const { transaction, request, answer } = lastOf(calls);
    // MongoDB transactions are skipped because they do not hold a connection.
    if (transaction === null || request.protocol === "mongodb" || request.action?.ends !== undefined)
      return [];
    const begin = calls.find((call) => call.transaction === transaction);
    if (begin === undefined || !isConfirmed(begin)) return [];
    // Error 1213 is a MySQL deadlock, after which the server has already rolled back the transaction.
    return answer?.status === "1213" ? [] : [{ begin, last: lastOf(calls) }];
  });
  const stuck = open.filter(({ begin }) => {
    if (record.endUs - Math.max(begin.sentAt.timeUs, run.calmUs) < STUCK_US) return false;
    const isAtWork = run.calls.some(
      ({ from, activity, end }) =>
        from === begin.from &&
        activity === begin.activity &&
        (end?.fate === "crashed" || record.endUs - (end?.at.timeUs ?? Infinity) < STUCK_US),
    );
    return !isAtWork;
  });
  // Find open transactions whose request has no response yet. Their handlers may be waiting for a second
  // connection.
  const waiting = open.filter(
    ({ begin: { from, activity }, last }) =>
      last.answer?.isError === false &&
      run.calls.some((call) => call.to === from && call.activity === activity && call.answeredAt === null),
  );
  for (const { begin, last } of stuck) {
    const { request } = last;
    const isOfPool = ({ from, to }: LiveCall): boolean => from === begin.from && to === begin.to;
    const held = new Set(waiting.flatMap((each) => (isOfPool(each.begin) ? each.begin.connection : [])));
    const isExhausted =
      held.size > 1 &&
      run.calls.every(
        (call) => !isOfPool(call) || !run.open.has(call.connection) || held.has(call.connection),
      );
    if (isExhausted) {
      yield {
        summary: `${serviceOf(begin.from)} has used up its connections to ${serviceOf(begin.to)}`,
        details: `All ${held.size} of ${begin.from} are in transactions whose requests were never answered. Each may wait for a second connection.`,
        advice: "Use the transaction's own connection for every query in it.",
        operation: run.operationOf(begin),
        stack: [...waitingLines(begin), ...begin.origin.stack],
      };
      continue;
    }
    yield {
      summary: `${serviceOf(begin.from)} left a transaction open on ${serviceOf(begin.to)}`,
      details: `${begin.from} began it at ${time(begin.sentAt.timeUs)}. Its last statement was ${request.kind}.`,
      advice: "Commit or roll back on every path.",
      operation: run.operationOf(begin),
      stack: begin.origin.stack,
    };
  }
}

/**
 * Finds connections that were opened although earlier ones were idle. A healthy pool connects only when all
 * are busy.
 */
function* unusedConnections(run: CheckedRun, connections: readonly Calls[]): Iterable<CheckFinding> {
  const { record, serviceOf } = run;
  const groups = groupBy(connections, (calls) =>
    calls.some(isSubscription) ? null : `${calls[0].from} ${calls[0].to}`,
  );
  for (const group of groups.values()) {
    if (group.length < PILE_MIN) continue;
    const pile: LiveCall[] = [];
    let idleUs = -1;
    for (const calls of group.toSorted((a, b) => lastOf(a).sentAt.order - lastOf(b).sentAt.order)) {
      const last = lastOf(calls);
      if ((run.open.get(last.connection) ?? 0) <= idleUs) continue;
      // Find when the request that last used this connection finished, since it may have held the connection
      // until then.
      const doneUs = run.calls.reduce(
        (us, { activity, end }) =>
          activity === last.activity ? Math.max(us, end?.at.timeUs ?? Infinity) : us,
        0,
      );
      if (record.endUs - doneUs < STUCK_US) continue;
      idleUs = doneUs;
      pile.push(last);
    }
    const [first] = pile;
    if (first === undefined || pile.length < PILE_MIN) continue;
    yield {
      summary: `${serviceOf(first.from)} leaks connections to ${serviceOf(first.to)}`,
      details: `${first.from} opened ${pile.length} in turn, and neither reused nor closed them. The first was last used for ${first.request.kind} at ${time(first.sentAt.timeUs)}.`,
      advice: "Close or release each connection, or share one client.",
      operation: run.operationOf(first),
      stack: first.origin.stack,
    };
  }
}

function* intervals({ record, observer, serviceOf, operationOf }: CheckedRun): Iterable<CheckFinding> {
  const groups = groupBy(observer.timers.values(), ({ instance, timer, isInternal, createdUs }) =>
    timer._repeat === null || isInternal || record.endUs - createdUs < STUCK_US
      ? null
      : `${instance.machine.id} ${timer._repeat} ${Function.prototype.toString.call(timer._onTimeout)}`,
  );
  const keyCount = new Set(record.history.map(({ key }) => key)).size;
  for (const group of groups.values()) {
    const [first] = group;
    const { id } = first.instance.machine;
    const count = new Set(group.map(({ createdUs }) => createdUs)).size;
    // One interval per connection may be a heartbeat, and one per key may be a refresh, so neither is a leak.
    if (count < PILE_MIN || count <= Math.max(keyCount, observer.connectionCounts.get(first.instance) ?? 0))
      continue;
    yield {
      summary: `${serviceOf(id)} leaks intervals of ${first.timer._repeat} ms`,
      details: `${group.length} with the same callback were running on ${id} when the run ended, the first since ${time(first.createdUs)}.`,
      advice: "Call clearInterval on every path.",
      operation: operationOf(first),
      stack: first.stack,
    };
  }
}
