import { testKeptPromises } from "../../support/kept-promises.ts";
import { firstSeed, isFull } from "../../support/depth.ts";

const COUNT = isFull ? 17 : 1;

testKeptPromises(
  Array.from({ length: COUNT }, (_, index) => firstSeed + 100 + index),
  () => true,
);
