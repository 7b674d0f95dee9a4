import {
  type Application,
  type ApplicationText,
  ArgumentScannerError,
  buildApplication,
  buildRouteMap,
  type Command,
  formatMessageForArgumentScannerError,
  help,
  type PartialApplicationConfiguration,
  type StricliIntegration,
  text_en,
  version,
} from "@stricli/core";
import { alternatives, didYouMean } from "../engine/text/suggest.ts";
import type { SkeletonKind } from "./commands/init/write-skeleton.ts";
import type { CliContext } from "./context.ts";
import { EXIT_CODES, outros, command } from "./route.ts";
import { bugs } from "./routes/bugs.ts";
import { calibrate } from "./routes/calibrate.ts";
import { check } from "./routes/check.ts";
import { clean } from "./routes/clean.ts";
import { compare } from "./routes/compare.ts";
import { explain } from "./routes/explain.ts";
import { explore } from "./routes/explore.ts";
import { hunt } from "./routes/hunt.ts";
import { init, initCi, initInvariant, initPolicy, initStudy, initSystem } from "./routes/init.ts";
import { list } from "./routes/list.ts";
import { merge } from "./routes/merge.ts";
import { orders } from "./routes/orders.ts";
import { plan } from "./routes/plan.ts";
import { replay } from "./routes/replay.ts";
import { shrink } from "./routes/shrink.ts";
import { validate } from "./routes/validate.ts";
import { verify } from "./routes/verify.ts";
import { packageVersion } from "../engine/files/package-files.ts";
import { commandPlugin, runRoute, withAdditions } from "./plugin/registered-commands.ts";

/**
 * Defines the commands and their help. Each command is imported only when it runs, so that help and errors
 * print quickly.
 */

const rootHelp = {
  summary: `Tests a distributed cache, or your Node.js services, in a deterministic
simulation. It injects network, machine and clock faults, and looks for races
between requests. Each failure comes with the command that replays it.`,
  terms: `A scenario is a YAML file that describes a workload and the faults that may
happen. A seed generates a plan from it: one test case, with exact operations
and faults. A campaign runs many seeds.

With the same code and Node.js version, a plan has the same outcome, so a bug
report needs only a scenario, a policy and a seed. Code under test can break
this determinism, so a campaign repeats some seeds and fails if a run differs.

A policy is a replication protocol of the cache. Each policy declares which
invariants it guarantees, and violating one of those fails the command. Other
violations are only counted, and shown as "expected".`,
  outro: `EXAMPLES
  cache-sim run --tag core --policy paxos --seeds 1..5
      Inject faults into the cache. Without --tag, this runs your scenarios/
      folder, or all built-in scenarios if you have none.
  cache-sim replay partition-heal --policy naive --seed 17
      Repeat one run and show what happened.
  cache-sim init study mine
  cache-sim explore mine.yaml
      Compare replication policies.
  cache-sim run --system ./orders.sim.ts
      Test your own system, in your scenarios or else in built-in ones.
  cache-sim run --system ./orders.sim.ts --container
      Do the same in a Linux container that has the database servers it needs.
      Every command accepts --container.
  cache-sim plan partition-heal --policy naive --seed 17 > my.plan.json
  cache-sim replay my.plan.json
      Save a plan, edit it if you like, and run it.

${EXIT_CODES}

ENVIRONMENT
  NO_COLOR, FORCE_COLOR   no colours, or colours even without a terminal
  COLUMNS                 width of the output without a terminal
  CACHE_SIM_CACHE         folder of the disk cache (default: ~/.cache), or off;
                          --no-cache switches it off for any one command
  CACHE_SIM_ENGINE        docker or podman, for --container`,
};

const skeleton = (kind: SkeletonKind) => async () => ({
  default: (await import("./commands/init/write-skeleton.ts")).initSkeleton(kind),
});

const initCommands = buildRouteMap({
  routes: withAdditions(
    {
      policy: command(initPolicy, skeleton("policy")),
      study: command(initStudy, skeleton("study")),
      invariant: command(initInvariant, skeleton("invariant")),
      system: command(initSystem, skeleton("system")),
      ci: command(initCi, () => import("./commands/init/init-ci-command.ts")),
    },
    commandPlugin.commands,
  ),
  docs: { brief: init.brief, fullDescription: init.intro },
});
outros.set(initCommands, init.outro);

