// Which of an image's variants a machine can run. Pure.

export interface Platform {
  /** `linux` */
  readonly os: string;
  /** As Go names it: `amd64`, `arm64`, `arm`, … */
  readonly architecture: string;
  /**
   * The CPU variant, such as `v7` for arm or `v3` for amd64. If absent, the oldest variant that is
   * still common is assumed.
   */
  readonly variant?: string | undefined;
}

/** Maps `process.arch` to Go's names, where they differ. */
const NODE_NAMES: Readonly<Record<string, string>> = {
  x64: 'amd64',
  ia32: '386',
  ppc64: 'ppc64le',
};

/** Names that other tools write into images. */
const ALIASES: Readonly<Record<string, Omit<Platform, 'os'>>> = {
  x86_64: { architecture: 'amd64' },
  'x86-64': { architecture: 'amd64' },
  i386: { architecture: '386' },
  aarch64: { architecture: 'arm64' },
  armhf: { architecture: 'arm', variant: 'v7' },
  armel: { architecture: 'arm', variant: 'v6' },
};

/** The variant that is meant where none is given. */
const USUAL_LEVEL: Readonly<Record<string, number>> = { amd64: 1, arm: 7, arm64: 8 };

/** The 32-bit architecture that each 64-bit one can also run. */
const OLDER: Readonly<Record<string, string>> = { amd64: '386', arm64: 'arm' };
const OLDER_RANK = 100;

/** The platform of a machine, from Node's `process.arch`. */
export function linuxPlatform(arch: string): Platform {
  return { os: 'linux', architecture: NODE_NAMES[arch] ?? arch };
}

/** `linux/arm/v7` */
export function formatPlatform({ os, architecture, variant = '' }: Platform): string {
  return [os, architecture, variant].filter((part) => part !== '').join('/');
}

/**
 * Ranks how well the platform `offered` suits `machine`. 0 is best, and undefined means that the
 * machine cannot run it.
 */
export function platformRank(machine: Platform, offered: Platform): number | undefined {
  if (machine.os.toLowerCase() !== offered.os.toLowerCase()) return undefined;
  const own = normalize(machine);
  const other = normalize(offered);
  if (other.architecture === own.architecture) {
    return other.level <= own.level ? own.level - other.level : undefined;
  }
  if (other.architecture !== OLDER[own.architecture]) return undefined;
  // A 64-bit ARM processor runs all 32-bit ARM variants.
  return OLDER_RANK - other.level;
}

/** The first candidate that suits `machine` best. Those without a platform rank last. */
export function choosePlatform<T extends { readonly platform?: Platform | undefined }>(
  candidates: readonly T[],
  machine: Platform,
): T | undefined {
  const ranked = candidates.flatMap((candidate) => {
    const { platform } = candidate;
    const rank = platform ? platformRank(machine, platform) : Infinity;
    return rank === undefined ? [] : { candidate, rank };
  });
  return ranked.toSorted((a, b) => (a.rank === b.rank ? 0 : a.rank - b.rank))[0]?.candidate;
}

function normalize(platform: Platform): { architecture: string; level: number } {
  const name = platform.architecture.toLowerCase();
  const { architecture, variant } = ALIASES[name] ?? { architecture: name };
  const level = Number.parseFloat((platform.variant || variant || '').replace(/^v/i, ''));
  return { architecture, level: Number.isNaN(level) ? (USUAL_LEVEL[architecture] ?? 0) : level };
}
