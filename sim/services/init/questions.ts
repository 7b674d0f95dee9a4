/** What `init` asks when it is blocked, and what it can be given. A terminal and the flags give the same answers. */

export interface Account {
  /** An e-mail address or a name. */
  readonly user: string;
  readonly password: string;
}

export interface Answers {
  /** `--package`: the name or the folder of a package of the workspace. */
  readonly package?: string | undefined;
  /** `--build`: a shell command that builds the program or generates its code. */
  readonly build?: string | undefined;
  /** `--setup`: shell commands or SQL files that prepare the simulated stores, in order. */
  readonly setup?: readonly string[] | undefined;
  /** `--env`: variables of the program. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** `--account` */
  readonly account?: Account | undefined;
  /** `--header`: sent with each request. */
  readonly header?: Readonly<Record<string, string>> | undefined;
  /** `--curl`: a request that works. */
  readonly curl?: string | undefined;
  /** `--port`: that of the API, if the program has several. */
  readonly port?: number | undefined;
  /** `--from`: the path of a recording. */
  readonly from?: string | undefined;
}

export type Way = keyof Answers;

export interface Question {
  /** What blocks, as a sentence without its full stop. */
  readonly problem: string;
  /** Any one of these may answer it. The likeliest is first. */
  readonly ways: readonly [Way, ...Way[]];
  /** Likely values for the first way, such as the packages of a workspace. */
  readonly choices?: readonly string[];
}

/** For a block that leaves nothing to write. With a draft, add the question to `Draft.questions`. */
export class BlockedError extends Error {
  override readonly name = "BlockedError";
  readonly question: Question;
  constructor(question: Question) {
    super(question.problem);
    this.question = question;
  }
}
