// Reads the version of a database from an image, and decides whether another one opens its files.
import type { Database, VersionRules } from './database.ts';
import { parseImage } from './image.ts';

/** `[8, 4]`. A short tag has fewer numbers than the release that it stands for. */
export type Version = readonly number[];

export interface UpgradeVerdict {
  readonly kind: 'downgrade' | 'incompatible' | 'skip' | 'unprepared' | 'one-way' | 'unknown';
  /** A phrase that follows "which", as in "which cannot open the existing files". */
  readonly effect: string;
  readonly isCertain: boolean;
}

/** A tag that is a commit may begin with digits too. */
const START_OF_TAG = /:v?(\d{1,4}(?:\.\d+){0,2})(?![\da-f])/;
const NEWEST_TAG = /^((latest|stable|alpine|bookworm|trixie|management|apache|fpm)-?)*$/;

export const parseVersion = (text: string): Version => text.split('.').map(Number);

/** Returns undefined if the image's name and tag show no version. */
export function versionOf(image: string | undefined, { versions }: Database): Version | undefined {
  const { name, tag } = parseImage(image);
  const found = (versions?.patterns ?? [START_OF_TAG]).map((pattern) =>
    pattern.exec(`${name}:${tag}`),
  );
  const text = found.find((match) => match !== null)?.[1];
  return text === undefined ? undefined : parseVersion(text);
}

/** For a tag that follows the releases, as `latest` does: its name, and its earliest version. */
export function floatingTagOf(image: string | undefined, { latest, floating = {} }: VersionRules) {
  const { tag } = parseImage(image);
  const [name, least] = Object.entries(floating).find(([one]) => one === tag.split('-')[0]) ?? [];
  if (name === undefined && !NEWEST_TAG.test(tag)) return undefined;
  const text = least ?? latest;
  return {
    name: name === undefined ? 'the newest release' : `the newest ${name} release`,
    least: text === undefined ? undefined : parseVersion(text),
  };
}

/** Compares as many numbers as both have. */
function compareVersions(left: Version, right: Version): number {
  const differences = left.map((number, index) => number - (right[index] ?? number));
  return differences.find((difference) => difference !== 0) ?? 0;
}

function digitsOf(
  { digits, longerBefore = 0, longerFrom }: VersionRules,
  version: Version,
): number {
  const isLate =
    longerFrom !== undefined && compareVersions(version, parseVersion(longerFrom)) >= 0;
  return isLate || (version[0] ?? 0) < longerBefore ? digits + 1 : digits;
}

/**
 * Returns the release series of both versions. If their series have different lengths, `from` is
 * cut to the longer one.
 */
function seriesOf(versions: VersionRules, from: Version, to: Version): [Version, Version] {
  const digits = digitsOf(versions, to);
  return [from.slice(0, Math.max(digitsOf(versions, from), digits)), to.slice(0, digits)];
}

export const isBefore = (version: Version | undefined, limit: string | undefined) =>
  version !== undefined && limit !== undefined && compareVersions(version, parseVersion(limit)) < 0;

/** A longer number is a date or a build, and so is `27.01.05`. */
const MAJOR_OF_TAG = /^v?(\d{1,2}(?![\da-f]|[.-]0\d[.-]|-\d\d-\d)|\d{3}(?=\.\d))/;
const YEAR_MIN = 1000;

/**
 * Whether `image` is a higher major version than `earlier` of the same program. Where the catalog
 * lists the series of a database, each is a major version, as MySQL's 8.0 and 8.4 are.
 */
export function hasHigherMajor(image: string, earlier: string, database?: Database): boolean {
  const majorOf = (text: string): Version | undefined => {
    const version = database?.versions && versionOf(text, database);
    if (!version) return MAJOR_OF_TAG.exec(parseImage(text).tag)?.slice(1).map(Number);
    const { series, longerBefore = 0 } = database.versions;
    const hasSeries = series !== undefined || version[0]! < longerBefore;
    const digits = hasSeries ? digitsOf(database.versions, version) : 1;
    return version[0]! < YEAR_MIN ? version.slice(0, digits) : undefined;
  };
  const [major, before] = [image, earlier].map(majorOf);
  return !!major && !!before && compareVersions(major, before) > 0;
}

/** Both versions, with as many numbers as it takes to show the difference. */
export function versionTexts(versions: VersionRules, from: Version, to: Version): [string, string] {
  const differing = from.findIndex((number, index) => number !== to[index]) + 1;
  const shorten = (version: Version) =>
    version.slice(0, Math.max(digitsOf(versions, version), differing)).join('.');
  return [shorten(from), shorten(to)];
}

