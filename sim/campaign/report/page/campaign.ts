import { bindTheme } from "./theme.ts";

bindTheme();
