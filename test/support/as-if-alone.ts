/** Test files share a thread with earlier files, whose runs may have begun at another time, or have had secrets. */
import { givenSecrets, knownSecrets } from "../../sim/engine/text/secrets.ts";
import { WALL_START_MS } from "../../sim/engine/world/clocks/machine-clock.ts";
import { trialClock } from "../../sim/services/trials/trial-clock.ts";

trialClock.startMs = WALL_START_MS;
givenSecrets.forgetAll();
knownSecrets.forgetAll();
