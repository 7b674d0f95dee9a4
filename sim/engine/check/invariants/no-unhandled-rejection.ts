import type { Invariant, Rejection } from "../../contract/invariant.ts";
import { counted } from "../wording.ts";

/**
 * No promise was rejected without anybody handling it, and no callback threw: in production either may end the
 * process. An error that the system says it has survived is a mistake all the same. One violation for each machine and
 * message.
 */
export const noUnhandledRejection: Invariant = {
  name: "no-unhandled-rejection",
  isUnconditional: true,
  isPrefixClosed: true,
  summary: "There is no unhandled promise rejection and no uncaught exception.",
  check(run) {
    const groups = new Map<string, { rejection: Rejection; count: number }>();
    for (const rejection of run.rejections) {
      const name = `${rejection.machine ?? ""} ${rejection.message}`;
      const group = groups.get(name) ?? { rejection, count: 0 };
      group.count++;
      groups.set(name, group);
    }
    return [...groups.values()].map(({ rejection, count }) => ({
      invariant: "no-unhandled-rejection",
      key: null,
      summary: `${rejection.machine ?? "The system"} did not catch ${counted(count, "error")}: ${rejection.message}`,
      operations: [],
      notes: [],
    }));
  },
};
