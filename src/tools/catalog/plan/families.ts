// Identifies the vendor of a database image, and the directory and owner of its data files.
import type { Database, ImageFamily } from './database.ts';
import { parseImage } from './image.ts';
import { versionOf } from './versions.ts';

/**
 * The pattern of each image family, which is matched against `OWNER/NAME:TAG`. A mirror of a
 * Bitnami image has another owner, so it is recognized by the form of its tag.
 */
const FAMILIES: readonly (readonly [ImageFamily, RegExp])[] = [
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
  // An image that somebody has built has no owner either. Patroni chooses its own directory.
  return family ?? (isOfficial && !name.includes('patroni') ? 'official' : undefined);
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

/**
 * The volume that the image declares for the files. Undefined unless its name and tag identify it.
 */
export function imageVolumeOf(image: string | undefined, database: Database): string | undefined {
  const volume = imageFamilyOf(image, database) === 'official' ? database.files?.volume : undefined;
  if (typeof volume !== 'function') return volume;
  const [major] = versionOf(image, database) ?? [];
  return major === undefined ? undefined : volume(major);
}

export const isDockerOfficial = (image: string | undefined) =>
  parseImage(image).owner === 'library';

export const isAlpine = (image: string | undefined) => parseImage(image).tag.includes('alpine');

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
