// The pointer to the recipe for a member that crashes, and that `exec` therefore cannot enter.

export const REPAIR_ADVICE = 'see "Repairing the files of a member" in docs/troubleshooting.md';
