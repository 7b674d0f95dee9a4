/** The accounts of a recording, and its requests with their senders. */
import type { RecordedExchange } from "./select-requests.ts";

export interface RecordedAccount {
  readonly signsUp: boolean;
  /** Whether requests after the sign-in create the account. */
  readonly isLate?: boolean;
  /** Maps each recorded credential value to its field. */
  readonly fields: Map<string, "email" | "name" | "phone" | "password">;
}

export interface Attributed extends RecordedExchange {
  /** The sending account, or undefined if nobody signs in. */
  readonly account: RecordedAccount | undefined;
  /** `creation` means that another account, such as an administrator, signs up the `created` account. */
  readonly role: "sign-up" | "creation" | "join" | "login" | "logout" | undefined;
  readonly created?: RecordedAccount;
  /** Never true if cookies and tokens were stripped. */
  readonly hasSession?: boolean;
  /** The passwords that the service generated. */
  readonly issued: ReadonlySet<string>;
}
