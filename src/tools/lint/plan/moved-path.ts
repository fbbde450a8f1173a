// Decides whether a container still finds its files on a volume that it keeps.
import type { Container } from '../../../core/api/generated/types.ts';
import {
  comparablePathsOf,
  isDataSetting,
  isBelow,
  volumePathOf,
  commandAndConfigTextsOf,
  withSubPaths,
} from '../../catalog/plan/data/data-paths.ts';
import {
  allContainers,
  containersOn,
  mountsOf,
  type PvcVolume,
  type Workload,
  type KnownObjects,
} from '../../catalog/plan/data/workload.ts';
import { imageNameOf } from '../../catalog/plan/image.ts';
import { successorContainerOf } from './successors.ts';

/** A disk in one version of the application. */
export interface DiskInVersion {
  readonly application: KnownObjects;
  readonly workload: Workload;
  readonly disk: PvcVolume;
}

export interface MovedPath {
  /** What changes, as a sentence without its full stop. */
  readonly what: string;
  /** The setting that keeps the data in use. */
  readonly keep: string;
  readonly isCertain: boolean;
}

export function movedPath(old: DiskInVersion, next: DiskInVersion): MovedPath | undefined {
  const moves = containersOn(old.workload, [old.disk]).flatMap((container) => {
    const successor = successorContainerOf(container, next.workload);
    // A sidecar may lose its mount without any harm.
    const users = containersOn(next.workload, [next.disk]);
    if (!successor || (users.length > 0 && !users.includes(successor))) return [];
    return movesOf(viewOf(container, old), viewOf(successor, next));
  });
  const move = moves.find(({ isCertain }) => isCertain) ?? moves[0];
  if (!move?.isCertain || !movesFiles(old, next)) return move;
  return { ...move, what: `${move.what}, but a script may move the files`, isCertain: false };
}

function viewOf(container: Container, { application, workload, disk }: DiskInVersion) {
  const expanded = withSubPaths(container, workload, application);
  const onDisk = (path: string) => {
    const place = volumePathOf(expanded, path);
    return place?.volume === disk.volume ? place.path : undefined;
  };
  const settings = comparablePathsOf(container, workload, application);
  const image = imageNameOf(container);
  const mounts = mountsOf(container, disk);
  const expressionsOf = (one: Container) =>
    mountsOf(one, disk)
      .map(({ subPathExpr }) => subPathExpr)
      .join();
  const expressions = expressionsOf(container);
  const unknowns = String(expressionsOf(expanded).match(/\$\([\w.-]+\)/g));
  return { name: container.name, image, mounts, settings, onDisk, expressions, unknowns };
}

type View = ReturnType<typeof viewOf>;

const ABOUT_OTHER_FILES = /\b(logs?|te?mp|cache)\b/;

function movesOf(old: View, next: View): MovedPath[] {
  const common = [...old.settings].filter(
    ([name, path]) => old.onDisk(path) !== undefined && next.settings.has(name),
  );
  // A path setting that exists in both versions takes precedence over the mount that contains it.
  const undecided = old.mounts
    .map(({ mountPath }) => mountPath)
    .filter((mountPath) => !common.some(([, path]) => isBelow(path, mountPath)));
  const moves = [
    ...common.flatMap(([name]) => movedSetting(name, old, next) ?? []),
    ...undecided.flatMap((mountPath) => movedMount(mountPath, old, next) ?? []),
  ];
  // If a variable's value is known in only one version, it may be the same in the other, so the
  // move is not certain.
  const isOpen = old.expressions === next.expressions && old.unknowns !== next.unknowns;
  return isOpen ? moves.map((move) => ({ ...move, isCertain: false })) : moves;
}

function movedSetting(name: string, old: View, next: View): MovedPath | undefined {
  const from = old.settings.get(name) ?? '';
  const to = next.settings.get(name) ?? '';
  if (next.onDisk(to) === old.onDisk(from)) return undefined;
  return {
    what: `Container ${old.name} has its files ${whereIs(from, old)}, but ${name} (${to}) will be ${whereIs(to, next)}`,
    keep: `${name} at ${from}, with the present mountPath and subPath`,
    // The finding may be uncertain, because components often share their variables, and a different
    // image may not read this variable.
    isCertain: isDataSetting(name) || (from === to && old.image === next.image),
  };
}

function movedMount(mountPath: string, old: View, next: View): MovedPath | undefined {
  const files = old.onDisk(mountPath);
  if (next.onDisk(mountPath) === files) return undefined;
  const settings = [...old.settings.values()].filter((path) => isBelow(path, mountPath));
  const used = settings.length > 0 ? settings.map(old.onDisk) : [files];
  const isFound = (path: string) => used.includes(next.onDisk(path) ?? '');
  if ([...next.settings.values()].some(isFound)) return undefined;
  const moved = next.mounts.find((mount) => next.onDisk(mount.mountPath) === files);
  const isOtherSubPath = next.mounts.some((mount) => mount.mountPath === mountPath);
  return {
    what:
      moved && !isOtherSubPath
        ? `Container ${old.name} gets its files at ${moved.mountPath} instead of ${mountPath}, and no setting shows that it looks there`
        : `In container ${old.name}, ${mountPath} is ${whereIs(mountPath, old)}, but will be ${whereIs(mountPath, next)}`,
    keep: `the mount at ${mountPath} with its present subPath`,
    isCertain: (isOtherSubPath || next.mounts.length === 0) && !ABOUT_OTHER_FILES.test(mountPath),
  };
}

function whereIs(path: string, { onDisk }: View): string {
  const inner = onDisk(path);
  if (inner === undefined) return 'outside the volume';
  return inner === '/' ? 'at the root of the volume' : `at ${inner} on the volume`;
}

/** Whether a container with the disk gets a new script that moves or copies files. */
export function movesFiles(old: DiskInVersion, next: DiskInVersion): boolean {
  const linesOf = ({ application, workload, disk }: DiskInVersion) =>
    allContainers(workload)
      .filter((container) => mountsOf(container, disk).length > 0)
      .flatMap((container) => commandAndConfigTextsOf(container, workload, application))
      .flatMap((text) => text.split('\n'))
      .filter((line) => /\b(mv|cp|rsync|pg_upgrade)\s/.test(line));
  const known = new Set(linesOf(old));
  return linesOf(next).some((line) => !known.has(line));
}
