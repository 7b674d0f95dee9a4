import { type FlagsOf, manyArguments, choice, repeatable, type Route, text, toggle } from "../route.ts";

export const record = {
  brief: "Record your service or its tests, to run it in the simulator",
  usage: ["[FLAGS] -- COMMAND", "[FLAGS]"],
  intro: `Starts your service with its usual COMMAND, and records the requests it gets.
Use each feature once, then press Ctrl-C. cache-sim writes NAME.sim.ts, the
machine file that describes how to simulate the service. It then replays the
requests in the simulator and reports which of them work.

Recording again adds to the existing recording. Without COMMAND, cache-sim
writes the files for the last recording again, and replays it.

If COMMAND runs integration tests, cache-sim saves each of their requests with
the stored data from just before it, and writes NAME-tests.sim.ts.

COMMAND is not simulated: it writes to its real database, and calls real
external services.

Before the first request, cache-sim asks for permission to copy the service's
databases and files, which it only reads. The copies, environment variables and
raw requests go into .cache-sim/, which git ignores.`,
  outro: `EXAMPLES
  cache-sim record -- npm run dev
  cache-sim record -- npm test
  cache-sim record --without audit_log -- npm run dev
  cache-sim record --yes --send -- npm start

EXIT CODES
  0    the machine file works
  1    the file was written, but no write request succeeds in the simulator
  2    bad usage, or nothing could be written
  If COMMAND itself fails, cache-sim exits with the same code.`,
  flags: {
    system: text("FILE", "The machine file (default: NAME.sim.ts)"),
    yes: toggle("Copy the service's data without asking"),
    without: repeatable(text("TABLE", "Leave out these rows or keys; repeatable")),
    entry: text("FILE", "For tests: the file that starts the service"),
    as: choice(["tests", "service"], "What COMMAND runs (default: detected)"),
    send: toggle("Send the saved requests, then exit"),
  },
  positional: manyArguments("COMMAND", "Command that starts your service or runs its tests"),
} satisfies Route;

export type RecordFlags = FlagsOf<typeof record>;
