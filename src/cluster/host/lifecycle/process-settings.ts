// Settings of the server process that Node.js and the C library read only at startup.
import { availableParallelism } from 'node:os';

/** Node.js's default number of V8 helper threads. */
const HELPERS_MAX = 4;

/** Limits V8's compiler and GC threads, so that one core is left for the main thread. */
export function serverV8Flags(cores = availableParallelism()): string[] {
  return [`--v8-pool-size=${Math.min(HELPERS_MAX, Math.max(1, cores - 1))}`];
}

const MIB = `${1024 * 1024}`;

/**
 * Fixed thresholds make malloc return free memory to the system. By default it adapts them to the
 * brief peak at startup, and keeps that memory.
 */
export const serverEnvironment: Readonly<Record<string, string>> = {
  MALLOC_TRIM_THRESHOLD_: MIB,
  MALLOC_MMAP_THRESHOLD_: MIB,
};
