/**
 * Records script calls that fail even without faults. A fault test expects errors, so it might mistake such
 * an error for an outage.
 */
import { type Gap, untested } from "../../campaign/script/script-gaps.ts";
import { describeError } from "../../engine/text/describe-error.ts";
import type { DeadEnds } from "../../engine/world/sockets/dead-ends.ts";
import type { ServiceMachine } from "../machine-file/service-machines.ts";

export class CallMistakes {
  private firstError: string | undefined;
  private readonly targets = new Map<string, { readonly machine: string; readonly port: number }>();

  /** Runs a function that validates the arguments of a call. */
  validate<Result>(read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      throw this.note(error);
    }
  }

  note(error: unknown): unknown {
    this.firstError ??= describeError(error);
    return error;
  }

  addTarget(machine: string, url: URL): void {
    const port = Number(url.port || (url.protocol === "https:" ? 443 : 80));
    this.targets.set(`${machine}:${port}`, { machine, port });
  }

  gaps(deadEnds: DeadEnds, machines: readonly ServiceMachine[]): Gap[] {
    const reasons = this.firstError === undefined ? [] : [this.firstError];
    for (const { machine, port } of this.targets.values()) {
      // A standby may listen only after it takes over, so accept a listener on any machine of the service.
      const service = machines.find(({ name }) => name === machine)?.service;
      const peers = machines.filter((each) => each.service === service).map(({ name }) => name);
      if (![machine, ...peers].some((name) => deadEnds.listeningOn(name).some((at) => at.port === port)))
        reasons.push(`${machine} never listened on port ${port}`);
    }
    return reasons.map((reason) => ({
      unchecked: `a call that cannot work even without faults: ${reason}`,
      failure: untested(`one of its calls cannot work even without faults: ${reason}`),
    }));
  }
}
