// Backups of a directory of this machine: what is read again, encryption, and retention.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  noGnuPrograms,
  skipWithout,
} from '../../../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../../cluster/node/runtime/skip-reasons.fixture.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { type Warning, warningLine } from '../../../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { Shell } from '../../../../core/volume-copy/helper-job.ts';
import { localShell, writableTestPath } from '../../../../core/volume-copy/local-shell.fixture.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { checkTools, writeArchive } from '../../../../core/volume-copy/volume-archive.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { listBackups, readBackup, type ReadBackupOptions } from '../../read/read-backup.ts';
import { pruneBackups } from '../../retention/prune-backups.ts';
import { releaseHold } from '../../retention/release-hold.ts';
import { folderLocation } from '../../storage/folder-location.ts';
import { openLocation } from '../../storage/open-location.ts';
import { OmittedFileNeeded } from '../snapshots/omitted-files.ts';
import { writeBackup, type NewBackup } from './write-backup.ts';
import { writeVolumes } from './write-volumes.ts';

let root: string;
let warnings: string[];
/** The large files that the last backup compressed, and those that it only computed a digest of. */
let seen: { sent: string[]; hashed: string[] };
const work = operationContextOf({
  warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
});
const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root }).toString();
const place = () => folderLocation(join(root, 'backups'), Date.now);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-write-'));
  mkdirSync(join(root, 'volume'));
  warnings = [];
});
afterEach(() => rmSync(root, { recursive: true }));

const shell: Shell = {
  async exec(script, streams) {
    const alter = (piece: Buffer) => {
      const [, name] = /^\.\/(large-\w+)\0\.\//.exec(piece.toString('latin1', 0, 100)) ?? [];
      if (name) seen[/zstd|gzip/.test(script) ? 'sent' : 'hashed'].push(name);
      return piece;
    };
    const local = script.replaceAll('/volumes/0', join(root, 'volume'));
    return await localShell({ alter }).exec(local, streams);
  },
};

const clusterOf = (uid: string) =>
  ({
    client: { resource: () => ({ get: async () => ({ metadata: { uid } }) }) },
  }) as unknown as OpenCluster;

const claimOf = (driver: string, annotations = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: {
    namespace: 'shop',
    name: 'data',
    uid: 'claim-uid',
    annotations: { 'volume.kubernetes.io/storage-provisioner': driver, ...annotations },
  },
});
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'hunter2' } };

interface Options extends Partial<NewBackup> {
  readonly to?: BackupLocation;
  readonly driver?: string;
  readonly isPartial?: boolean;
  readonly objects?: readonly KubernetesObject[];
  /** By default, the snapshot is taken long after the last change. */
  readonly snapshotMs?: number;
  readonly omitsUnchangedSince?: number;
}

async function backUp({
  driver,
  isPartial,
  objects = [],
  snapshotMs,
  omitsUnchangedSince,
  ...rest
}: Options = {}) {
  seen = { sent: [], hashed: [] };
  const claims = driver ? [claimOf(driver)] : [];
  const collect: NewBackup['collect'] = async (output) => {
    if (driver)
      await writeVolumes(
        shell,
        { claims, snapshotMs: snapshotMs ?? Date.now() + 60_000, omitsUnchangedSince, output },
        work,
      );
    const leftOut = isPartial ? [{ what: 'a kind', reason: 'forbidden' }] : [];
    return { objects: [secret, ...claims, ...objects], leftOut };
  };
  const wanted = { cluster: clusterOf('here'), set: 'shop/web', keep: undefined, collect, ...rest };
  return await writeBackup(rest.to ?? place(), { ...wanted, objects }, work);
}

const read = (options: ReadBackupOptions = {}, scope = 'shop.web') =>
  readBackup({ place: place() }, scope, { client: clusterOf('here').client, ...work, ...options });

const listing = (folder: string) =>
  sh(
    `cd ${folder}; find . -printf '%p %y %m %n %T@ %l\\n' | sort; find . -type f -exec cksum {} + | sort`,
  );

