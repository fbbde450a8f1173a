// Measures how the work of a function grows with its input, for tests that it stays in proportion.
// Counting calls would miss the work of regular expressions and of built-in searches.

/** Between linear and quadratic, with a margin for caches and garbage collection. */
export const GROWTH_MAX = 24;

/** The processor's clock is no finer on some systems, and shorter times do not matter. */
const TICK_US = 10_000;
/** A garbage collection can slow down several runs in a row. No run is faster than its work. */
const ATTEMPTS_MAX = 20;

/**
 * How many times as long `run` takes for eight times the size: about 8 when it is linear, 64 when
 * it is quadratic. It measures processor time, so other processes do not count.
 */
export function runTimeGrowthFactor<Input>(
  size: number,
  { make, run }: { make: (size: number) => Input; run: (input: Input) => unknown },
): number {
  const timeUs = (input: Input) => {
    const before = process.cpuUsage();
    run(input);
    return Math.max(process.cpuUsage(before).user, TICK_US);
  };
  const small = make(size);
  const large = make(8 * size);
  let largeUs = timeUs(large);
  const smallUs = Math.min(timeUs(small), timeUs(small), timeUs(small));
  for (let attempt = 1; attempt < ATTEMPTS_MAX && largeUs >= GROWTH_MAX * smallUs; attempt++) {
    largeUs = Math.min(largeUs, timeUs(large));
  }
  return largeUs / smallUs;
}
