// Our own version, as in package.json, and the identifier of this build.
import manifest from '../../../package.json' with { type: 'json' };

/** The bundler replaces this name with a hash of the sources (scripts/build-id.mjs). */
declare const ORDINAL_BUILD: string | undefined;

export const VERSION: string = manifest.version;

/** Differs between builds of the same version. */
export const BUILD: string = typeof ORDINAL_BUILD === 'string' ? ORDINAL_BUILD : 'unbundled';
