// Where the versions of Helm differ in what they do to objects.

export type HelmVersion = readonly [major: number, minor: number];

/** The Helm version that is assumed if the real one is unknown. */
export const RECENT_HELM: HelmVersion = [4, 2];

/**
 * Whether a rollback can handle an object that has left the release but still exists. Before Helm
 * 4.2, the rollback fails at such an object.
 */
export const canRollBackKeptObjects = ([major, minor]: HelmVersion) =>
  major > 4 || (major === 4 && minor >= 2);

/**
 * Whether Helm uses server-side apply for hooks, as Helm 4 does. Helm 3 creates a hook, which fails
 * if the hook already exists.
 */
export const appliesHooks = ([major]: HelmVersion) => major >= 4;
