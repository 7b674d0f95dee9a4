/** What a command with `--container` passes to the one that it starts in the container. */

/** Set in the container. */
export const CONTAINER_VARIABLE = "CACHE_SIM_CONTAINER";

/** The arguments as JSON. They may hold passwords, so they are not on the command line of Docker. */
export const ARGUMENTS_VARIABLE = "CACHE_SIM_ARGUMENTS";

/** What a printed command needs in order to work on the host. */
export const containerFlag = (): string[] => (CONTAINER_VARIABLE in process.env ? ["--container"] : []);
