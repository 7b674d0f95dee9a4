// Viewstamped Replication (Liskov and Cowling, "Viewstamped Replication Revisited", 2012), with view changes,
// state transfer and recovery without a disk. Reads go through the log like writes.
//
// Every message also carries the newest known incarnation of each node, and votes of older incarnations do
// not count. Otherwise a node could vote for a view, crash, and recover into the view before it (Michael,
// Ports, Sharma and Szekeres, DISC 2017).
//
// A node cannot tell its first start from a restart, so it always begins by recovering. The first node founds
// the group when it finds that all nodes are recovering.
//
// Limits: members are fixed. There are no checkpoints, so the log must fit into one message. If a majority is
// recovering at once, the group stops; if all are, it starts empty. Incarnation numbers come from the wall
// clock, which must not go back.
import { checkBugName, createClient, createFailureDetector, createGroup, idOf, recordOf } from "./group.mjs";

/** Each bug breaks `linearizable`. `message` is the kind of message that its faulty step sends or handles. */
export const bugs = {
  "longest-log-wins": {
    message: "do-view-change",
    step: "The new primary takes the longest log, even if a shorter one is from a later view.",
  },
  "truncates-before-transfer": {
    message: "get-state",
    step: "A backup that missed a view change cuts its log to the commit number and joins the view before it has the new state.",
  },
  "client-table-omits-uncommitted": {
    message: "start-view",
    step: "The new primary rebuilds the client table from committed entries only, so it appends a retried request again.",
  },
  "recovers-from-backup": {
    message: "recovery-response",
    step: "A recovering node takes the log of any replica in the latest view, which may lack entries that the node acknowledged.",
  },
  "acknowledges-gap": {
    message: "prepare-ok",
    step: "A backup acknowledges an entry that it could not append because earlier entries are missing.",
  },
};

export function createPolicy(bug) {
  checkBugName(bugs, bug);
  return {
    name: "vr",
    summary: "Viewstamped Replication, with view changes and recovery from peers",
    promises: ["linearizable", "no-thin-air"],
    faultBudget: { summary: "a minority down or recovering", ownersLost: (n) => Math.floor((n - 1) / 2) },
    background: [],
    durability: ["memory"],
    honoursDeadlines: true,
    hasFixedOwners: false,
    supports: { membershipChanges: false, clockFaults: false },
    messageKinds: [
      "request",
      "response",
      "prepare",
      "prepare-ok",
      "get-state",
      "new-state",
      "start-view-change",
      "do-view-change",
      "start-view",
      "recovery",
      "recovery-response",
      "empty",
      "founded",
    ],
    create: (kit) => createNode(kit, bug),
  };
}

export const policy = createPolicy();

const HANDLED_IN_RECOVERY = new Set(["response", "recovery", "recovery-response", "empty", "founded"]);

