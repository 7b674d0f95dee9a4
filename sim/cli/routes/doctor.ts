import { type FlagsOf, repeatable, type Route, text, toggle } from "../route.ts";

export const doctor = {
  brief: "Show which backends can run on this computer",
  intro: `Lists what each backend (such as Postgres or Redis) needs, what is installed,
and how to install the rest. With --system, it lists only the backends of that
machine file, and exits with 1 if one cannot run. It starts no server, and does
not execute the file.`,
  outro: `EXAMPLES
  cache-sim doctor
  cache-sim doctor --system ./orders.sim.ts --json
  cache-sim doctor --system ./orders.sim.ts --container`,
  flags: {
    system: repeatable(text("FILE", "Only this machine file; repeatable")),
    json: toggle("Print JSON"),
  },
} satisfies Route;

export type DoctorFlags = FlagsOf<typeof doctor>;
