/**
 * Inspects and resets a thread's cached project state. Only tests need this, since they run many commands in
 * one process.
 */
import { givenSecrets, knownSecrets } from "../engine/text/secrets.ts";
import { plugin } from "./plugin/registered.ts";

export const hasServices = (): boolean => knownSecrets.isUsed;
export const hasSecrets = (): boolean =>
  givenSecrets.values.size + knownSecrets.values.size + givenSecrets.pseudonymizers.size > 0;

/**
 * Forgets the loaded projects. Their modules stay cached, so this thread can then only be used for other
 * projects.
 */
export async function forgetProjects(): Promise<void> {
  await plugin.forgetProjects?.();
  givenSecrets.forgetAll();
  knownSecrets.forgetAll();
}
