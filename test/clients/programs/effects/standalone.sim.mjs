import { mongodb, systemOf } from "../../../fixtures/effects/system.mjs";
import { openCommands } from "./commands.mjs";

export const system = systemOf(import.meta.url, mongodb(), openCommands);