/** The releases that a short tag such as `mysql:8` has stood for, the newest last. */
function releasesOf({ series = [], formats = [] }: VersionRules, version: Version): Version[] {
  const known = [...series, ...formats].map(parseVersion);
  const meant = known.filter(
    (other) => other.length > version.length && compareVersions(other, version) === 0,
  );
  return meant.length > 0 ? meant : [version];
}

/** Undefined if the files need no attention. */
export function judgeVersions(
  versions: VersionRules,
  from: Version,
  to: Version,
): UpgradeVerdict | undefined {
  if (from.join() === to.join()) return undefined;
  // The new tag resolves to its latest release, but the old tag was pulled at an unknown time.
  const target = releasesOf(versions, to).at(-1) ?? to;
  // A short tag never moves back to an earlier release.
  if (
    to.length < from.length &&
    compareVersions(from, to) === 0 &&
    compareVersions(from, target) > 0
  )
    return undefined;
  const verdicts = releasesOf(versions, from).map((version) =>
    judgeReleases(versions, version, target),
  );
  const newest = verdicts.at(-1);
  if (!newest?.isCertain || verdicts.every((verdict) => verdict?.isCertain)) return newest;
  const effect = `${newest.effect} if the old tag stood for its newest release`;
  return { ...newest, effect, isCertain: false };
}

const CANNOT_OPEN = 'cannot open the existing data';

function judgeReleases(
  versions: VersionRules,
  from: Version,
  to: Version,
): UpgradeVerdict | undefined {
  if (compareVersions(from, to) > 0) return judgeDowngrade(versions, from, to);
  const { opens, series, oldestOpened } = versions;
  const [old, next] = seriesOf(versions, from, to);
  if (compareVersions(old, next) === 0) return undefined;
  if (opens === 'none') return { kind: 'incompatible', effect: CANNOT_OPEN, isCertain: true };
  const oldest = oldestOpened?.[to[0] ?? 0];
  const isTooOld = isBefore(from, oldest);
  const stop = opens === 'any' ? undefined : skippedSeries(versions, old, next);
  const skipped = stop?.join('.') ?? (isTooOld && from[0] !== to[0] ? oldest : undefined);
  if (skipped !== undefined) {
    return { kind: 'skip', effect: `skips ${skipped} and ${CANNOT_OPEN}`, isCertain: true };
  }
  // Only an upgrade to a listed series needs a preparation. A release between two listed series is
  // treated like the earlier series.
  if (opens === 'prepared' && series?.includes(next.join('.'))) {
    const effect = 'opens the existing data only if it was prepared';
    return { kind: 'unprepared', effect, isCertain: true };
  }
  if (isBeyondTable(versions, next)) return NOT_IN_CATALOG;
  const effect = 'may convert the existing data, with no way back';
  return { kind: 'one-way', effect, isCertain: false };
}

const NOT_IN_CATALOG: UpgradeVerdict = {
  kind: 'unknown',
  effect: 'is a change that the catalog does not cover, and may need steps in between',
  isCertain: false,
};

const isBeyondTable = ({ opens, series, latest }: VersionRules, version: Version) =>
  opens !== 'any' &&
  series !== undefined &&
  [...series, latest ?? '0'].every((known) => compareVersions(parseVersion(known), version) < 0);

function judgeDowngrade(
  versions: VersionRules,
  from: Version,
  to: Version,
): UpgradeVerdict | undefined {
  const { refusesLater = 0, mayRefuseLater = 0, formats = [] } = versions;
  const differsIn = (digits: number) => compareVersions(from.slice(0, digits), to) > 0;
  const crossesFormat = formats
    .map(parseVersion)
    .some((format) => compareVersions(to, format) < 0 && compareVersions(format, from) <= 0);
  if (differsIn(Math.max(digitsOf(versions, from), refusesLater)) || crossesFormat) {
    return { kind: 'downgrade', effect: CANNOT_OPEN, isCertain: true };
  }
  // Up to the newest format that we know, the list tells which releases open each other's files.
  const newest = formats.map(parseVersion).at(-1);
  const isKnown = newest && compareVersions(from.slice(0, newest.length), newest) <= 0;
  if (isKnown || !differsIn(mayRefuseLater)) return undefined;
  return { kind: 'downgrade', effect: 'may refuse the data of a later release', isCertain: false };
}