async function expectRestorable(options?: ReadBackupOptions) {
  sh('rm -rf restored; mkdir restored');
  const backup = await read(options);
  const [volume] = backup.volumes;
  const target = {
    path: writableTestPath(join(root, 'restored')),
    tools: await checkTools(shell, ['tar']),
  };
  await writeArchive(shell, { ...volume!, ...target, data: backup.data(volume!) }, work);
  expect(listing('restored')).toBe(listing('volume'));
}

/** Two segments with one file each, one with hard links, and one with the rest. */
const fill = () =>
  sh(`cd volume; mkdir -p deep/er
    for name in a b; do echo $name >large-$name; truncate -s 17M large-$name; done
    long=deep/$(printf 'é%0150d' 1); truncate -s 20M $long; echo end >>$long
    echo one >deep/er/one; ln deep/er/one twin; ln -s nowhere symbolic; mkfifo fifo
    echo odd >"$(printf -- '-a "b"\\\\n\\n\\351')"; chmod 750 deep`);

async function newKey(file: string) {
  const identity = await generateIdentity();
  writeFileSync(join(root, file), `# a comment\n${identity}\n`);
  return { recipients: [await identityToRecipient(identity)], identityFiles: [join(root, file)] };
}

describe('incremental backups', skipFor(noGnuPrograms), () => {
  const local = { driver: LOCAL_PROVISIONER };
  const rewrite = 'cp -p volume/large-a old; echo A 1<>volume/large-a; touch -r old volume/large-a';
  beforeEach(() => void fill());

  it('read only the changed files, and detect a change that keeps the size and modification time', async () => {
    await backUp(local);
    expect(seen.sent.toSorted()).toEqual(['large-a', 'large-b']);
    expect(await backUp(local)).toMatchObject({ newBytes: 0 });
    expect(seen).toEqual({ sent: [], hashed: [] });
    sh(`${rewrite}; chmod 600 volume/twin; rm volume/symbolic`);
    await backUp(local);
    expect(seen).toEqual({ sent: ['large-a'], hashed: [] });
    await expectRestorable();
  });

  it.for([
    { driver: 'cloud', laterMs: 3600_000 },
    { ...local, laterMs: 0 },
  ])('hash the content of files where ctime is unreliable: %o', async ({ driver, laterMs }) => {
    sh('cd volume; for name in a b; do head -c 17M /dev/zero >large-$name; done');
    const { ctimeMs } = statSync(join(root, 'volume/large-a'));
    const options = { driver, snapshotMs: ctimeMs + laterMs };
    await backUp(options);
    sh(rewrite);
    await backUp(options);
    expect([seen.sent, seen.hashed.toSorted()]).toEqual([['large-a'], ['large-a', 'large-b']]);
    await expectRestorable();
  });

  it('spread small files and their directories over several segments', async () => {
    sh(
      `cd volume; mkdir many; for n in $(seq 30); do truncate -s 8M many/$n; done; chmod 555 many`,
    );
    const { name } = await backUp(local);
    expect(readdirSync(join(root, 'backups', name, 'volumes/shop')).length).toBeGreaterThan(6);
    await expectRestorable();
    sh('chmod 755 volume/many restored/many');
  });

  it('read a file again if its stored part is damaged', async () => {
    const { name } = await backUp(local);
    sh(`for part in backups/${name}/volumes/shop/*; do echo x 1<>$part; done`);
    await backUp({ ...local, keep: 1 });
    expect(warnings).toEqual([
      expect.stringContaining('is damaged or unavailable'),
      expect.stringContaining(`deleted the backup ${name}`),
    ]);
    await expectRestorable();
  });

  it.for([
    ['a renamed directory', 'mv volume/deep volume/moved'],
    ['a damaged part', 'for part in backups/*/volumes/shop/*; do echo x 1<>$part; done'],
  ])(
    'fail instead of reading a file whose data the snapshot may have omitted: %s',
    async ([, script]) => {
      await backUp(local);
      const omitting = { ...local, omitsUnchangedSince: Date.now() / 1000 + 1 };
      expect(await backUp(omitting)).toMatchObject({ newBytes: 0 });
      sh(script!);
      await expect(backUp(omitting)).rejects.toThrow(OmittedFileNeeded);
      expect(seen).toEqual({ sent: [], hashed: [] });
      expect(await place().list()).toHaveLength(2);
    },
  );

  it('can be extracted with plain tar once their parts are concatenated and decompressed', async () => {
    const { name } = await backUp(local);
    sh(`mkdir plain; set -- backups/${name}/volumes/shop/*
      case $1 in *.zst.*) cat "$@" | zstd -d;; *) cat "$@" | gzip -d;; esac | tar -xpC plain`);
    expect(listing('plain')).toBe(listing('volume'));
  });

  it('reuse encrypted parts with the public key alone, until the recipients change', async () => {
    const first = await newKey('first');
    const second = await newKey('second');
    const { recipients } = first;
    await backUp({ ...local, recipients });
    sh('touch volume/large-b; chmod 700 volume/fifo; chmod 644 volume/large-a');
    const { bytes, newBytes } = await backUp({ ...local, recipients });
    expect(newBytes).toBeLessThan(bytes);
    expect(await backUp({ ...local, recipients })).toMatchObject({ newBytes: 0 });
    await expectRestorable(first);
    expect(sh('grep -rl -e hunter2 -e large-a -e claim-uid backups || :')).toBe('');
    const rekeyed = await backUp({ ...local, ...second });
    expect(rekeyed.bytes).toBeGreaterThan(0);
    expect(rekeyed.newBytes).toBe(rekeyed.bytes);
    await expectRestorable(second);
  });

  it('can be opened with age, zstd and tar', async (context) => {
    skipWithout(context, ['age', 'zstd']);
    sh('age-keygen -o key 2>/dev/null; age-keygen -y key >recipients');
    const { name } = await backUp({ ...local, recipientsFiles: [join(root, 'recipients')] });
    const objects = sh(`mkdir plain; cd backups/${name}; sha256sum --quiet -c SHA256SUMS
      for part in volumes/shop/data.tar.zst.*; do age -d -i ../../key "$part"; done |
        zstd -d | tar -xpC ../../plain
      age -d -i ../../key objects.yaml.age`);
    expect(objects).toContain('name: hunter2');
    expect(listing('plain')).toBe(listing('volume'));
    await expectRestorable({ identityFiles: [join(root, 'key')] });
  });
});

