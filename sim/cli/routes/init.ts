import { buildCommand, buildRouteMap } from "@stricli/core";
import { type CiServer, ciServers } from "../ci/servers.ts";
import type { InitCiFlags } from "../commands/init-ci-command.ts";
import type { SkeletonKind } from "../commands/write-skeleton.ts";
import type { CliContext } from "../context.ts";
import type { HelpText } from "../help-text.ts";
import { alternatives, didYouMean } from "../../engine/text/suggest.ts";
import { policy, systemFile, variant } from "./parameters.ts";

const initHelp: HelpText = {
  intro: `Writes files to start from, into the current folder.

Without a command, it is cache-sim init service: run it in the root of a Node.js
backend, and it writes a machine file and tries it.

cache-sim init COMMAND --help describes each.`,
  outro: `EXAMPLES
  cache-sim init
  cache-sim init policy my-policy
  cache-sim init study my-study
  cache-sim init invariant my-invariant
  cache-sim init system my-system
  cache-sim init service ./src/server.ts
  cache-sim init ci github`,
};

const policyHelp: HelpText = {
  intro: `Writes NAME.ts: a working replication policy for the cache, for you to edit.
--policy takes the path of the file.

If a policy loops without waiting, it blocks its worker thread: press Ctrl-C
twice to end the command. If it schedules work forever, its run ends with an
error.`,
  outro: `EXAMPLES
  cache-sim init policy my-policy
  cache-sim run calm --policy ./my-policy.ts
  cache-sim list --policy ./my-policy.ts`,
};

const studyHelp: HelpText = {
  intro: `Writes NAME.yaml: a study that compares policies under load, across regions and
after a crash, for you to edit.`,
  outro: `EXAMPLES
  cache-sim init study my-study
  cache-sim explore my-study.yaml --seeds 2 --out reports`,
};

const invariantHelp: HelpText = {
  intro: `Writes NAME.ts: a working invariant, for you to edit. It is checked on every
run. --invariant takes the path of the file.`,
  outro: `EXAMPLES
  cache-sim init invariant my-invariant
  cache-sim run partition-heal --invariant ./my-invariant.ts`,
};

const systemHelp: HelpText = {
  intro: `Writes NAME.ts: a small, working distributed system, for you to edit.
--system takes the path of the file. For a Node.js service as you deploy it, use
cache-sim init service.`,
  outro: `EXAMPLES
  cache-sim init system my-system
  cache-sim run calm --system ./my-system.ts`,
};

const serviceHelp: HelpText = {
  intro: `Writes NAME.sim.ts for the Node.js backend in this folder, and tries it in a run
without faults. --system takes the path of the written file.

It reads the Compose file, the Dockerfile, package.json and .env.example. Then
it boots the program in the simulator, to see its port, its routes and the hosts
that it calls. It replaces no file, reaches no real host, and copies no secret
from .env.

Without FILE, it exits with 1 if the written file does not work yet.`,
  outro: `EXAMPLES
  cache-sim init
  cache-sim init service ./src/orders.ts
  cache-sim run --system ./orders.sim.ts`,
};

const ciHelp: HelpText = {
  intro: `Finds the systems (such as *.sim.ts), policies and scenarios of this project,
and writes jobs that test them. A job replays the regressions, runs every
scenario, and then hunts for a fixed time.

On GitHub and GitLab, a pull request takes about five minutes and a night an
hour. In a Kubernetes cluster or on Slurm, a script starts four shards.`,
  outro: `EXAMPLES
  cache-sim init ci github
  cache-sim init ci slurm --system ./shop.sim.ts --variant careful
  cache-sim init ci gitlab --force`,
};

/** By the name of the command, such as "init policy". */
export const initHelps: Readonly<Record<string, HelpText>> = {
  init: initHelp,
  "init policy": policyHelp,
  "init study": studyHelp,
  "init invariant": invariantHelp,
  "init system": systemHelp,
  "init service": serviceHelp,
  "init ci": ciHelp,
};

function parseServer(input: string): CiServer {
  const server = ciServers.find((each) => each === input);
  if (server === undefined) {
    throw new Error(`expected ${alternatives(ciServers)}${didYouMean(input, ciServers)}`);
  }
  return server;
}

function skeletonCommand(kind: SkeletonKind, brief: string, { intro }: HelpText) {
  return buildCommand<object, [string], CliContext>({
    docs: { brief, fullDescription: intro, customUsage: ["NAME"] },
    parameters: {
      positional: {
        kind: "tuple",
        parameters: [{ parse: String, placeholder: "NAME", brief: "Lowercase letters, digits and '-'" }],
      },
    },
    loader: async () => (await import("../commands/write-skeleton.ts")).initSkeleton(kind),
  });
}

export const init = buildRouteMap({
  routes: {
    policy: skeletonCommand("policy", "Write a policy to start from", policyHelp),
    study: skeletonCommand("study", "Write a study to start from", studyHelp),
    invariant: skeletonCommand("invariant", "Write an invariant to start from", invariantHelp),
    system: skeletonCommand("system", "Write a system to start from", systemHelp),
    service: buildCommand<object, [string?], CliContext>({
      docs: {
        brief: "Write a system file for your Node.js service",
        fullDescription: serviceHelp.intro,
        customUsage: ["[FILE]"],
      },
      parameters: {
        positional: {
          kind: "tuple",
          parameters: [
            { parse: String, placeholder: "FILE", brief: "Entry point of the program", optional: true },
          ],
        },
      },
      loader: () => import("../commands/init-service-command.ts"),
    }),
    ci: buildCommand<InitCiFlags, [CiServer], CliContext>({
      docs: {
        brief: "Write CI jobs that test this project",
        fullDescription: ciHelp.intro,
        customUsage: ["github|gitlab|kubernetes|slurm [FLAGS]"],
      },
      parameters: {
        flags: {
          system: { ...systemFile, brief: "Test this system; repeatable", variadic: true },
          variant: { ...variant, brief: "Only this variant; repeatable", variadic: true },
          policy: { ...policy, brief: "Test this policy; repeatable", variadic: true, optional: true },
          force: {
            kind: "boolean",
            brief: "Replace existing files",
            default: false,
            withNegated: false,
          },
        },
        positional: {
          kind: "tuple",
          parameters: [{ parse: parseServer, placeholder: "SERVER", brief: alternatives(ciServers) }],
        },
      },
      loader: () => import("../commands/init-ci-command.ts"),
    }),
  },
  docs: { brief: "Write a file to start from", fullDescription: initHelp.intro },
});
