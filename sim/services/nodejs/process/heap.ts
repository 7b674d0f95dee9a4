/**
 * `node:v8` for one program instance. Its heap statistics are constant, because the real ones depend on the
 * garbage collector.
 */
import { changedModule } from "../changed-module.ts";

const MIB = 1_048_576;
const LIMIT = 2048 * MIB;
const SPACES = ["read_only_space", "new_space", "old_space", "code_space", "large_object_space"];

/** @param v8 the `node:v8` module, with its unsupported functions already disabled */
export function createV8(v8: object): object {
  const statistics = {
    total_heap_size: 32 * MIB,
    total_heap_size_executable: MIB,
    total_physical_size: 32 * MIB,
    total_available_size: LIMIT - 16 * MIB,
    used_heap_size: 16 * MIB,
    heap_size_limit: LIMIT,
    malloced_memory: MIB,
    peak_malloced_memory: MIB,
    does_zap_garbage: 0,
    number_of_native_contexts: 1,
    number_of_detached_contexts: 0,
    total_global_handles_size: 8192,
    used_global_handles_size: 4096,
    external_memory: MIB,
  };
  const spaces = SPACES.map((space_name) => ({
    space_name,
    space_size: 6 * MIB,
    space_used_size: 3 * MIB,
    space_available_size: 3 * MIB,
    physical_space_size: 6 * MIB,
  }));
  return changedModule(v8, {
    getHeapStatistics: () => ({ ...statistics }),
    getHeapSpaceStatistics: () => spaces.map((space) => ({ ...space })),
  });
}