it('a wrong or missing key is a clear error, and listing needs none', async () => {
  const right = await newKey('right');
  const wrong = await newKey('wrong');
  const swapped = backUp({ recipientsFiles: right.identityFiles });
  await expect(swapped).rejects.toThrow(/^line 2 of \S+ is not an age public key$/);
  await backUp(right);
  const action = `use --identity with the private key of ${right.recipients[0]}`;
  await expect(read()).rejects.toMatchObject({ code: 'ORD_BACKUP_KEY', action });
  await expect(read(wrong)).rejects.toThrow('can decrypt the backup');
  expect(await listBackups(place())).toMatchObject([{ info: { format: 4 } }]);
});

it('clear text is refused after an encrypted backup of the same subject and cluster', async () => {
  const { recipients } = await newKey('key');
  const web = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'web' },
  };
  await backUp();
  await backUp({ set: undefined, objects: [web], recipients });
  for (const set of ['shop/web', 'shop/namespace.shop', undefined]) {
    await expect(backUp({ set })).rejects.toMatchObject({
      message: expect.stringContaining(recipients[0]!),
      action: expect.stringContaining('a new location'),
    });
  }
  await backUp({ set: 'wiki/web' });
  await backUp({ cluster: clusterOf('there') });
  await expect(backUp()).rejects.toThrow('in clear text');
});

it('clear text is refused if the newest backup of an application in it is encrypted', async () => {
  const { recipients } = await newKey('key');
  const [web, db] = ['web', 'db'].map((name) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name },
  }));
  const wider = ['shop/release.store', 'shop/namespace.shop', undefined];
  for (const set of wider) await backUp({ set, objects: [web!, db!] });
  await backUp({ set: 'shop/db', objects: [db!], recipients });
  await backUp({ objects: [web!] });
  for (const set of wider) {
    await expect(backUp({ set, objects: [web!, db!] })).rejects.toThrow(
      /the last backup of shop\.db, \S+-shop\.db, is encrypted/,
    );
    await backUp({ set, objects: [web!, db!], cluster: clusterOf('there') });
    await backUp({ set, objects: [web!] });
  }
  await backUp({ set: undefined, objects: [web!, db!], recipients });
});

