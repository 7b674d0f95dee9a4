/**
 * The preload script: a standalone CommonJS bundle that runs first in each Node.js process and thread of a
 * recorded command.
 */
import cluster from "node:cluster";
import { syncBuiltinESMExports } from "node:module";
import type { SessionSettings } from "../events.ts";
import { watchCalls } from "../providers/watch-calls.ts";
import { isStore, type Peer } from "../../databases/live/peer.ts";
import { watchConnections } from "../stores/watch-connections.ts";
import { createEventLog } from "./event-log.ts";
import { createHooks } from "./hooks.ts";
import { watchAddons } from "./watch-addons.ts";
import { watchCommands } from "./watch-commands.ts";
import { watchFiles } from "./watch-files.ts";
import { watchRequests } from "./watch-requests.ts";
import { watchVariables } from "./watch-variables.ts";
import { whenTesting } from "./watch-runner.ts";
import { watchTests } from "./watch-tests.ts";
import { watchSockets } from "./watch-sockets.ts";

export function start(settings: SessionSettings): void {
  const log = createEventLog(settings);
  const hooks = createHooks(log);
  const noteTlsUrls = watchVariables(log, settings.shell);
  let tests: ReturnType<typeof watchTests> | undefined;
  const lookForTests = whenTesting(settings, () => void (tests = watchTests(log, hooks, settings)));

  function notePeer(peer: Peer): void {
    if (isStore(peer)) log.open();
    noteTlsUrls();
    log.note({ type: "peer", peer });
    // A client that connects lazily reveals its database only now, so wait for the recorder to copy it.
    if (isStore(peer) && tests === undefined && log.hasBegun()) log.waitForCopies();
  }

  watchConnections(notePeer, (...traffic) => tests?.states.seeTraffic(...traffic));
  watchCalls((call) => log.note({ type: "call", call }));
  watchRequests(log, hooks, () => (noteTlsUrls(), lookForTests(), tests?.begin));
  watchSockets(log, hooks, () => (lookForTests(), tests === undefined));
  watchCommands(log, hooks);
  watchAddons(
    log,
    hooks,
    watchFiles(log, hooks, settings.folder, {
      code: lookForTests,
      change: (path) => tests?.states.files.changes(path),
    }),
    {
      engine(peer) {
        notePeer(peer);
        tests?.states.use("engine", { peer });
      },
      sqlite: (connection) => void tests?.states.sqlite.push(new WeakRef(connection)),
    },
  );
  hooks.before(cluster, "fork", log.open);
  syncBuiltinESMExports();
}
