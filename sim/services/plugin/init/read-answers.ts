/**
 * Reads the user's answers to `init` from flags or the terminal. Messages never echo an answer, which may be
 * a password.
 */
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import type { Answers, Question, Way } from "../../init/questions.ts";
import type { CliProcess } from "../../../cli/context.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { ANSWER_FLAGS, type InitServiceFlags } from "../routes.ts";

const PORT_MAX = 65_535;

function pairOf(way: Way, input: string, pattern: RegExp): [string, string] {
  const [, name, value] = pattern.exec(input) ?? [];
  if (name === undefined || value === undefined)
    throw new UsageError(`--${way}: expected ${ANSWER_FLAGS[way].placeholder}`);
  return [name, value];
}

/** Parses the answers that were given as flags. @throws UsageError if one is malformed */
export function parseAnswers({
  account,
  header,
  env,
  curl,
  from,
  build,
  setup,
  port,
  package: chosen,
}: Partial<InitServiceFlags>): Answers {
  if (port !== undefined && !(/^[1-9]\d*$/.test(port) && Number(port) <= PORT_MAX))
    throw new UsageError(`--port: expected a number from 1 to ${PORT_MAX}`);
  const [user, password] = account === undefined ? [] : pairOf("account", account, /^([^:]+):(.+)$/);
  const headers = header?.map((each) =>
    pairOf("header", each, /^\s*([\w-]+):\s*([!-~](?:[ -~]*[!-~])?)\s*$/),
  );
  const all: Answers = {
    account: user === undefined || password === undefined ? undefined : { user, password },
    header: headers && Object.fromEntries(headers.map(([name, value]) => [name.toLowerCase(), value])),
    env: env && Object.fromEntries(env.map((each) => pairOf("env", each, /^([A-Za-z_]\w*)=(.*)$/s))),
    curl,
    from,
    build,
    setup,
    port: port === undefined ? undefined : Number(port),
    package: chosen,
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

export interface Terminal {
  confirm(text: string): Promise<boolean>;
  /** Asks the user a question. Resolves with the answers, or with undefined if the user cancels. */
  ask(question: Question): Promise<Answers | undefined>;
}

/** Returns a way to ask the user questions, or undefined unless the terminal is interactive. */
export function interactiveTerminal({ stdin, stdout, env }: CliProcess): Terminal | undefined {
  if (!stdout.isTTY || !stdin.isTTY || (env["CI"] ?? "") !== "") return undefined;

  /**
   * Reads a line, or returns undefined after Ctrl-C or Ctrl-D. A trailing backslash continues it, as in a
   * pasted curl command.
   */
  async function read(prompt: string, isHidden = false): Promise<string | undefined> {
    if (isHidden) stdout.write(prompt);
    const output = isHidden ? new Writable({ write: (_chunk, _encoding, done) => done() }) : stdout;
    const lines = createInterface({ input: stdin, output, prompt, terminal: true, historySize: 0 });
    lines.on("SIGINT", () => lines.close()).prompt();
    let text = "";
    try {
      for await (const line of lines) {
        text += line;
        if (isHidden || !line.endsWith("\\")) return isHidden ? text : text.trim();
        text += "\n";
      }
      return undefined;
    } finally {
      lines.close();
      if (isHidden) stdout.write("\n");
    }
  }

  async function answer(way: Way, choices: readonly string[]): Promise<Answers | undefined> {
    if (way === "account") {
      const user = await read("E-mail address or name: ");
      const password = user ? await read("Password: ", true) : undefined;
      return user && password ? { account: { user, password } } : undefined;
    }
    for (const [at, choice] of choices.entries()) stdout.write(`  ${at + 1}. ${choice}\n`);
    const given = await read(
      `${ANSWER_FLAGS[way].placeholder}${choices.length === 0 ? "" : ", or a number"}: `,
    );
    if (!given) return undefined;
    const value = choices[Number(given) - 1] ?? given;
    return parseAnswers({ [way]: ["env", "header", "setup"].includes(way) ? [value] : value });
  }

  return {
    confirm: async (text) => /^(?:y|yes|)$/i.test((await read(`${text} [Y/n] `)) ?? "no"),
    async ask({ ways, choices = [] }) {
      for (const [at, way] of ways.entries()) stdout.write(`  ${at + 1}. ${ANSWER_FLAGS[way].brief}\n`);
      for (;;) {
        const chosen = await read("Which can you give? (Enter stops) ");
        if (!chosen) return undefined;
        const way = ways[Number(chosen) - 1];
        try {
          const given = way && (await answer(way, way === ways[0] ? choices : []));
          if (given !== undefined) return given;
        } catch (error) {
          if (!(error instanceof UsageError)) throw error;
          stdout.write(`${error.lines.join("\n")}\n`);
        }
      }
    },
  };
}
