import {
  type Application,
  type ApplicationText,
  ArgumentScannerError,
  buildApplication,
  buildRouteMap,
  formatMessageForArgumentScannerError,
  help,
  type PartialApplicationConfiguration,
  type StricliIntegration,
  text_en,
  version,
} from "@stricli/core";
import { alternatives, didYouMean } from "../engine/text/suggest.ts";
import type { CliContext } from "./context.ts";
import { EXIT_CODES, type HelpText } from "./help-text.ts";
import { bugs, bugsHelp } from "./routes/bugs.ts";
import { calibrate, calibrateHelp } from "./routes/calibrate.ts";
import { check, checkHelp } from "./routes/check.ts";
import { compare, compareHelp } from "./routes/compare.ts";
import { explain, explainHelp } from "./routes/explain.ts";
import { explore, exploreHelp } from "./routes/explore.ts";
import { hunt, huntHelp } from "./routes/hunt.ts";
import { init, initHelps } from "./routes/init.ts";
import { list, listHelp } from "./routes/list.ts";
import { merge, mergeHelp } from "./routes/merge.ts";
import { orders, ordersHelp } from "./routes/orders.ts";
import { plan, planHelp } from "./routes/plan.ts";
import { replay, replayHelp } from "./routes/replay.ts";
import { run, runHelp } from "./routes/run.ts";
import { shrink, shrinkHelp } from "./routes/shrink.ts";
import { validate, validateHelp } from "./routes/validate.ts";
import { packageVersion } from "../engine/files/package-files.ts";

/**
 * The command line: what may be given, and nothing of what is done with it. Commands are loaded when they are
 * run, so that help and mistakes are answered at once.
 */

const rootHelp: HelpText = {
  intro: `Tests a distributed cache, or your own system, in a simulation. A seed decides
which faults hit the network, the machines and the clocks. Checks judge what the
clients saw. Every failure can be replayed exactly.

A scenario (YAML) says what may happen. A seed draws a plan from it, which says
what happens. A plan always has the same outcome, so a bug report needs only a
scenario, a policy and a seed.

A policy declares its promises. A broken promise is a failure. Any other
violation is a measurement, shown as "expected".`,
  outro: `EXAMPLES
  cache-sim run
      Your folder scenarios/, or if there is none all scenarios of cache-sim.
  cache-sim run --system ./orders.sim.ts
      Your own system: in your scenarios, or else in shipped ones.
  cache-sim run scenarios/partition-heal.yaml --policy abd --seeds 1..2000
      One scenario and policy, with many seeds.
  cache-sim replay scenarios/partition-heal.yaml --policy naive --seed 17
      One of those runs again, with all its events.
  cache-sim plan partition-heal --policy naive --seed 17 > my.plan.json
  cache-sim replay my.plan.json
      The same run from a plan, which you can edit first.

${EXIT_CODES}

ENVIRONMENT
  NO_COLOR, FORCE_COLOR   no colours, or colours even without a terminal
  COLUMNS                 width of the output without a terminal`,
};

/** The commands, in the groups of the first page of help. */
const GROUPS = {
  "START HERE": { init, run, replay, shrink, check, list },
  "SEARCH AND EXPLAIN": { hunt, orders, explain, plan, merge, compare },
  MEASURE: { explore, calibrate },
  "CHECK THE SIMULATOR ITSELF": { bugs, validate },
};

const root = buildRouteMap({
  routes: Object.fromEntries(Object.values(GROUPS).flatMap((group) => Object.entries(group))),
  docs: { brief: "Deterministic fault simulation of a distributed cache", fullDescription: rootHelp.intro },
});

/** The first page of help. The argument parser cannot group commands. */
function rootPage(): string {
  const groups = Object.entries(GROUPS).map(([title, group]) =>
    [title, ...Object.entries(group).map(([name, { brief }]) => `  ${name.padEnd(11)}${brief}`)].join("\n"),
  );
  const usage = "USAGE\n  cache-sim COMMAND [FLAGS]\n  cache-sim COMMAND --help\n  cache-sim --version";
  return `${[usage, rootHelp.intro, ...groups].join("\n\n")}\n`;
}

/** Every page of help ends with examples, and with the exit codes where there are several. */
const outros: Readonly<Record<string, HelpText>> = {
  run: runHelp,
  hunt: huntHelp,
  merge: mergeHelp,
  replay: replayHelp,
  shrink: shrinkHelp,
  explain: explainHelp,
  plan: planHelp,
  explore: exploreHelp,
  compare: compareHelp,
  orders: ordersHelp,
  check: checkHelp,
  validate: validateHelp,
  calibrate: calibrateHelp,
  list: listHelp,
  bugs: bugsHelp,
  ...initHelps,
};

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
        const [, ...command] = args.result.prefix;
        if (command.length === 0) this.process.stdout.write(rootPage());
        else await flag.run.call(this, application, args);
        const { outro } = outros[command.join(" ")] ?? rootHelp;
        if (outro !== "") this.process.stdout.write(`\n${outro}\n`);
      },
    },
  };
}

/** One line for each mistake, with the way out at its end. */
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
