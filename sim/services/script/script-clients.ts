/**
 * Sends a script's calls from the `clients` machine, so that they are recorded in the history like planned
 * operations.
 */
import type { TrackedCall } from "../../campaign/script/tracked-call.ts";
import type { Data } from "../../engine/contract/history.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { SILENT_NODE, type SystemNode } from "../../engine/contract/system-node.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import type { Clients } from "../../engine/run/clients.ts";
import type { ServiceHost } from "../machine-file/service-host.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";

export interface ClientCall extends Pick<PlanOperation, "f" | "key" | "deadlineMs"> {
  readonly machine: string;
  readonly tracked: TrackedCall;
  /** Returns the call's input. @param id the operation's id, such as `c1#7` */
  readonly input: (id: string) => Data;
  /** Performs the call, if it is not one of the machine file's operations. */
  readonly perform?: (client: StartedInstance) => Promise<OperationAnswer>;
  /** Whether the consistency model and the built-in checks include this call. */
  readonly isJudged: boolean;
}

/**
 * The delay before a script continues after a response. Without it, checkers would treat consecutive calls as
 * concurrent.
 */
export const RESPONSE_MS = 0.001;

export class ScriptClients {
  /** The ids of the calls that the consistency model and the built-in checks ignore. */
  readonly unjudgedIds = new Set<string>();
  /** The data keys used by the calls that the consistency model checks. */
  readonly keys = new Set<string>();
  /** All of the script's calls, keyed by operation id. */
  readonly trackedCalls = new Map<string, TrackedCall>();
  /** The simulated clients. Each has one open call at a time, so concurrent calls get different clients. */
  private readonly sessions: { readonly id: string; callCount: number; isBusy: boolean }[] = [];
  /** The `perform` function of each call that has one, keyed by operation id. */
  readonly performers = new Map<string, ClientCall["perform"]>();

  send(
    clients: Clients,
    { machine, tracked, perform, isJudged, ...call }: ClientCall,
    done: (answer: OperationAnswer) => void,
  ): void {
    let session = this.sessions.find(({ isBusy }) => !isBusy);
    if (session === undefined)
      this.sessions.push((session = { id: `c${this.sessions.length + 1}`, callCount: 0, isBusy: false }));
    const id = `${session.id}#${++session.callCount}`;
    this.trackedCalls.set(id, tracked);
    const input = call.input(id);
    if (isJudged) this.keys.add(call.key);
    else this.unjudgedIds.add(id);
    if (perform !== undefined) this.performers.set(id, perform);
    session.isBusy = true;
    clients.sendAdded({ ...call, id, client: session.id, input, atMs: 0 }, machine, (answer) => {
      session.isBusy = false;
      done(answer);
    });
  }

  /**
   * Returns the node that performs the operation `id`. Unlike `host.through`, it reaches any machine, even
   * one that is down.
   */
  through(host: ServiceHost, machine: string, id: string): SystemNode | null {
    const client = host.clientInstance();
    if (client === undefined) return null;
    const perform: SystemNode["perform"] = async (request) => {
      const own = this.performers.get(id);
      if (own === undefined)
        return host.through(machine)?.perform(request) ?? { result: "fail", error: `${machine} is down` };
      host.operationBegins();
      return own(client);
    };
    return { ...SILENT_NODE, perform };
  }
}
