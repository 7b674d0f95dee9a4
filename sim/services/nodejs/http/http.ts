/**
 * `node:http` and `node:https` for a simulated program. They are Node's real modules, with a separate global
 * agent per program.
 */
import http from "node:http";
import https from "node:https";
import { createRequire } from "node:module";
import { memoized } from "../../../engine/kernel/collections.ts";
import { changedModule } from "../changed-module.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { type Replacement, replaceProperty } from "../replacement.ts";

interface WithAgent {
  globalAgent: http.Agent;
}

/** @param holder the object from which Node reads the default agent */
function withOwnAgents<T extends typeof http | typeof https>(real: T, holder: WithAgent) {
  const modules = new WeakMap<ProgramInstance, T>();
  const outside: WithAgent = { globalAgent: holder.globalAgent };
  const { options } = outside.globalAgent as unknown as { readonly options: http.AgentOptions };

  function moduleOf(instance: ProgramInstance): T {
    return memoized(modules, instance, () =>
      changedModule(real, { globalAgent: new real.Agent({ ...options }) }),
    );
  }

  function running(): WithAgent {
    const instance = runningInstance();
    return instance === null ? outside : moduleOf(instance);
  }

  const accessor = replaceProperty(holder, "globalAgent", {
    get: () => running().globalAgent,
    set: (agent: http.Agent) => void (running().globalAgent = agent),
  });
  // Save and restore the real global agent each time, because a test may have replaced it.
  const replacement: Replacement = {
    install() {
      outside.globalAgent = holder.globalAgent;
      accessor.install();
    },
    remove() {
      accessor.remove();
      holder.globalAgent = outside.globalAgent;
    },
  };
  return { moduleOf, replacement };
}

const plain = withOwnAgents(http, createRequire(import.meta.url)("_http_agent") as WithAgent);
const secure = withOwnAgents(https, https);

export const httpOf = plain.moduleOf;
export const httpsOf = secure.moduleOf;
export const agentReplacements: readonly Replacement[] = [plain.replacement, secure.replacement];
