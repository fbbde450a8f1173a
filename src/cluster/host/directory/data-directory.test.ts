import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { makeAuthority } from '../../../core/pki/certificate-authority.ts';
import { dataDirectory, defaultDataDirectory, type DataDirectory } from './data-directory.ts';
import {
  assertNoForeignFiles,
  isOrdinalDirectory,
  existingReservedNames,
} from './directory-mark.ts';
import { encodeOwner, ownRecord } from './owner-record.ts';
import { protectDirectory, protectKubeletDirectory } from './protect-directory.ts';

let directory: DataDirectory;

beforeEach(() => {
  directory = dataDirectory(mkdtempSync(join(tmpdir(), 'ordinal-data-')));
});
afterEach(() => rmSync(directory.root, { recursive: true, force: true }));

describe('the default data directory', () => {
  test('is in XDG_DATA_HOME, with a suffix for a named cluster', () => {
    const environment = { XDG_DATA_HOME: '/data' };
    expect(defaultDataDirectory(environment)).toBe('/data/ordinal');
    expect(defaultDataDirectory(environment, 'two')).toBe('/data/ordinal-two');
  });

  test('is not relative to the current folder if a variable is empty or relative', () => {
    const usual = join(homedir(), '.local', 'share', 'ordinal');
    for (const home of [undefined, '', 'relative']) {
      expect(defaultDataDirectory({ XDG_DATA_HOME: home })).toBe(usual);
    }
    const { HOME: before } = process.env;
    try {
      process.env['HOME'] = '';
      expect(defaultDataDirectory({})).toBe(join(userInfo().homedir, '.local', 'share', 'ordinal'));
    } finally {
      process.env['HOME'] = before;
    }
  });
});

const FORMAT_1 = new URL('../../storage/testing/format-1.mdb.gz', import.meta.url);

describe('recognizing a data directory', () => {
  const signs: [string, () => Promise<void> | void][] = [
    [
      'its mark',
      () =>
        writeFileSync(
          directory.ownerFile,
          encodeOwner(ownRecord({ id: 'id', isLocked: true, device: 1 })),
        ),
    ],
    [
      'a store of format 1',
      () => {
        mkdirSync(directory.store);
        writeFileSync(join(directory.store, 'store.mdb'), gunzipSync(readFileSync(FORMAT_1)));
      },
    ],
    [
      'a record of a server',
      () => {
        const process = { bootId: 'b', pid: 1, startTicks: 1 };
        const texts = { server: 's', kubeconfig: 'k', version: '0.1.0' };
        writeFileSync(directory.serverFile, JSON.stringify({ process, ...texts }));
      },
    ],
    [
      'our authority',
      () => {
        mkdirSync(directory.pki);
        writeFileSync(join(directory.pki, 'ca.crt'), makeAuthority(0, 'ordinal-ca').certificate);
      },
    ],
    [
      'what the sandbox can do',
      () => {
        const abilities = { bootId: 'b', version: '0.1.0', abilities: {} };
        writeFileSync(directory.abilitiesFile, JSON.stringify(abilities));
      },
    ],
  ];

  test.each(signs)(
    'a folder is recognized as a data directory if it has %s',
    async (_name, leave) => {
      expect(isOrdinalDirectory(directory)).toBe(false);
      await leave();
      expect(isOrdinalDirectory(directory)).toBe(true);
      expect(() => assertNoForeignFiles(directory)).not.toThrow();
    },
  );

  test('a folder is refused if it has third-party files with names that Ordinal uses, such as pki or store', () => {
    mkdirSync(directory.pki);
    writeFileSync(join(directory.root, 'notes.txt'), 'mine');
    expect(() => assertNoForeignFiles(directory)).not.toThrow();
    writeFileSync(join(directory.pki, 'ca.crt'), makeAuthority(0, 'my ca').certificate);
    writeFileSync(directory.serverFile, '{"port": 80}');
    mkdirSync(directory.store);
    writeFileSync(join(directory.store, 'store.mdb'), 'x'.repeat(3_000_000));
    expect(existingReservedNames(directory)).toEqual(['store', 'pki', 'server.json']);
    expect(() => assertNoForeignFiles(directory)).toThrow(
      expect.objectContaining({ code: 'ORD_DATA_DIR_FOREIGN' }) as Error,
    );
  });
});

describe('the file modes of a data directory', () => {
  const mode = (path: string) => (statSync(path).mode & 0o777).toString(8);

  test('allow access only for the owner, whatever the modes were before', () => {
    chmodSync(directory.root, 0o755);
    mkdirSync(directory.store, { mode: 0o755 });
    writeFileSync(directory.logFile, '', { mode: 0o644 });
    protectDirectory(directory, false);
    const { root, store, pki, nodes, runtime, volumes, logFile } = directory;
    expect([root, store, pki, nodes, runtime, volumes].map(mode)).toEqual(Array(6).fill('700'));
    expect(mode(logFile)).toBe('600');
  });

  test('let pods that run as host processes of other users traverse the path to their volumes', () => {
    chmodSync(directory.root, 0o755);
    protectDirectory(directory, true);
    const { root, store, pki, nodes, runtime, volumes } = directory;
    expect([root, nodes, runtime, volumes].map(mode)).toEqual(Array(4).fill('711'));
    expect([store, pki].map(mode)).toEqual(['700', '700']);
    const node = join(nodes, 'ordinal-0');
    mkdirSync(join(node, 'pods'), { recursive: true, mode: 0o755 });
    protectKubeletDirectory(node);
    expect([node, join(node, 'pods')].map(mode)).toEqual(['711', '711']);
    protectDirectory(directory, false);
    expect([root, nodes, runtime, volumes].map(mode)).toEqual(['711', '700', '700', '700']);
  });

  test('stay unchanged on the top-level folder if it also contains unrelated files', () => {
    chmodSync(directory.root, 0o755);
    writeFileSync(join(directory.root, 'storefront.html'), '');
    protectDirectory(directory, false);
    expect(mode(directory.root)).toBe('755');
    const ours = readdirSync(directory.root).filter((name) => name !== 'storefront.html');
    expect(new Set(ours.map((name) => mode(join(directory.root, name))))).toEqual(new Set(['700']));
  });
});
