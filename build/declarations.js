// `npm run build:declarations`: only a packed copy and the API reference need declaration files.
import { writeDeclarations } from "./types.js";

writeDeclarations();
