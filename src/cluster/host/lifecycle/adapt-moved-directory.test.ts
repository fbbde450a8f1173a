// What a data directory says of places and processes, after it was copied or moved.
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { isAlive, ownIdentity, readIdentity } from '../../node/runtime/process-identity.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { readServerRecord } from '../directory/server-record.ts';
import { adaptMovedDirectory } from './adapt-moved-directory.ts';

let folder: string;
let original: DataDirectory;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-settle-'));
  original = dataDirectory(join(folder, 'original'));
  fill(original);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const POD = 'nodes/ordinal-0/pods/c0ce5078';
const CONTAINER = 'runtime/ordinal-0/c/afbb501dea25';

/** As releases before this one left it, with one pod. */
function fill({ root, ownerFile, contextsFile }: DataDirectory): void {
  for (const path of [`${POD}/volumes`, CONTAINER, 'store']) {
    mkdirSync(join(root, path), { recursive: true });
  }
  symlinkSync(join(root, 'volumes/pvc-1'), join(root, POD, 'volumes/data'));
  const mounts = [
    { hostPath: join(root, 'volumes/pvc-1'), containerPath: '/data', readOnly: false },
    { hostPath: '/etc/ssl', containerPath: '/ssl', readOnly: true },
  ];
  const config = { name: 'c', mounts, logPath: join(root, POD, 'logs/c/0.log') };
  const record = { id: 'afbb501dea25', sandboxId: 'a97853931d44', config, cgroups: [] };
  writeFileSync(join(root, CONTAINER, 'container.json'), JSON.stringify(record));
  writeFileSync(ownerFile, '{"application":"ordinal"}');
  writeFileSync(contextsFile, '[]');
}

/** This process as the server and as who keeps the container. */
function writeProcesses({ root, serverFile }: DataDirectory): void {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  writeFileSync(join(root, CONTAINER, 'shim'), `${ownIdentity().bootId} ${stat}`);
  const place = { server: 'https://127.0.0.1:1', kubeconfig: '', version: '0.1.0' };
  writeFileSync(serverFile, JSON.stringify({ ...place, process: ownIdentity() }));
}

const recordOf = ({ root }: DataDirectory) =>
  JSON.parse(readFileSync(join(root, CONTAINER, 'container.json'), 'utf8')) as {
    config: { logPath: string; mounts: { hostPath: string }[] };
  };

test('after a data directory is moved, its container records and volume links have the new path', () => {
  const moved = dataDirectory(join(folder, 'moved'));
  renameSync(original.root, moved.root);
  adaptMovedDirectory(moved);
  const { config } = recordOf(moved);
  expect(config.logPath).toBe(join(moved.root, POD, 'logs/c/0.log'));
  expect(config.mounts.map(({ hostPath }) => hostPath)).toEqual([
    join(moved.root, 'volumes/pvc-1'),
    '/etc/ssl',
  ]);
  expect(readlinkSync(join(moved.root, POD, 'volumes/data'))).toBe(
    join(moved.root, 'volumes/pvc-1'),
  );
  expect(existsSync(moved.contextsFile)).toBe(true);
});

test('a copied data directory drops the process and context records of the original', () => {
  writeProcesses(original);
  const copy = dataDirectory(join(folder, 'copy'));
  cpSync(original.root, copy.root, { recursive: true, verbatimSymlinks: true });
  expect(readServerRecord(copy)).toMatchObject({ alive: false });
  adaptMovedDirectory(copy);
  const shim = ({ root }: DataDirectory) => readIdentity(join(root, CONTAINER, 'shim'));
  expect(isAlive(shim(copy))).toBe(false);
  expect(isAlive(shim(original))).toBe(true);
  expect(existsSync(copy.serverFile)).toBe(false);
  expect(existsSync(copy.contextsFile)).toBe(false);
  expect(recordOf(copy).config.logPath).toBe(join(copy.root, POD, 'logs/c/0.log'));
});
