/** MONITOR: streams every command that this node receives to the monitoring clients. */
import type { Clock } from "@phyxius/clock";
import { nameOfEndpoint } from "../cluster/endpoints.ts";
import type { Client } from "./client.ts";
import { bytesOf, optionOf, type Text } from "./text.ts";

export interface Monitors {
  add(client: Client): void;
  delete(client: Client): void;
  /** Reports a command that is being run or queued in a transaction. */
  note(client: Client, words: readonly Text[]): void;
}

const ESCAPES: Readonly<Record<string, string>> = {
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\u0007": "\\a",
  "\b": "\\b",
  '"': '\\"',
  "\\": "\\\\",
};

/** Quotes an argument on one line, escaping every byte that is not printable ASCII. */
function quote(word: Text): string {
  const escaped = bytesOf(word)
    .toString("latin1")
    .replaceAll(/[^ !#-[\]-~]/g, (character) => {
      const byte = character.charCodeAt(0).toString(16).padStart(2, "0");
      return ESCAPES[character] ?? `\\x${byte}`;
    });
  return `"${escaped}"`;
}

const HIDDEN = "(redacted)";

/** Returns the command's words with credentials redacted. */
function shown(words: readonly Text[]): readonly Text[] {
  const [name = ""] = words;
  if (optionOf(name) === "AUTH") return [name, ...words.slice(1).map(() => HIDDEN)];
  if (optionOf(name) !== "HELLO") return words;
  const reported = [...words];
  for (let at = 1; at < reported.length; at++) {
    const option = optionOf(reported[at] as Text);
    if (option === "AUTH") reported.fill(HIDDEN, at + 1, at + 3);
    // Skip the client name, which could itself be "auth".
    else if (option === "SETNAME") at++;
  }
  return reported;
}

export function createMonitors(clock: Clock): Monitors {
  const monitors = new Set<Client>();
  return {
    add: (client) => void monitors.add(client),
    delete: (client) => void monitors.delete(client),
    note(client, words) {
      if (monitors.size === 0) return;
      const seconds = (clock.now().wallMs / 1000).toFixed(6);
      const status = `${seconds} [${client.database} ${nameOfEndpoint(client.remote)}] ${shown(words).map(quote).join(" ")}`;
      for (const monitor of monitors) if (monitor !== client) monitor.push({ status });
    },
  };
}
