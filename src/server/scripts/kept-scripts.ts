/**
 * The script cache for EVALSHA. Unknown scripts are fetched from peers, because a client may have loaded them
 * on another node.
 */
import { sha1 } from "../digests.ts";
import { askOthers, decodeText, encodeText, type Nodes } from "../other-nodes.ts";
import { Failure } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import { compileScript, type Script } from "./interpreter.ts";
import { ScriptRandom } from "./random.ts";

export interface KeptScripts {
  /** Compiles and caches the script, unless it is cached already. @throws Failure if it does not compile */
  keep(source: Text): Script;
  /** Finds a script by its SHA-1 digest. @throws Failure (NOSCRIPT) if no node has it */
  called(name: string): Script | Promise<Script>;
  /** Whether the script is cached on this node, so that `called` returns synchronously. */
  isHere(name: string): boolean;
  has(name: string): Promise<boolean>;
  clear(): Promise<void>;
  size(): number;
  stop(): void;
}

/**
 * Beyond this many scripts, the least recently used one is evicted. Clients resend it after a NOSCRIPT error.
 */
const SCRIPTS_MAX = 500;
const TOPIC = "script";
const CLEAR = "clear-scripts";

export function createKeptScripts(nodes: Nodes, scriptsMax = SCRIPTS_MAX): KeptScripts {
  /** The scripts by SHA-1 digest, from least to most recently used. */
  const scripts = new Map<string, { readonly source: Text; readonly script: Script }>();
  const random = new ScriptRandom();

  function use(name: string, source: Text): Script {
    const script = scripts.get(name)?.script ?? compileScript(source, random);
    scripts.delete(name);
    if (scripts.size >= scriptsMax) scripts.delete(scripts.keys().next().value as string);
    scripts.set(name, { source, script });
    return script;
  }

  async function find(name: string): Promise<Script | null> {
    const answers = await askOthers(nodes, TOPIC, name);
    const found = answers.find((answer) => typeof answer === "string");
    return found === undefined ? null : use(name, decodeText(found));
  }

  const ends = [
    nodes.onAsk(TOPIC, (name) => {
      const known = scripts.get(name as string);
      return known === undefined ? null : encodeText(known.source);
    }),
    nodes.onAsk(CLEAR, () => {
      scripts.clear();
      return null;
    }),
  ];

  return {
    keep: (source) => use(sha1(source), source),
    called(name) {
      const known = scripts.get(name);
      if (known !== undefined) return use(name, known.source);
      return find(name).then((script) => {
        if (script === null) throw new Failure("NOSCRIPT No matching script. Please use EVAL.");
        return script;
      });
    },
    isHere: (name) => scripts.has(name),
    has: async (name) => scripts.has(name) || (await find(name)) !== null,
    async clear() {
      scripts.clear();
      await askOthers(nodes, CLEAR, null);
    },
    size: () => scripts.size,
    stop() {
      for (const end of ends) end();
    },
  };
}
