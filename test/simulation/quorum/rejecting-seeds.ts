// For each planner of scripts/wrong-planners.mjs, a seed that rejects it, and by which invariant.
type RejectingSeed = [planner: string, seed: number, invariant: string, onlySteps?: number[]];

export const REJECTING_SEEDS: readonly RejectingSeed[] = [
  ['without-hold-ended', 29, 'holdsEnd'],
  ['endless-holds', 29, 'holdsEnd'],
  ['deadline-never-comes', 604, 'holdsEnd'],
  ['deadline-is-not-awaited', 49, 'crashesDoNotSpread'],
  ['holds-end-despite-quorum', 43167, 'crashesDoNotSpread', [0, 4, 13]],
  ['without-min-available', 11, 'noHarm'],
  ['all-down-members-together', 71280027, 'waitingIsNoFault'],
  ['without-os-323', 3100, 'noHarm'],
  ['without-os-323', 6300, 'noHarm'],
];