describe('a backup file', () => {
  const open = async () => (await openLocation(join(root, 'nas.example.com'), {})).place;
  const toFile = async (options?: Options) => (await backUp({ ...options, to: await open() })).name;
  const left = async () => await (await open()).list();

  it('keeps only the newest backup of each application and cluster', async () => {
    const night = async () => [
      await toFile(),
      await toFile({ set: 'shop/users' }),
      await toFile({ cluster: clusterOf('there') }),
    ];
    await night();
    const last = await night();
    expect(await left()).toEqual(last);
    expect(readdirSync(root).filter((file) => file.startsWith('nas'))).toHaveLength(3);
  });

  it('keeps the last complete backup beside a partial one', async () => {
    const [, complete] = [await toFile(), await toFile()];
    await toFile({ isPartial: true });
    const partial = await toFile({ isPartial: true });
    expect(await left()).toEqual([complete, partial]);
  });

  it('keeps what --keep keeps, also after a backup without it', async () => {
    const names = [];
    for (let night = 0; night < 4; night++) names.push(await toFile({ keep: 3 }));
    expect(await left()).toEqual(names.slice(1));
    const byHand = await toFile();
    expect(await left()).toEqual([...names.slice(1, 3), byHand]);
  });
});

it('objects that are too large to encode at once are read back unchanged, with and without encryption', async () => {
  const keys = await newKey('key');
  const data = { a: 'x'.repeat(3 * 2 ** 20), b: 'a line of one space follows this long one\n \n' };
  const objects = ['a', 'b', 'c'].map((name) => ({ ...secret, metadata: { name }, data }));
  for (const options of [{}, keys]) {
    await backUp({ ...options, objects });
    expect((await read(options)).objects).toEqual([secret, ...objects]);
  }
});

it(
  'a backup that is deleted while it is read is not called damaged',
  skipFor(noGnuPrograms),
  async () => {
    const { name } = await backUp({ driver: LOCAL_PROVISIONER });
    const backup = await read();
    await place().remove(name);
    const parts = backup.data(backup.volumes[0]!)[Symbol.asyncIterator]();
    await expect(parts.next()).rejects.toThrow('was deleted while it was being read');
  },
);

describe('--keep', () => {
  const left = () => readdirSync(join(root, 'backups')).toSorted();

  it('removes nothing of another cluster, or of another kind with the same name', async () => {
    const set = 'shop/mongodb.web';
    const owner = {
      apiVersion: 'a.dev/v1',
      kind: 'MongoDB',
      metadata: { namespace: 'shop', name: 'web' },
    };
    const others = [
      await backUp({ set, cluster: clusterOf('there') }),
      await backUp({ set, objects: [owner] }),
    ];
    await backUp({ set });
    const last = await backUp({ set, keep: 1 });
    expect(left()).toEqual([...others, last].map(({ name }) => name));
    expect((await read({ isOperated: true }, 'shop.mongodb.web')).name).toBe(others[1]?.name);
  });

  it('keeps the last complete and intact backup beside partial ones', async () => {
    const [, good, broken] = [await backUp(), await backUp(), await backUp()];
    sh(`echo x >>backups/${broken.name}/objects.yaml`);
    const partial = await backUp({ isPartial: true, keep: 1 });
    expect(left()).toEqual([good.name, partial.name]);
    expect((await read()).name).toBe(partial.name);
    expect(warnings.at(-1)).toContain(`is partial; the last complete one is ${good.name}`);
  });

  it('keeps and names backups that record no cluster', async () => {
    sh(
      `mkdir backups; tar -xf ${join(import.meta.dirname, '../../testing/format-1.tar')} -C backups`,
    );
    await backUp({ set: 'default/db', keep: 1 });
    expect(left()).toHaveLength(2);
    expect(warnings).toEqual([expect.stringContaining(left()[0] ?? '')]);
  });
});

