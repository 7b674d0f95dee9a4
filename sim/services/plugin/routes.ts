/** The flags and help of the commands of service testing, and what it adds to those of `run`. */
import {
  type FlagsOf,
  manyArguments,
  choice,
  repeatable,
  type Route,
  text,
  toggle,
  oneArgument,
  parsed,
} from "../../cli/route.ts";
import { parseTimeBudget } from "../../cli/parse/parse-budget.ts";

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

/** The flags with which a user supplies information that `init` is missing. */
export const ANSWER_FLAGS = {
  account: text("USER:PASSWORD", "An account to sign in with"),
  header: repeatable(text("NAME: VALUE", "A header that authorizes requests")),
  curl: text("CURL", "A curl command that works"),
  from: text("FILE", "A recording: HAR, curl or Postman"),
  env: repeatable(text("NAME=VALUE", "An environment variable, as NAME=VALUE")),
  build: text("COMMAND", "A build command, which init runs"),
  setup: repeatable(text("COMMAND", "A setup command or SQL file, simulated")),
  port: text("PORT", "The API's port, if there are several"),
  package: text("NAME", "The workspace package to test"),
};

export const initService = {
  brief: "Write a machine file for your Node.js service",
  usage: ["[FILE] [FLAGS]"],
  intro: `Writes NAME.sim.ts for the Node.js backend in this folder, and tries it in a run
without faults. --system takes the path of the written file.

It reads the Compose file, the Dockerfile, package.json and .env.example. Then
it boots the program in the simulator, to see its port, its routes and the hosts
that it calls. It reaches no real host, and copies no secret from .env.

If init lacks something, such as an account, it names the flags that supply it,
or prompts you on a terminal. Passwords and keys that you supply go into
.cache-sim/, which git ignores.

When you run init again, it keeps your edits to the file and shows what it would
add. It applies those changes if you pass --write or supply what was missing.

--setup takes your project's setup steps, such as migrations or a command that
creates the first account. They run once, in the simulator, with $CACHE_SIM_USER
and $CACHE_SIM_PASSWORD set to the account from --account or from the recording.

The exit code is 1 if the machine file does not work yet, unless you gave FILE
and the machine file is new.`,
  outro: `EXAMPLES
  cache-sim init
  cache-sim init service ./src/orders.ts
  cache-sim init --account ann@example.com:example
  cache-sim init --header "x-api-key: example" --env DB_CLIENT=pg
  cache-sim init --from ./session.har
  cache-sim init --setup "npm run migrate" --setup "node cli.js add-admin"
  cache-sim init --write --json
  cache-sim run --system ./orders.sim.ts`,
  flags: {
    ...ANSWER_FLAGS,
    system: text("FILE", "Machine file to write or update"),
    write: toggle("Write the changes to an existing file"),
    json: toggle("Print JSON, and never ask"),
  },
  positional: oneArgument("FILE", "Entry point of the program", { optional: true }),
} satisfies Route;

export const initDevcontainer = {
  brief: "Write a development container for editors",
  intro: `Writes .devcontainer/ in the root of the repository: the Linux container that
--container uses, with the servers that your machine files need. In it, commands
run without that flag.`,
  outro: `EXAMPLES
  cache-sim init devcontainer
  cache-sim init devcontainer --system ./shop.sim.ts --force`,
  flags: {
    system: repeatable(text("FILE", "Only this machine file; repeatable")),
    force: toggle("Replace existing files"),
  },
} satisfies Route;

export type InitDevcontainerFlags = FlagsOf<typeof initDevcontainer>;
export type InitServiceFlags = FlagsOf<typeof initService>;

export const doctor = {
  brief: "Show which backends can run on this computer",
  intro: `Lists what each backend (such as Postgres or Redis) needs, what is installed,
and how to install the rest. With --system, it lists only the backends of that
machine file, and exits with 1 if one cannot run. It starts no server, and does
not execute the file.`,
  outro: `EXAMPLES
  cache-sim doctor
  cache-sim doctor --system ./orders.sim.ts --json
  cache-sim doctor --system ./orders.sim.ts --container`,
  flags: {
    system: repeatable(text("FILE", "Only this machine file; repeatable")),
    json: toggle("Print JSON"),
  },
} satisfies Route;

export type DoctorFlags = FlagsOf<typeof doctor>;

export const runHelp = `NODE.JS SERVICES
  By default, a service first goes through searches that need no invariant:

  races             overlapping requests must be serializable: they must end as
                    if they had run one after the other, in some order
  partial-failures  a request that is hit by a fault must be atomic: it has all
                    of its effects or none
  scale-out         two instances must behave like one. This runs only if you
                    name it, or if a program has a count above 1

  In these searches, a seed is the index of a request pair or of a call.
  --changed skips cases that passed in an earlier run with --changed, unless
  the functions they ran, other code or files, or the databases have changed.

  Each finding comes with an explanation and a line of your source. Shrinking
  the findings takes up to a quarter of the search time, or --shrink-budget.

`;

export const runFlags = {
  changed: { after: "timeBudget", value: toggle("Skip pairs whose code is unchanged") },
  shrinkBudget: {
    after: "shrink",
    value: parsed(parseTimeBudget, "TIME", "Time to shrink findings of services"),
  },
};
