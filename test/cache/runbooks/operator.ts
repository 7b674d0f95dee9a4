/** An operator who follows `docs/cache/runbooks.md`, and after an error does only what the message says. */
import { basename } from "node:path";
import { runRecover } from "../../../src/command/backup/recover-command.ts";
import { runBackup, runRestore } from "../../../src/command/backup/remote-commands.ts";
import type { ImportMode } from "../../../src/operations/backup/import-entry.ts";
import { ADDRESSES, FOLDER, type NodeName, NODES, type Site } from "./site.ts";

const BACKUP_FILE = `${FOLDER}/cache.snapshot`;
export const SURVIVOR = "n1";

const onEach = <Action extends string>(action: Action) => NODES.map((node) => `${action} ${node}` as const);

/** The manual steps of each runbook. */
export const RUNBOOKS = {
  backup: ["backup"],
  restore: [...onEach("stop"), ...onEach("empty"), ...onEach("start"), "wait", "restore"],
  recover: [...onEach("stop"), "recover n1", "empty n2", "empty n3", ...onEach("start"), "wait"],
} as const;

export type Runbook = keyof typeof RUNBOOKS;

/** How long the operator waits for `/readyz` before reading what it says. */
const PATIENCE_MS = 16_000;
const ADVICE_MAX = 8;

export class Operator {
  /** Everything that the operator has done and read. */
  readonly transcript: string[] = [];
  /** Whether the operator repeats a command that was killed, or goes on with the next step. */
  noticesKills = true;
  /** Makes the operator abandon the next wait, and follow the runbook from its beginning. */
  startsOver = false;
  private adviceCount = 0;
  private readonly site: Site;
  private readonly runbook: Runbook;

  constructor(site: Site, runbook: Runbook) {
    this.site = site;
    this.runbook = runbook;
  }

  async follow(steps: readonly string[]): Promise<void> {
    for (const step of steps) {
      this.transcript.push(step);
      await this.perform(step);
    }
  }

  private async perform(step: string): Promise<void> {
    const { site } = this;
    const [action, argument = ""] = step.split(" ");
    const node = argument as NodeName;
    if (action === "stop") await site.stop(node);
    else if (action === "start") site.start(node);
    else if (action === "empty") site.putFiles(node, new Map());
    else if (action === "delete") site.deleteFile(SURVIVOR, argument);
    else if (action === "pause") await site.sleep(6000);
    else if (action === "wait") await this.waitUntilReady();
    else await this.react(this.adviceOfCommand(step, await this.runCommand(action, argument)));
  }

  private async runCommand(action: string | undefined, argument: string): Promise<string> {
    const { site } = this;
    const connection = { host: ADDRESSES.n1 };
    const mode: ImportMode = argument === "--overwrite" ? "overwrite" : "keep-newer";
    const options = { isConfirmed: true, print() {} };
    const output = await (action === "recover"
      ? site.command(argument as NodeName, (platform) =>
          runRecover({ journal: FOLDER }, options, platform).then(() => "recovered"),
        )
      : site.command("admin", (platform) =>
          action === "backup"
            ? runBackup(connection, BACKUP_FILE, platform)
            : runRestore(connection, BACKUP_FILE, mode, platform),
        ));
    this.transcript.push(`> ${output}`);
    return output;
  }

  /** Null for an error without advice. */
  private adviceOfCommand(step: string, output: string): readonly string[] | null {
    const node = step.split(" ")[1];
    if (output === "killed") return this.noticesKills ? [step] : [];
    if (/pass --overwrite/i.test(output)) return ["restore --overwrite"];
    if (!output.startsWith("error")) return [];
    if (output.includes("Stop the node first")) return [`stop ${node}`, step];
    if (/repeat the (?:command|restore|backup)|Check that the node is ready/i.test(output))
      return ["wait", step];
    // The rest of the runbook does what this message says.
    if (output.includes("Start this node as before, and the other nodes with empty folders")) return [];
    // The runbook empties the other folders next, which is the condition of this advice.
    const [, log] = /emptied since it began, delete (\S+) first/.exec(output) ?? [];
    return log === undefined ? null : [`delete ${basename(log)}`];
  }

  private async waitUntilReady(): Promise<void> {
    const { site } = this;
    const unready = () => NODES.filter((node) => site.problemOf(node) !== null);
    for (let waitedMs = 0; waitedMs < PATIENCE_MS && unready().length > 0 && !this.startsOver; waitedMs += 50)
      await site.sleep(50);
    if (this.startsOver) {
      this.startsOver = false;
      return this.react(RUNBOOKS[this.runbook]);
    }
    if (unready().length === 0) return;
    // The survivor knows best what is wrong, so its message is read last.
    const advice = unready()
      .reverse()
      .map((node) => {
        const message = site.problemOf(node) ?? "";
        this.transcript.push(`> ${node}: ${message}`);
        return this.adviceOfNode(node, message);
      });
    const steps = advice.find((each) => each !== null);
    await this.react(steps === undefined ? null : [...steps, "wait"]);
  }

  private adviceOfNode(node: NodeName, message: string): readonly string[] | null {
    const renew = (nodes: readonly string[]) =>
      ["stop", "empty", "start"].flatMap((action) => nodes.map((name) => `${action} ${name}`));
    const allBut = (kept: string) => NODES.filter((name) => name !== kept);
    if (message === "the node is not running") return [`start ${node}`];
    if (message.includes("Choose the node that served clients last")) return renew(allBut(SURVIVOR));
    const [, survivor] = /Stop all nodes except "(\w+)", empty their folders/.exec(message) ?? [];
    if (survivor !== undefined) return renew(allBut(survivor));
    const [, latecomer] = /To join it, stop "(\w+)", empty its folder/.exec(message) ?? [];
    if (latecomer !== undefined) return renew([latecomer]);
    if (message.includes("empty this node's folder")) return renew([node]);
    if (message.includes("Repeat that command")) return [`stop ${node}`, `recover ${node}`, `start ${node}`];
    if (!message.includes('use "phyxius-cache recover"')) return null;
    // That runbook tells an operator who does not want the old data to empty all folders instead.
    return this.runbook === "recover" ? RUNBOOKS.recover : renew(NODES);
  }

  private async react(advice: readonly string[] | null): Promise<void> {
    if (advice === null) throw new Error("no message says what to do");
    if (advice.length > 0 && ++this.adviceCount > ADVICE_MAX) throw new Error("the advice leads in circles");
    await this.follow(advice);
  }
}
