// How the server's process is set up: what Node.js and the C library read only when they start.
import { availableParallelism } from 'node:os';

/** As many as Node.js starts by itself. */
const HELPERS_MAX = 4;

/**
 * Flags of Node.js. Its helper threads compile and collect garbage. Where cores are few, they take
 * them from the thread that serves: so one core is left to that.
 */
export function serverFlags(cores = availableParallelism()): string[] {
  return [`--v8-pool-size=${Math.min(HELPERS_MAX, Math.max(1, cores - 1))}`];
}

const MIB = `${1024 * 1024}`;

/**
 * The C library gives back what is free in pieces of this size. By default it learns from the start
 * of the server, which needs much for a moment, to keep all that.
 */
export const serverEnvironment: Readonly<Record<string, string>> = {
  MALLOC_TRIM_THRESHOLD_: MIB,
  MALLOC_MMAP_THRESHOLD_: MIB,
};
