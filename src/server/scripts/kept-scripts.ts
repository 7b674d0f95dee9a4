/**
 * The scripts that clients have sent, which they then call by name. A client may load a script at one node and call it at another,
 * so a node asks the others for those that it does not know.
 */
import { sha1 } from "../digests.ts";
import { askOthers, decodeText, encodeText, type Nodes } from "../other-nodes.ts";
import { Failure } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import { compileScript, type Script } from "./interpreter.ts";
import { createScriptRandom } from "./random.ts";

export interface KeptScripts {
  /** The script of this text. @throws Failure */
  keep(source: Text): Script;
  /** The one of this name. @throws Failure if nobody knows it */
  called(name: string): Script | Promise<Script>;
  /** Whether `called` needs no other node. */
  isHere(name: string): boolean;
  has(name: string): Promise<boolean>;
  /** Forgets all of them, at all nodes. */
  clear(): Promise<void>;
  size(): number;
  stop(): void;
}

/** Those used longest ago are forgotten, and clients send them again. */
const SCRIPTS_MAX = 500;
const TOPIC = "script";
const CLEAR = "clear-scripts";

export function createKeptScripts(nodes: Nodes, scriptsMax = SCRIPTS_MAX): KeptScripts {
  /** By their names; the one used last comes last. */
  const scripts = new Map<string, { readonly source: Text; readonly script: Script }>();
  const random = createScriptRandom();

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
