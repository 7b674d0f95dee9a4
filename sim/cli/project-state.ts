/** What a thread remembers of the projects that it has loaded. Only tests need this: they run many commands in one process. */
import { givenSecrets, knownSecrets } from "../engine/text/secrets.ts";
import { forgetFileSecrets } from "../services/machine-file/given-secrets.ts";
import { forgetInputs } from "../services/nodejs/files/inputs.ts";

export const hasServices = (): boolean => knownSecrets.isUsed;
export const hasSecrets = (): boolean =>
  givenSecrets.values.size + knownSecrets.values.size + givenSecrets.pseudonymizers.size > 0;

/** Their modules stay loaded, and would not be read again. So the thread is then fit only for other projects. */
export async function forgetProjects(): Promise<void> {
  // A system notes its secrets when it is loaded.
  if (hasServices()) (await import("../services/machine-file/bind-services.ts")).forgetSystems();
  givenSecrets.forgetAll();
  knownSecrets.forgetAll();
  forgetFileSecrets();
  forgetInputs();
}