function skippedSeries({ series }: VersionRules, from: Version, to: Version): Version | undefined {
  const following = [...from.slice(0, -1), (from.at(-1) ?? 0) + 1];
  // Across major versions, a skipped series cannot be found by counting, because the last minor
  // version is unknown.
  const counted = from.length === 1 || from[0] === to[0] ? [following] : [];
  return (series?.map(parseVersion) ?? counted).find(
    (stop) => compareVersions(from, stop) < 0 && compareVersions(stop, to) < 0,
  );
}

export const adviceFor = ({ kind }: UpgradeVerdict, versions: VersionRules | undefined) =>
  kind === 'downgrade' || !versions
    ? 'If the newer version has never opened the data, as after a failed upgrade, accept this finding. Otherwise only a dump or a backup can take the data back.'
    : versions.advice;

interface Side {
  readonly database: Database;
  readonly image: string | undefined;
}

/** A verdict, with a clause such as "MySQL changes from 5.7 to 8.4". */
export type ImageVerdict = UpgradeVerdict & { readonly change: string };

/**
 * Judges whether a new image can open the data files of an old one. Undefined if there is nothing
 * to report.
 */
export function judgeImages(old: Side, next: Side): ImageVerdict | undefined {
  if (old.database !== next.database) return judgeOtherDatabase(old, next);
  const { name, versions } = next.database;
  const [from, to] = [old, next].map(({ image, database }) => versionOf(image, database));
  if (!versions) return undefined;
  if (from && to) {
    const verdict = judgeVersions(versions, from, to);
    const change = `${name} changes from ${versionTexts(versions, from, to).join(' to ')}`;
    return verdict && { ...verdict, change };
  }
  const [oldTag, nextTag] = [old, next].map(({ image }) => floatingTagOf(image, versions));
  if (from && nextTag) {
    const { least } = nextTag;
    const change = `${name} changes from ${from.join('.')} to ${nextTag.name}`;
    const verdict =
      least && compareVersions(from, least) < 0 && judgeVersions(versions, from, least);
    // A digest pins a release that may be older.
    if (verdict && verdict.isCertain && !parseImage(next.image).hasDigest)
      return { ...verdict, change };
    return {
      kind: 'incompatible',
      effect: 'may not open the existing data',
      isCertain: false,
      change,
    };
  }
  if (!to || !oldTag?.least) return judgeUnreadTags(old, next);
  if (compareVersions(to, oldTag.least) >= 0) return undefined;
  const change = `${name} changes from ${oldTag.name} to ${to.join('.')}`;
  return {
    kind: 'downgrade',
    effect: 'may be older than the existing data',
    isCertain: false,
    change,
  };
}

/**
 * Warns if the tags begin with different numbers although the catalog cannot read their versions.
 * That happens when a project changes its versioning scheme.
 */
function judgeUnreadTags(old: Side, next: Side): ImageVerdict | undefined {
  const from = parseImage(old.image);
  const to = parseImage(next.image);
  const [first, second] = [from, to].map(({ tag }) => /^v?(\d{1,4})(\.\d|-|$)/.exec(tag)?.[1]);
  if (from.name !== to.name || !first || !second || first === second) return undefined;
  const change = `${next.database.name} changes from the tag ${from.tag} to ${to.tag}`;
  return { ...NOT_IN_CATALOG, change };
}

function judgeOtherDatabase(old: Side, next: Side): ImageVerdict {
  const [from, to] = [old, next].map(({ image, database }) => versionOf(image, database));
  const nameWithVersion = ({ database }: Side, version: Version = []) =>
    `${database.name} ${version.slice(0, 2).join('.')}`.trim();
  const found = {
    kind: 'incompatible',
    change: `${nameWithVersion(old, from)} is replaced by ${nameWithVersion(next, to)}`,
  } as const;
  const limit = next.database.versions?.opensFilesOf?.[old.database.name];
  if (limit === undefined || !from || !old.database.versions) {
    return { ...found, effect: 'may not open the existing data', isCertain: false };
  }
  const tooNew = releasesOf(old.database.versions, from).map(
    (release) => compareVersions(release, parseVersion(limit)) > 0,
  );
  if (tooNew.every(Boolean)) return { ...found, effect: CANNOT_OPEN, isCertain: true };
  const effect = `opens the data of ${old.database.name} only up to ${limit}, and may convert it with no way back`;
  return { ...found, effect, isCertain: false };
}