const GROUPS = {
  "START HERE": {
    run: command(runRoute, () => import("./commands/run/run-command.ts")),
    replay: command(replay, () => import("./commands/replay/replay-command.ts")),
    explore: command(explore, () => import("./commands/explore/explore-command.ts")),
    init: initCommands,
  },
  "WORK ON A FAILURE": {
    explain: command(explain, () => import("./commands/explain/explain-command.ts")),
    shrink: command(shrink, () => import("./commands/shrink/shrink-command.ts")),
    verify: command(verify, () => import("./commands/verify/verify-command.ts")),
    plan: command(plan, () => import("./commands/plan-command.ts")),
  },
  "SEARCH FURTHER": {
    hunt: command(hunt, () => import("./commands/hunt/hunt-command.ts")),
    orders: command(orders, () => import("./commands/orders-command.ts")),
    check: command(check, () => import("./commands/check/check-command.ts")),
    compare: command(compare, () => import("./commands/compare-command.ts")),
    merge: command(merge, () => import("./commands/merge/merge-command.ts")),
  },
  "SET UP": {
    list: command(list, () => import("./commands/list/list-command.ts")),
    calibrate: command(calibrate, () => import("./commands/calibrate/calibrate-command.ts")),
    clean: command(clean, () => import("./commands/clean-command.ts")),
  },
  "CHECK THE SIMULATOR ITSELF": {
    bugs: command(bugs, () => import("./commands/bugs-command.ts")),
    validate: command(validate, () => import("./commands/validate-command.ts")),
  },
};

const groups = Object.entries(GROUPS).map(([title, group]) => ({
  title,
  commands: Object.entries(
    withAdditions<Command<CliContext> | typeof initCommands>(group, commandPlugin.commands),
  ),
}));

const root = buildRouteMap({
  routes: Object.fromEntries(groups.flatMap(({ commands }) => commands)),
  docs: { brief: "Deterministic fault simulation of a distributed cache", fullDescription: rootHelp.summary },
});

/** Builds the top-level help page by hand, because the argument parser cannot group commands. */
function rootPage(): string {
  const lists = groups.map(({ title, commands }) =>
    [title, ...commands.map(([name, { brief }]) => `  ${name.padEnd(11)}${brief}`)].join("\n"),
  );
  const usage = "USAGE\n  cache-sim COMMAND [FLAGS]\n  cache-sim COMMAND --help\n  cache-sim --version";
  return `${[rootHelp.summary, usage, ...lists, rootHelp.terms].join("\n\n")}\n`;
}

const configuration: PartialApplicationConfiguration = {
  name: "cache-sim",
  scanner: { caseStyle: "allow-kebab-for-camel", allowArgumentEscapeSequence: true },
  localization: { text: wording() },
};

export const app: Application<CliContext> = buildApplication(root, configuration, {
  help: helpWithOutro(),
  version: version({ brief: "Print the version", info: { getCurrentVersion: async () => packageVersion() } }),
});

function helpWithOutro(): StricliIntegration<CliContext> {
  const { flag } = help<CliContext>({
    brief: "Print this page",
    defaultForRouteMap: true,
    formatting: {
      caseStyle: "convert-camel-to-kebab",
      useAliasInUsageLine: false,
      onlyRequiredInUsageLine: true,
    },
  });
  if (flag === undefined) throw new Error("the argument parser has no help");
  return {
    flag: {
      ...flag,
      async run(application, args) {
        const { target } = args.result;
        if (target === root) this.process.stdout.write(rootPage());
        else await flag.run.call(this, application, args);
        const outro = outros.get(target) ?? rootHelp.outro;
        if (outro !== "") this.process.stdout.write(`\n${outro}\n`);
      },
    },
  };
}

/**
 * Overrides the argument parser's error messages, so that each is one line that ends with a suggested fix.
 */
function wording(): ApplicationText {
  return {
    ...text_en,
    briefs: { ...text_en.briefs, argumentEscapeSequence: "End of the flags" },
    noCommandRegisteredForInput({ input, corrections }) {
      const meant = didYouMean(
        input,
        corrections.map((name) => name.replaceAll("`", "")),
      );
      return `no command is called ${JSON.stringify(input)} (cache-sim --help shows them all)${meant}`;
    },
    exceptionWhileParsingArguments(error) {
      if (!(error instanceof ArgumentScannerError)) return String(error);
      return formatMessageForArgumentScannerError(error, {
        FlagNotFoundError: ({ input, corrections }) =>
          `no flag is called --${input}${didYouMean(input, corrections).replace('"', '"--')}`,
        EnumValidationError: ({ externalFlagName, input, values }) =>
          `--${externalFlagName}: expected ${alternatives(values)}, got ${JSON.stringify(input)}` +
          didYouMean(input, values),
        UnsatisfiedPositionalError: ({ placeholder }) =>
          `expected ${placeholder}, and nothing was given (--help has examples)`,
        UnsatisfiedFlagError: ({ externalFlagName, nextFlagName }) =>
          `--${externalFlagName}: expected a value, ` +
          (nextFlagName === undefined
            ? "and nothing was given (--help has examples)"
            : `got --${nextFlagName}`),
        ArgumentParseError: ({ externalFlagNameOrPlaceholder, input, exception }) =>
          `--${externalFlagNameOrPlaceholder} ${JSON.stringify(input)}: ${(exception as Error).message}`,
      });
    },
  };
}
