// Where the versions of Helm differ in what they do to objects.

export type HelmVersion = readonly [major: number, minor: number];

/** The Helm version that is assumed if the real one is unknown. */
export const RECENT_HELM: HelmVersion = [4, 2];

/** Before version 4.2, a rollback fails at an object that has left the release but still exists. */
export const rollsBackOverKept = ([major, minor]: HelmVersion) =>
  major > 4 || (major === 4 && minor >= 2);

/** Helm 4 applies a hook on the server's side. Helm 3 creates it, which fails if it exists. */
export const appliesHooks = ([major]: HelmVersion) => major >= 4;
