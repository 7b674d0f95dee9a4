import { WALL_START_MS } from "../../../sim/engine/world/clocks/machine-clock.ts";
import { trialClock } from "../../../sim/services/trials/trial-clock.ts";
import AsIfAlone from "../../support/as-if-alone.ts";

/** Also resets the clock of trials before each test file. */
export default class AsIfAloneWithServices extends AsIfAlone {
  override importFile(...file: Parameters<AsIfAlone["importFile"]>): unknown {
    trialClock.startMs = WALL_START_MS;
    return super.importFile(...file);
  }
}
