import { asyncPrimary } from "../../src/policies/async-primary.ts";
import { plant, withoutWaitingForDisk } from "./plant.ts";

/** A primary and its backups acknowledge a write before it is on their disks. */
export const primaryAcksBeforeDisk = plant(asyncPrimary, { policy: withoutWaitingForDisk(asyncPrimary) });
