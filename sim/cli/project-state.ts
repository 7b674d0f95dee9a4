/**
 * Inspects and resets a thread's cached project state. Only tests need this, since they run many commands in
 * one process.
 */
import { givenSecrets, knownSecrets } from "../engine/text/secrets.ts";
import { forgetFileSecrets } from "../services/machine-file/given-secrets.ts";
import { forgetInputs } from "../services/nodejs/files/inputs.ts";

export const hasServices = (): boolean => knownSecrets.isUsed;
export const hasSecrets = (): boolean =>
  givenSecrets.values.size + knownSecrets.values.size + givenSecrets.pseudonymizers.size > 0;

/**
 * Forgets the loaded projects. Their modules stay cached, so this thread can then only be used for other
 * projects.
 */
export async function forgetProjects(): Promise<void> {
  // Unload the systems too, because a system only registers its secrets when it is loaded.
  if (hasServices()) (await import("../services/machine-file/bind-services.ts")).forgetSystems();
  givenSecrets.forgetAll();
  knownSecrets.forgetAll();
  forgetFileSecrets();
  forgetInputs();
}
