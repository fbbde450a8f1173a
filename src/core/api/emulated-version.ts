// The emulated minor version of Kubernetes.

export const EMULATED_VERSIONS = ['1.36', '1.37', '1.38'] as const;
export type EmulatedVersion = (typeof EMULATED_VERSIONS)[number];

export const DEFAULT_VERSION: EmulatedVersion = '1.36';

export const isAtLeast = (version: EmulatedVersion, least: EmulatedVersion) =>
  EMULATED_VERSIONS.indexOf(version) >= EMULATED_VERSIONS.indexOf(least);

/**
 * The version that servers and nodes report. It starts with the upstream version number, because
 * tools compare versions.
 */
export const gitVersion = (version: EmulatedVersion): string => `v${version}.0+ordinal`;
