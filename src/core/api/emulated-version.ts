// The minor version of Kubernetes that is followed.

export const EMULATED_VERSIONS = ['1.36', '1.37'] as const;
export type EmulatedVersion = (typeof EMULATED_VERSIONS)[number];

export const DEFAULT_VERSION: EmulatedVersion = '1.36';

/** What servers and nodes say of themselves. Tools compare it, so it starts as upstream's does. */
export const gitVersion = (version: EmulatedVersion): string => `v${version}.0+ordinal`;
