// Finds databases whose files go to an image of another family, such as from Bitnami's to Docker's.
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import { locateVolume, outlivesPod } from '../../../catalog/plan/data/data-directories.ts';
import {
  dataPathsOf,
  isDataSetting,
  volumePathOf,
  settingsText,
} from '../../../catalog/plan/data/data-paths.ts';
import type { Database, ImageFamily } from '../../../catalog/plan/database.ts';
import {
  defaultDataDirectoryOf,
  imageFamilyOf,
  distributionOf,
} from '../../../catalog/plan/families.ts';
import { imageNameOf } from '../../../catalog/plan/image.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { containersWithFiles, containerPairsOf, type ContainerPair } from '../kept-files.ts';

interface Danger {
  readonly why: string;
  readonly isCertain: boolean;
}

export const imageReplaced: Rule = (change) =>
  containerPairsOf(change).flatMap((pairs) =>
    pairs.flatMap((pair) => problemOf(pair) ?? []).slice(0, 1),
  );

function problemOf(pair: ContainerPair): Problem | undefined {
  const old = pair.old.container;
  const next = pair.next.container;
  const database = databaseOf(old);
  // A change to a different database is reported by the rule `major-version`.
  if (!database || databaseOf(next) !== database || losesClaims(pair)) return undefined;
  const danger = otherFamily(pair, database) ?? otherLibc(pair, database);
  if (!danger) return undefined;
  return {
    severity: danger.isCertain ? 'error' : 'warning',
    object: pair.next.workload.object,
    message: `The image of ${database.name} changes from ${old.image} to ${next.image}. ${danger.why}`,
    steps: [
      {
        how: `Keep the image at ${old.image}, or dump the data and load it into the new image on an empty PVC.`,
      },
    ],
    scenarios: ['upgrade'],
  };
}

const losesClaims = ({ old, next }: ContainerPair) =>
  old.workload.disks.length > 0 && next.workload.disks.length === 0;

function otherFamily(pair: ContainerPair, database: Database): Danger | undefined {
  const { old, next } = pair;
  const [from, to] = [old, next].map(({ container }) => imageFamilyOf(container.image, database));
  // An image of unknown family with the same name is probably a copy. Other unknown images mostly
  // extend the official one.
  const isCopy = imageNameOf(old.container) === imageNameOf(next.container);
  if (from === to || ((!from || !to) && isCopy) || (from ?? 'official') === (to ?? 'official'))
    return undefined;
  const isAdapted = containersWithFiles(next).some((container) => isNewScript(container, old));
  const bound = from && database.files?.boundTo?.[from];
  if (bound && !bound.unless.test(settingsText(next))) {
    return { why: `${bound.why}.`, isCertain: to !== undefined && !isAdapted };
  }
  const [source, target] = [old, next].map((side) => placeOfFiles(side, database));
  if (source !== undefined && target !== undefined && source !== target) {
    return {
      why: `The files are ${source}, but the new image looks ${target}.`,
      isCertain: !isAdapted,
    };
  }
  const why = `The ${familyText(from)} and the ${familyText(to)} images differ in their directories, users and variables.`;
  return { why, isCertain: false };
}

const familyText = (family: ImageFamily | undefined) => family ?? 'other';

/**
 * Whether the container has a command that moves, copies or creates files, and that the old version
 * did not have.
 */
function isNewScript(running: ContainerInVersion, old: ContainerInVersion): boolean {
  const linesOf = (container: ContainerInVersion) =>
    settingsText(container).match(/^.*\b(mv|cp|rsync|touch)\s.*$/gm) ?? [];
  const known = new Set(containersWithFiles(old).flatMap(linesOf));
  return linesOf(running).some((line) => !known.has(line));
}

function placeOfFiles(
  { container, workload, application }: ContainerInVersion,
  database: Database,
) {
  const settings = [...dataPathsOf(container, workload, application)];
  const variable = database.files?.variable;
  const isDecisive = (name: string) =>
    variable ? name === variable : isDataSetting(name) && !/volume/i.test(name);
  const path =
    settings.find(([name]) => isDecisive(name))?.[1] ??
    defaultDataDirectoryOf(container.image, database);
  if (path === undefined) return undefined;
  const place = volumePathOf(container, path);
  if (!place || !outlivesPod(locateVolume(place.volume, workload))) return 'outside the volume';
  return place.path === '/' ? 'at the root of the volume' : `at ${place.path} on the volume`;
}

function otherLibc({ old, next }: ContainerPair, { files }: Database): Danger | undefined {
  const images = [old.container.image, next.container.image];
  const [from, to] = images.map(distributionOf);
  if (!from || !to || !files?.onOtherLibc) return undefined;
  // A tag that names no release of Debian has whichever was current.
  if (from.startsWith(to) || to.startsWith(from)) return undefined;
  return {
    why: `${to} has another C library than ${from}. ${files.onOtherLibc}`,
    isCertain: false,
  };
}