function createNode(kit, bug) {
  const { self, incarnation } = kit;
  const { everyone, others, majority, leaderOf: primaryOf } = createGroup(kit);

  let status = "recovering"; // or "normal" or "view-change"
  let founders = {}; // the incarnations that began view 0
  let view = 0;
  let lastNormalView = 0;
  let log = []; // operation number n is log[n - 1]
  let commitNumber = 0;
  let clientTable = new Map(); // operation numbers by request id, on the primary
  const incarnations = { [self]: incarnation };

  // Votes, by sender.
  const prepared = new Map();
  const startViewChanges = new Set();
  const doViewChanges = new Map();
  const recoveryResponses = new Map();
  const emptyNodes = new Map();
  const tallies = [emptyNodes, prepared, startViewChanges, doViewChanges, recoveryResponses];

  const send = (to, kind, body, key) =>
    kit.messages.send(to, { kind, key, body: { view, incarnations, ...body } });
  const multicast = (targets, kind, body, key) => targets.forEach((to) => send(to, kind, body, key));
  const isPrimary = () => status === "normal" && primaryOf(view) === self;
  const client = createClient(kit, (command) => multicast(everyone, "request", { command }, command.key));
  const detector = createFailureDetector(kit, () => {
    // A node that is cut off repeats its proposal, so that its view does not run ahead.
    const lacksSupport = status === "view-change" && startViewChanges.size < majority;
    if (!lacksSupport) enter(view + 1, "view-change");
    multicast(everyone, "start-view-change", {});
  });

  function enter(nextView, nextStatus) {
    view = nextView;
    status = nextStatus;
    if (status === "normal") lastNormalView = view;
    if (isPrimary()) kit.hooks.elected?.({ term: view });
    for (const tally of tallies) tally.clear();
    detector.reset();
  }

  /** Joins a view change that another node began. Returns whether the change to that view is under way. */
  function joinViewChange(nextView) {
    if (nextView > view) {
      enter(nextView, "view-change");
      multicast(everyone, "start-view-change", {});
    }
    return nextView === view && status === "view-change";
  }

  function startView(votes) {
    const byLength = (a, b) => a.log.length - b.log.length;
    const byRecency = (a, b) => a.lastNormalView - b.lastNormalView || byLength(a, b);
    log = [...votes.toSorted(bug === "longest-log-wins" ? byLength : byRecency).at(-1).log];
    enter(view, "normal");
    learnCommit(Math.max(...votes.map((vote) => vote.commitNumber)));
    const known = bug === "client-table-omits-uncommitted" ? log.slice(0, commitNumber) : log;
    clientTable = new Map(known.map((command, index) => [idOf(command), index + 1]));
    multicast(others, "start-view", { log, commitNumber });
  }

  function learnCommit(number) {
    commitNumber = Math.min(commitNumber, log.length);
    while (commitNumber < Math.min(number, log.length)) commitNext();
  }

  function commitNext() {
    kit.hooks.committed?.({ index: commitNumber + 1, entry: idOf(log[commitNumber]) });
    return ++commitNumber;
  }

  /** Takes over the log of a view. Within one view, logs only grow. */
  function install(message) {
    if (message.view < view) return;
    const isNewView = message.view > view || status !== "normal";
    if (isNewView || message.log.length > log.length) log = [...message.log];
    if (isNewView) enter(message.view, "normal");
    learnCommit(message.commitNumber);
    send(primaryOf(view), "prepare-ok", { number: log.length });
  }

  function lastWrite(key, before) {
    const index = log.findLastIndex((entry, at) => at < before && entry.isWrite && entry.key === key);
    return index < 0 ? null : recordOf(log[index], index + 1);
  }

  function respond(number) {
    const command = log[number - 1];
    const record = command.isWrite ? null : lastWrite(command.key, number);
    send(command.node, "response", { id: idOf(command), record }, command.key);
  }

  function commitPrepared() {
    const number = [log.length, ...prepared.values()].sort((a, b) => b - a)[majority - 1] ?? 0;
    while (commitNumber < Math.min(number, log.length)) respond(commitNext());
  }

  function recover(waitMs) {
    if (status !== "recovering") return;
    multicast(everyone, "recovery", { nonce: incarnation });
    kit.timers.after(waitMs, () => recover(Math.min(waitMs * 1.5, kit.timing.retryMsMax)));
  }

  const handlers = {
    request(_from, { command }) {
      if (!isPrimary()) return detector.expectLeader();
      if (!clientTable.has(idOf(command))) clientTable.set(idOf(command), log.push(command));
      const number = clientTable.get(idOf(command));
      // A repeated prepare is both the retransmission and the heartbeat.
      multicast(others, "prepare", { number, command, commitNumber }, command.key);
      if (number <= commitNumber) respond(number);
      else commitPrepared();
    },
    response: (_from, { id, record }) => client.calls.get(id)?.finish(record),
    prepare(from, message) {
      if (message.view < view) return;
      detector.reset();
      if (message.view > view || status !== "normal") {
        if (bug === "truncates-before-transfer") {
          log = log.slice(0, commitNumber);
          enter(message.view, "normal");
        }
        return send(from, "get-state", {});
      }
      if (message.number === log.length + 1) log.push(message.command);
      if (message.number > log.length) send(from, "get-state", {});
      learnCommit(message.commitNumber);
      const number = bug === "acknowledges-gap" ? message.number : log.length;
      send(from, "prepare-ok", { number }, message.command.key);
    },
    "prepare-ok"(from, message) {
      if (message.view !== view || !isPrimary()) return;
      prepared.set(from, Math.max(message.number, prepared.get(from) ?? 0));
      commitPrepared();
    },
    "get-state"(from) {
      if (isPrimary()) send(from, "new-state", { log, commitNumber });
    },
    "new-state": (_from, message) => install(message),
    "start-view-change"(from, message) {
      if (message.view === view && isPrimary()) return send(from, "start-view", { log, commitNumber });
      if (!joinViewChange(message.view) || startViewChanges.add(from).size !== majority) return;
      send(primaryOf(view), "do-view-change", { log, lastNormalView, commitNumber });
    },
    "do-view-change"(from, message) {
      if (!joinViewChange(message.view)) return;
      doViewChanges.set(from, message).set(self, { log, lastNormalView, commitNumber });
      if (doViewChanges.size >= majority) startView([...doViewChanges.values()]);
    },
    "start-view": (_from, message) => install(message),
    empty(from, { asked }) {
      if (status !== "recovering" || primaryOf(0) !== self) return;
      emptyNodes.set(from, asked);
      // Each node must have been asked after all had started. Then there was a moment at which all were
      // empty.
      const isEmpty = (node) =>
        everyone.every(
          (other) => other in incarnations && emptyNodes.get(node)?.[other] === incarnations[other],
        );
      if (everyone.every(isEmpty)) multicast(everyone, "founded", { founders: { ...incarnations } });
    },
    founded(_from, message) {
      if (status !== "recovering" || message.founders[self] !== incarnation) return;
      founders = message.founders;
      enter(0, "normal");
    },
    recovery(from, { nonce, incarnations: asked }) {
      if (status === "recovering") return send(from, "empty", { asked: { ...asked } });
      if (founders[from] === nonce) return send(from, "founded", { founders });
      if (status !== "normal" || from === primaryOf(view)) return detector.expectLeader();
      const sendsLog = isPrimary() || bug === "recovers-from-backup";
      send(from, "recovery-response", { nonce, log: sendsLog ? log : null, commitNumber });
    },
    "recovery-response"(from, message) {
      if (status !== "recovering" || message.nonce !== incarnation) return;
      if (recoveryResponses.set(from, message).size < majority) return;
      const responses = [...recoveryResponses.values()];
      const latestView = Math.max(...responses.map((response) => response.view));
      const source = responses.find((response) => response.view === latestView && response.log !== null);
      if (source) install(source);
    },
  };

  function learnIncarnations(known) {
    for (const [node, latest] of Object.entries(known)) {
      if (node === self || latest <= (incarnations[node] ?? 0)) continue;
      incarnations[node] = latest;
      for (const tally of tallies) tally.delete(node);
    }
  }

  kit.timers.soon(() => recover(kit.timing.retryMs));

  return {
    ...client.operations,
    variables: () => ({ status, view, lastNormalView, opNumber: log.length, commitNumber }),
    copyOf: (key) => lastWrite(key, log.length)?.value ?? null,
    termLed: () => (isPrimary() ? view + 1 : null),
    answer(from, request) {
      if (request.type !== "policy" || !(request.kind in handlers)) return null;
      const { kind, body } = request;
      learnIncarnations(body.incarnations);
      if (body.incarnations[from] < incarnations[from]) return null;
      if (status !== "recovering" || HANDLED_IN_RECOVERY.has(kind)) handlers[kind](from, body);
      return null;
    },
  };
}
