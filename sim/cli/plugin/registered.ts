import { servicePlugin } from "../../services/plugin/plugin.ts";
import type { Plugin } from "./interface.ts";

export const plugin: Plugin = {
  ...servicePlugin,
};

/** Whether a file defines Node.js services, which the plug-in loads. */
export const isServiceFile = (file: string): boolean => plugin.loader?.accepts(file) === true;
