// Identifies the vendor of a database image, and the directory and owner of its data files.
import { CLUSTERING_PROGRAMS } from './clustering-programs.ts';
import type { Database, ImageFamily } from './database.ts';
import { parseImage } from './image.ts';
import { floatingTagOf, versionOf } from './versions.ts';

/**
 * The pattern of each image family, which is matched against `OWNER/NAME:TAG`. A mirror of a
 * Bitnami image has another owner, so it is recognized by the form of its tag.
 */
const FAMILIES: readonly (readonly [ImageFamily, RegExp])[] = [
  ['Docker Hardened', /^dhi\.io\//],
  ['Bitnami', /^bitnami\w*\/|-(debian|photon|ol)-\d+(-r\d+)?$/],
  ['Red Hat', /^(sclorg|rhscl|rhel\d+|centos\d*|fedora)\//],
  ['Percona', /^percona(lab)?\/|\/percona/],
  ['Spilo', /\/spilo/],
  ['Crunchy Data', /\/crunchy-/],
];

/**
 * Returns the image's family. Undefined for an unknown image, which may be a copy from any family.
 */
export function imageFamilyOf(
  image: string | undefined,
  { official }: Database,
): ImageFamily | undefined {
  const { owner, name, tag } = parseImage(image);
  const [family] = FAMILIES.find(([, pattern]) => pattern.test(`${owner}/${name}:${tag}`)) ?? [];
  const isOfficial = ['library', name].includes(owner) || official?.test(`${owner}/${name}`);
  // An image that somebody has built has no owner either. A manager chooses its own directory.
  const isManaged = CLUSTERING_PROGRAMS.some((one) => one.managesServer && one.image?.test(name));
  return family ?? (isOfficial && !isManaged ? 'official' : undefined);
}

/** Where the files are unless a setting moves them. */
export function defaultDataDirectoryOf(
  image: string | undefined,
  database: Database,
): string | undefined {
  const family = imageFamilyOf(image, database);
  const directory = family && database.files?.directories?.[family];
  if (typeof directory !== 'function') return directory;
  return directory(versionOf(image, database)?.[0] ?? 0);
}

/** The volumes that the image declares for its data, as far as its name and tag identify them. */
export function imageVolumesOf(image: string | undefined, database: Database): string[] {
  const family = imageFamilyOf(image, database);
  if (family !== 'official') {
    const { name } = parseImage(image);
    return (database.files?.vendorVolumes ?? []).flatMap((volume) =>
      volume.family === family && volume.image.test(name) ? volume.path : [],
    );
  }
  const { volume, otherVolumes = [] } = database.files ?? {};
  const [major] = versionOf(image, database) ?? [];
  const main = typeof volume === 'function' ? major !== undefined && volume(major) : volume;
  return main ? [main, ...otherVolumes] : [...otherVolumes];
}

/**
 * For an official image with a tag such as `latest`: the paths of the newest version, if they
 * depend on the version. A node may still run an older image under that tag.
 */
export function latestLayoutOf(image: string | undefined, database: Database) {
  const { versions, files: { directories, volume } = {} } = database;
  const [major] = (versions && floatingTagOf(image, versions)?.least) ?? [];
  const directory = isDockerOfficial(image) ? directories?.official : undefined;
  if (major === undefined || typeof directory !== 'function') return undefined;
  return {
    directory: directory(major),
    volume: typeof volume === 'function' ? volume(major) : volume,
  };
}

export const isDockerOfficial = (image: string | undefined) =>
  parseImage(image).owner === 'library';

/** The releases of Debian from 8. */
const DEBIAN = ['jessie', 'stretch', 'buster', 'bullseye', 'bookworm', 'trixie', 'forky', 'duke'];

/** The Linux distribution of an image, with its release if the tag names one: `Debian 12`. */
export function distributionOf(image: string | undefined): string | undefined {
  const { tag } = parseImage(image);
  if (isAlpine(image)) return 'Alpine';
  const index = DEBIAN.findIndex((name) => tag.includes(name));
  const debian = index < 0 ? /debian-?(\d+)/.exec(tag)?.[1] : `${index + 8}`;
  if (debian) return `Debian ${debian}`;
  const ubuntu = /bionic|focal|jammy|noble|resolute/.exec(tag)?.[0];
  const ubi = /ubi(\d+)/.exec(tag)?.[1];
  if (ubuntu ?? ubi) return ubuntu ? `Ubuntu ${ubuntu}` : `UBI ${ubi}`;
  return isDockerOfficial(image) ? 'Debian' : undefined;
}

const isAlpine = (image: string | undefined) => parseImage(image).tag.includes('alpine');

const BITNAMI_USER = 1001;

/** The user that owns the files of a container. Undefined if that requires inspecting the image. */
export function ownerOfFiles(
  image: string | undefined,
  database: Database | undefined,
  runAsUser: number | undefined,
): number | undefined {
  if (!database || (runAsUser !== undefined && runAsUser !== 0)) return runAsUser;
  if (imageFamilyOf(image, database) === 'Bitnami') return runAsUser ?? BITNAMI_USER;
  // The official images start as root, and then switch to a user of their own.
  const owner = isDockerOfficial(image) ? database.files?.owner : undefined;
  return (isAlpine(image) ? owner?.onAlpine : undefined) ?? owner?.user ?? runAsUser;
}
