/** Whether a script's command is a plain read, write or delete, which needs no special formatting. */
import type { KeyCommand, Ttl } from "../../../engine/contract/key-command.ts";
import { exactSpan } from "../text/units.ts";

export function isPlainCommand(command: KeyCommand): boolean {
  if (command.type === "read") return command.remainingMs === undefined && command.isStale !== true;
  return command.type === "set" ? tagsText(command) === "" : command.type === "delete";
}

/** Formats a command's arguments, which follow the method name and the key. */
export function argumentsText(command: KeyCommand): string {
  const { type } = command;
  if (type === "set") return ` = ${valueText(command.value)}${ttlText(command.ttl)}${tagsText(command)}`;
  if (type === "load") return ttlText(command.ttl) + tagsText(command);
  if (type === "increment") return ` by ${command.by}${ttlText(command.ttl)}`;
  if (type === "deleteTag") return `, tag ${command.tag}`;
  if (type === "touch" || type === "lock") return spanText("ttl", command.ttlMs);
  if (type !== "compareAndSet") return "";
  const condition = command.expected === null ? "absent" : `version ${command.expected}`;
  return ` = ${valueText(command.value)} if ${condition}${ttlText(command.ttl)}`;
}

/** The phrases that describe a command's successful result. */
export function outcomeTexts(command: KeyCommand): string[] {
  switch (command.type) {
    case "read":
      return [
        foundText(command.found) +
          (command.isStale === true ? " (stale)" : spanText("ttl", command.remainingMs)),
      ];
    case "exists":
      return [`a hit${spanText("ttl", command.remainingMs)}`];
    case "list":
      return [command.isListed ? "listed" : "not listed"];
    case "touch":
      return [command.isTouched === true ? "touched" : "a miss"];
    case "compareAndSet":
      return command.isSet === true ? ["wrote"] : ["rejected", foundText(command.found ?? null)];
    case "update":
      return command.attempts
        .filter(({ isDiscarded }) => isDiscarded !== true)
        .slice(-1)
        .map(
          ({ found, next }) =>
            foundText(found) + (next ? `, wrote ${valueText(next.value)}${ttlText(next.ttl)}` : ""),
        );
    case "increment":
      return [`counted to ${command.sum}`];
    case "load":
      return [`${command.isStored === true ? "loaded and stored" : "loaded"} ${valueText(command.value)}`];
    case "lock":
      return [command.token === undefined ? "denied" : `token ${command.token}`];
    case "set":
    case "delete":
    case "deleteTag":
      return [];
  }
}

const valueText = (json: string | null): string => json?.replace(/^"(.+)"$/, "$1") ?? "no value";

const foundText = (json: string | null): string => (json === null ? "a miss" : `read ${valueText(json)}`);

const spanText = (name: string, ms = 0): string =>
  Number.isFinite(ms) && ms > 0 ? `, ${name} ${exactSpan(Math.round(ms * 1000) / 1000)}` : "";

function ttlText({ maxMs, staleMs, isKept }: Ttl): string {
  return isKept === true ? "" : spanText("ttl", maxMs) + spanText("stale", staleMs);
}

function tagsText({ tags = [] }: { readonly tags?: readonly string[] }): string {
  return tags.length === 0 ? "" : `, tags ${tags.join(" ")}`;
}
