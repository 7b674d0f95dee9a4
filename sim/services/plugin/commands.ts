/** The commands of service testing. Every command loads this file, so it imports only help texts. */
import type { CommandPlugin } from "../../cli/plugin/interface.ts";
import { record, initService, initDevcontainer, doctor, runHelp, runFlags } from "./routes.ts";
import { command, takeFlag } from "../../cli/route.ts";

export const serviceCommands: CommandPlugin = {
  commands: {
    record: { after: "explore", value: command(record, () => import("./record/record-command.ts")) },
    doctor: { after: "list", value: command(doctor, () => import("./doctor-command.ts")) },
    service: { after: "system", value: command(initService, () => import("./init/init-service-command.ts")) },
    devcontainer: {
      after: "ci",
      value: command(initDevcontainer, () => import("./container/init-devcontainer-command.ts")),
    },
  },
  runFlags,
  runHelp,
  async start(given, context, run) {
    const [args, wantsContainer] = takeFlag(given, "--container");
    if (wantsContainer && args.length > 0 && !args.includes("--help"))
      return (await import("./container/run-in-container.ts")).default.call(context, args);
    // Treat a bare `init` as `init service`. The parser's own default command would mistake a mistyped
    // subcommand for a file name.
    const isBareInit = args[0] === "init" && /^(?:--(?!help).*)?$/s.test(args[1] ?? "");
    return run(isBareInit ? ["init", "service", ...args.slice(1)] : args);
  },
};
