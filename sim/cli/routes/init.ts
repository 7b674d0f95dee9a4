import { alternatives } from "../../engine/text/suggest.ts";
import { ciServers } from "../ci/servers.ts";
import { type FlagsOf, oneArgument, oneName, repeatable, type Route, text, toggle } from "../route.ts";
import { systemFile, variant } from "./parameters.ts";

export const init = {
  brief: "Generate a starter policy, study, system or CI job",
  intro: `Generates starter files in the current folder.

cache-sim init alone means cache-sim init service. Run it in the root of a
Node.js backend to write and try a machine file, which describes how to simulate
that backend.

cache-sim init COMMAND --help describes each command.`,
  outro: `EXAMPLES
  cache-sim init
  cache-sim init policy my-policy
  cache-sim init study my-study
  cache-sim init invariant my-invariant
  cache-sim init system my-system
  cache-sim init service ./src/server.ts
  cache-sim init ci github
  cache-sim init devcontainer`,
} satisfies Route;

const named = { usage: ["NAME"], positional: oneArgument("NAME", "Lowercase letters, digits and '-'") };

export const initPolicy = {
  ...named,
  brief: "Write a policy to start from",
  intro: `Writes NAME.ts: a working replication policy for the cache, for you to edit.
--policy takes the path of the file.

If a policy loops without waiting, it blocks its worker thread: press Ctrl-C
twice to end the command. If it schedules work forever, its run ends with an
error.`,
  outro: `EXAMPLES
  cache-sim init policy my-policy
  cache-sim run calm --policy ./my-policy.ts
  cache-sim list --policy ./my-policy.ts`,
} satisfies Route;

export const initStudy = {
  ...named,
  brief: "Write a study to start from",
  intro: `Writes NAME.yaml: a study that compares policies under load, across regions and
after a crash, for you to edit.`,
  outro: `EXAMPLES
  cache-sim init study my-study
  cache-sim explore my-study.yaml --seeds 2 --out reports`,
} satisfies Route;

export const initInvariant = {
  ...named,
  brief: "Write an invariant to start from",
  intro: `Writes NAME.ts: a working invariant, for you to edit. It is checked on every
run. --invariant takes the path of the file.`,
  outro: `EXAMPLES
  cache-sim init invariant my-invariant
  cache-sim run partition-heal --invariant ./my-invariant.ts`,
} satisfies Route;

export const initSystem = {
  ...named,
  brief: "Write a system to start from",
  intro: `Writes NAME.ts: a small, working distributed system, for you to edit.
--system takes the path of the file. For a Node.js service as you deploy it, use
cache-sim init service.`,
  outro: `EXAMPLES
  cache-sim init system my-system
  cache-sim run calm --system ./my-system.ts`,
} satisfies Route;

/** The flags with which a user supplies information that `init` is missing. */
export const INIT_WAYS = {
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
    ...INIT_WAYS,
    system: text("FILE", "Machine file to write or update"),
    write: toggle("Write the changes to an existing file"),
    json: toggle("Print JSON, and never ask"),
  },
  positional: oneArgument("FILE", "Entry point of the program", { optional: true }),
} satisfies Route;

export const initCi = {
  brief: "Write CI jobs that test this project",
  usage: ["github|gitlab|kubernetes|slurm [FLAGS]"],
  intro: `Finds the systems (such as *.sim.ts), policies and scenarios of this project,
and writes jobs that test them. A job replays the regressions, runs every
scenario, and then fuzzes with cache-sim hunt for a fixed time.

On GitHub and GitLab, the job takes about five minutes for a pull request, and
an hour for the nightly run. On Kubernetes or Slurm, a script runs four shards.

The data of a recorded service is not committed to git. On GitHub and GitLab,
the job recreates it: it runs the --prepare command, starts the service, and
sends it the committed requests.`,
  outro: `EXAMPLES
  cache-sim init ci github
  cache-sim init ci slurm --system ./shop.sim.ts --variant careful
  cache-sim init ci github --prepare "docker compose up --wait && npm run seed"
  cache-sim init ci gitlab --force`,
  flags: {
    system: repeatable(systemFile, "Test this system; repeatable"),
    variant: repeatable(variant, "Only this variant; repeatable"),
    policy: repeatable(text("NAME", "Test this policy; repeatable")),
    prepare: repeatable(text("COMMAND", "Command that starts and seeds the test databases")),
    start: text("COMMAND", "Command that starts the service (default: as recorded)"),
    force: toggle("Replace existing files"),
  },
  positional: oneArgument("SERVER", alternatives(ciServers), { parse: oneName(ciServers) }),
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
export type InitCiFlags = FlagsOf<typeof initCi>;
