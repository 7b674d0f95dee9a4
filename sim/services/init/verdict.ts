/** Whether a machine file is good enough to search with, and else the one thing to ask for. */
import { basename, dirname, relative } from "node:path";
import { ignoredAmong } from "../../engine/files/git-ignore.ts";
import { shortened } from "../../engine/text/shortened.ts";
import type { Discovery } from "./discover.ts";
import { type Draft, isFile } from "./draft.ts";
import { findNamed } from "./project/own-files.ts";
import type { Proof } from "./prove.ts";
import type { Question } from "./questions.ts";
import type { Cause, Writes } from "./writes.ts";

export const STATUSES = ["works", "works-in-part", "blocked"] as const;

export interface Verdict {
  readonly status: (typeof STATUSES)[number];
  readonly question: Question | undefined;
}

const FOR_LOGIN = ["account", "header", "curl", "from"] as const;
const WAYS: Readonly<Partial<Record<Cause, Question["ways"]>>> = {
  login: FOR_LOGIN,
  rights: FOR_LOGIN,
  redirect: ["from", "account", "curl"],
  "server-error": ["env", "curl", "from"],
  "no-answer": ["env", "from"],
  "rate-limit": ["env"],
};
const ANSWER_LENGTH_MAX = 200;

export function verdictOf(
  { draft, api, problem, unset = [] }: Discovery,
  proof: Proof,
  writes: Writes,
): Verdict {
  const blocked = (question: Question): Verdict => ({ status: "blocked", question });
  if (problem !== undefined) return blocked(whyNotStarted(draft, problem, unset));
  if (proof.problem !== undefined)
    return blocked({
      problem: proof.problem,
      ways: /\blogin failed/.test(proof.problem) ? FOR_LOGIN : ["env", "from"],
    });
  const { login } = api ?? {};
  const isRefused = proof.outcomes.some(
    ({ refusal }) => refusal !== undefined && [302, 303, 401, 403, 419].includes(refusal.status),
  );
  // What is open to everybody may work, but it is not what the user has come for.
  if (isRefused && (login?.isRefused === true || (login?.problem !== undefined && proof.share === 0)))
    return blocked({
      problem: `No login works: ${login.problem ?? "the guarded routes refuse what it returns"}`,
      ways: FOR_LOGIN,
    });
  const isEnough = 2 * writes.workedCount >= writes.count;
  const status = proof.share === 0 ? "blocked" : proof.share >= 0.5 && isEnough ? "works" : "works-in-part";
  if (status !== "blocked" && isEnough) return { status, question: undefined };
  const { cause, summary, operations: [first, ...others] = [] } = rootCause(writes) ?? {};
  if (cause === undefined || first === undefined)
    return {
      status,
      question: { problem: "No request that writes is known to work", ways: ["from", "curl"] },
    };
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  const answer = shortened(first.answer ?? "", ANSWER_LENGTH_MAX);
  return {
    status,
    question: {
      problem: `${first.label}${more}: ${summary} (${answer})`,
      ways: WAYS[cause] ?? ["from", "curl"],
    },
  };
}

/** The most frequent. Ids are usually missing because a creation fails, so that comes last. */
const rootCause = ({ causes }: Writes): Writes["causes"][number] | undefined =>
  causes.find(({ cause }) => cause !== "excluded" && cause !== "not-found") ??
  causes.find(({ cause }) => cause === "not-found");

const EXAMPLE =
  /(?:\.(?:example|sample|template|dist)|(?<=config|settings)[_-](?:example|sample|template))(?=\.\w+$|$)/;

function whyNotStarted(
  { root, apps: [app], questions = [] }: Draft,
  problem: string,
  unset: readonly string[],
): Question {
  if (questions[0] !== undefined) return questions[0];
  const copies = findNamed(app.folder, EXAMPLE)
    .map((example) => [example, `${dirname(example)}/${basename(example).replace(EXAMPLE, "")}`] as const)
    .filter(
      ([example, own]) =>
        isFile(example) &&
        !isFile(own) &&
        /\.(?:[cm]?[jt]s|json5?|ya?ml|toml|ini)$/.test(own) &&
        !/compose/.test(own),
    );
  const ignored = ignoredAmong(copies.map(([example]) => example));
  const missing = copies
    .filter(([example]) => !ignored.has(example))
    .map((pair) => pair.map((path) => relative(root, path)));
  if (missing.length > 0 && missing.flat().every((path) => /^[\w./@-]+$/.test(path)))
    return {
      problem: `The program does not start, and lacks ${missing.map(([, own]) => own).join(" and ")}, for which the project has examples`,
      ways: ["build", "env"],
      choices: [missing.map((pair) => `cp ${pair.join(" ")}`).join(" && ")],
    };
  const isUnbuilt =
    /Cannot find (?:module|package)|Could not resolve|there is no (?:module|file)|generate|bindings/.test(
      problem,
    );
  return {
    problem: `The program does not start${isUnbuilt || unset.length === 0 || problem.includes("cannot be simulated") ? "" : `. It has found these variables unset: ${unset.join(", ")}`}`,
    ways: isUnbuilt ? ["build", "env"] : ["env", "build"],
  };
}
