/**
 * The questions that `init` asks when it is blocked, and the answers that it accepts, either interactively or
 * as flags.
 */

export interface LoginAccount {
  /** An email address or a user name. */
  readonly user: string;
  readonly password: string;
}

export interface Answers {
  /** `--package`: the name or folder of a workspace package. */
  readonly package?: string | undefined;
  /** `--build`: a shell command that builds the program or generates its code. */
  readonly build?: string | undefined;
  /** `--setup`: shell commands or SQL files that prepare the simulated databases, in order. */
  readonly setup?: readonly string[] | undefined;
  /** `--env`: environment variables for the program. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** `--account`: the account to sign in with. */
  readonly account?: LoginAccount | undefined;
  /** `--header`: headers to send with each request. */
  readonly header?: Readonly<Record<string, string>> | undefined;
  /** `--curl`: a curl command for a request that is known to work. */
  readonly curl?: string | undefined;
  /** `--port`: the API's port, if the program listens on several. */
  readonly port?: number | undefined;
  /** `--from`: the path of a recording. */
  readonly from?: string | undefined;
}

export type Way = keyof Answers;

export interface Question {
  /** The problem that blocks `init`, as a sentence without the final full stop. */
  readonly problem: string;
  /** The `init` flags that may solve the problem, likeliest first. Any one of them may be enough. */
  readonly ways: readonly [Way, ...Way[]];
  /** Suggested values for the first flag in `ways`, such as the packages of a workspace. */
  readonly choices?: readonly string[];
}

/**
 * Thrown if `init` is blocked before it has anything to write. Once there is a draft, add to
 * `Draft.questions` instead.
 */
export class BlockedError extends Error {
  override readonly name = "BlockedError";
  readonly question: Question;
  constructor(question: Question) {
    super(question.problem);
    this.question = question;
  }
}
