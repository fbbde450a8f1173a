// Finds what belongs to one test run, by the random name of the run's folder. Other runs and the
// programs of whoever looks into the folder are never found.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Where tests create folders that cannot be in the run's own: see folder-in.ts. */
const OTHER_PLACES = ['/var/tmp', '/dev/shm'];

/** What disappears or is closed to us while we look counts as empty. */
function read(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function entriesOf(path) {
  try {
    return readdirSync(path, { withFileTypes: true });
  } catch {
    return [];
  }
}

const allPids = () =>
  entriesOf('/proc')
    .map(({ name }) => Number(name))
    .filter((pid) => pid > 1 && pid !== process.pid);

const variableOf = (environment, name) =>
  environment.split('\0').find((entry) => entry.startsWith(`${name}=`));

/** The processes that have inherited the environment of the run, or of a run within it. */
export function markedProcesses(name) {
  const isMarked = (pid) =>
    variableOf(read(`/proc/${pid}/environ`), 'TEST_RUN_FOLDER')?.includes(`/${name}`);
  return allPids().filter(isMarked);
}

/** All processes of the run, with pods and their helpers, which get an environment of their own. */
export function processesOf(name) {
  const pids = allPids();
  const ours = pids.filter((pid) => worksIn(name, pid) || hasMountFrom(name, pid));
  const found = new Set([...markedProcesses(name), ...ours]);
  if (found.size === 0) return [];
  const children = pids.map((pid) => ({ pid, parent: livingParentOf(pid) }));
  for (const ancestor of found) {
    for (const { pid, parent } of children) if (parent === ancestor) found.add(pid);
  }
  return [...found];
}

/** Undefined for a zombie, which cannot be killed. */
function livingParentOf(pid) {
  const status = read(`/proc/${pid}/status`);
  return /^State:\s+[ZX]/m.test(status) ? undefined : Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]);
}

/** A person's editor may name a file of the run too, but it has that person's home. */
function worksIn(name, pid) {
  const environment = read(`/proc/${pid}/environ`);
  // An empty one may be that of another user, which we cannot read.
  if (environment === '') return false;
  const home = variableOf(environment, 'HOME');
  if (home !== undefined) return home.includes(`/${name}/`);
  return `${environment}${read(`/proc/${pid}/cmdline`)}`.includes(`/${name}/`);
}

function mountsOf(pid) {
  return read(`/proc/${pid}/mountinfo`)
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split(' '))
    .map(([, , , source, point]) => ({ source, point: unescaped(point) }));
}

/** Decodes octal escapes, such as `\040` for a space. */
const unescaped = (path) =>
  path.replaceAll(/\\([0-7]{3})/g, (_, code) => String.fromCodePoint(Number.parseInt(code, 8)));

/**
 * Whether files of the run are the devices of a process, as in a cluster's namespace and in pods.
 * Any mount would not do, because other namespaces get copies of what a test mounts on the machine.
 */
function hasMountFrom(name, pid) {
  return mountsOf(pid).some(
    ({ source, point }) => source.includes(`/${name}/`) && /^(\/run\/ordinal)?\/dev$/.test(point),
  );
}

/** Our own mounts, the latest first. Those of other namespaces end with their processes. */
export function mountPointsIn(name) {
  const points = mountsOf('self').map(({ point }) => point);
  return points.filter((point) => point.includes(`/${name}`)).toReversed();
}

export function loopDevicesOf(name) {
  return entriesOf('/sys/block')
    .filter((entry) => read(`/sys/block/${entry.name}/loop/backing_file`).includes(`/${name}/`))
    .map((entry) => ({
      device: `/dev/${entry.name}`,
      detachesItself: read(`/sys/block/${entry.name}/loop/autoclear`).trim() !== '0',
    }));
}

/**
 * The data directories of servers that have not stopped. No link is followed. A cluster in a
 * container is left out: its engine is in the folder too, and `down` would ask the user's engine.
 */
export function dataDirectoriesIn(folder) {
  const entries = entriesOf(folder);
  const has = (file) => entries.some(({ name }) => name === file);
  if (has('container.json')) return [];
  if (has('server.json')) return [folder];
  return entries
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => dataDirectoriesIn(join(folder, name)));
}

export function foldersBeside(name) {
  return OTHER_PLACES.flatMap((place) =>
    entriesOf(place)
      .filter((entry) => entry.name.startsWith(`${name}-`))
      .map((entry) => join(place, entry.name)),
  );
}