describe('a break', skipFor(noGnuPrograms), () => {
  const local = { driver: LOCAL_PROVISIONER };

  it.for([
    ['emptied', 'rm -r volume/db', 'has lost most of its data'],
    [
      'initialized again',
      'touch -d tomorrow volume/db/PG_VERSION',
      'no longer has the same database',
    ],
  ])(
    'the last good encrypted backup is exempt from --keep until its hold is released, if a volume was %s',
    async ([, script, text]) => {
      const keys = await newKey('key');
      const nightly = { ...local, recipients: keys.recipients, keep: 1 };
      sh('mkdir volume/db; echo 17 >volume/db/PG_VERSION; seq 1000 >volume/db/rows');
      const good = await backUp(nightly);
      sh(script!);
      await backUp(nightly);
      expect(warnings[0]).toContain(`PVC shop/data ${text} since the backup ${good.name}`);
      const last = await backUp(nightly);
      expect(await place().list()).toEqual([good.name, last.name]);
      await expect(read(keys)).rejects.toMatchObject({ code: 'ORD_BACKUP_BREAK' });
      warnings = [];
      await readBackup({ place: place(), backup: last.name }, 'shop.web', { ...work, ...keys });
      expect(warnings).toEqual([expect.stringContaining(`since the backup ${good.name}`)]);
      expect((await read({ ...keys, isRehearsal: true })).name).toBe(last.name);
      await expect(releaseHold({ place: place(), backup: last.name })).rejects.toThrow('not held');
      await releaseHold({ place: place(), backup: good.name });
      expect((await read(keys)).name).toBe(last.name);
      await backUp(nightly);
      expect(await place().list()).toHaveLength(1);
    },
  );

  it('an archive file keeps the last good backup beside the new one after a volume has lost its files', async () => {
    const file = join(root, 'web.tar');
    const toFile = async () => await backUp({ ...local, to: (await openLocation(file, {})).place });
    sh('seq 1000 >volume/rows');
    await toFile();
    const good = await toFile();
    sh('rm volume/rows');
    await toFile();
    const last = await toFile();
    const named = await openLocation(join(file, good.name), {});
    expect(await named.place.list()).toEqual([good.name, last.name]);
    expect((await readBackup(named, 'shop.web')).info.volumes?.[0]?.measure?.files).toBe(1);
  });
});

describe('the last backup', () => {
  it('is the newest backup of this cluster, and is an error if only several other clusters have backups', async () => {
    const own = await backUp();
    const other = await backUp({ cluster: clusterOf('there') });
    expect((await read()).name).toBe(own.name);
    expect(warnings).toEqual([expect.stringContaining(`${other.name} is newer`)]);
    const fromNew = { client: clusterOf('new').client };
    await expect(read(fromNew)).rejects.toMatchObject({ code: 'ORD_BACKUP_AMBIGUOUS' });
    const restored = claimOf('', { 'ordinal.dev/restored-from': own.name });
    const rehearsal = await backUp({ cluster: clusterOf('there'), objects: [restored] });
    await expect(read(fromNew)).rejects.toThrow(
      new RegExp(`cluster here, .*/${own.name}\\n  cluster there, .*/${rehearsal.name}\\n`),
    );
  });

  it('is never a backup with a future date, which retention and prune also ignore', async () => {
    const moved = async (year: string, created?: string) => {
      const { name } = await backUp();
      const later = name.replace(/^\d{4}/, year);
      sh(`cd backups; mv ${name} ${later}; cd ${later}
        ${created ? `sed -i 's/^created: .*/created: "${created}"/' backup.yaml` : ''}
        sha256sum *.yaml *.json >SHA256SUMS`);
      return later;
    };
    const old = await backUp();
    const future = await moved('2998', '2998-01-01T00:00:00Z');
    const last = await backUp();
    expect((await read()).name).toBe(last.name);
    expect(warnings.at(-1)).toContain(`${future} has a time in the future`);
    const pruned = await pruneBackups({ place: place() }, { keep: 1 }, work);
    expect(pruned).toMatchObject({ deleted: [old.name], kept: [last.name, future] });
    // Released versions gave the wrong time to the names of all later backups.
    const renamed = await moved('2999');
    expect((await read()).name).toBe(renamed);
  });

  it('is not replaced with an older one when it is damaged', async () => {
    const older = await backUp();
    const last = await backUp();
    sh(`echo x >backups/${last.name}/backup.yaml`);
    await expect(read()).rejects.toMatchObject({ action: expect.stringContaining(older.name) });
  });
});
