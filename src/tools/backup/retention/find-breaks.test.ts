// Histories of a set's volumes: which backups are held, and whether a restore asks.
import { beforeEach, describe, expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { DATA_ORIGIN, originMark } from '../../../core/api/ordinal/data-origin.ts';
import { RESTORED_FROM, RESTORED_UID } from '../../../core/api/ordinal/restore-marks.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import { type BackupInfo } from '../format/backup-format.ts';
import type { VolumeMeasure } from '../format/volume-record.ts';
import { volumeRecords } from '../objects/volume-records.ts';
import { staleBackups, smallerVolumeWarnings } from './backup-age.ts';
import { findHistoryBreaks, unrecordedBackups } from './find-breaks.ts';
import { checkHistoryBreaks, heldBackups, restoreAdvice } from './holds.ts';
import { expiredBackups } from './retention.ts';
import { deploymentOf, setOf } from './workloads.fixture.ts';

const FULL = 1e6;
const HOUR_MS = 3600_000;

interface Volume {
  claim: PersistentVolumeClaim;
  bytes: number;
  databases?: number[];
}

let nowMs: number;
let system: string;
let replicas: number;
let volumes: Map<string, Volume>;
let backups: DescribedBackup[];
let unrecorded: Map<string, Map<string, VolumeMeasure>>;

function create(name: string, bytes = 0): Volume {
  nowMs += HOUR_MS;
  const uid = `uid-${nowMs}`;
  const creationTimestamp = new Date(nowMs).toISOString();
  const metadata = { namespace: 'shop', name, uid, creationTimestamp };
  const spec = { volumeName: `volume-${nowMs}` };
  volumes.set(name, {
    claim: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec },
    bytes,
  });
  return volumes.get(name)!;
}

const member = (ordinal: number) => volumes.get(`data-db-${ordinal}`)!;
const replace = (ordinal: number, bytes = 0) => create(`data-db-${ordinal}`, bytes);
const replaceAll = (bytes = 0) => [0, 1, 2].map((ordinal) => replace(ordinal, bytes));
const resizeAll = (bytes: number) => volumes.forEach((volume) => (volume.bytes = bytes));

function restoreInPlace(backup: string, bytes = FULL) {
  const time = new Date((nowMs += HOUR_MS)).toISOString();
  for (const volume of volumes.values()) {
    const { metadata } = volume.claim;
    const annotations = { [RESTORED_FROM]: backup, [RESTORED_UID]: metadata.uid! };
    const fieldsV1 = { 'f:metadata': { 'f:annotations': { [`f:${RESTORED_UID}`]: {} } } };
    Object.assign(metadata, { annotations, managedFields: [{ time, fieldsV1 }] });
    volume.bytes = bytes;
  }
}

interface Options {
  scope?: string;
  workloads?: KubernetesObject[];
  unread?: string;
  byReleasedVersion?: boolean;
}

/** Takes a backup, and then deletes what `--keep 1` would. */
function backUp({ scope = 'shop.db', workloads, unread, byReleasedVersion }: Options = {}) {
  const created = new Date((nowMs += HOUR_MS)).toISOString();
  const name = `${created.replaceAll(/[-:]/g, '')}-${scope}`;
  const all = [...volumes.values()];
  const read = all.filter(({ claim }) => claim.metadata.name !== unread);
  const measures = new Map(
    read.map(({ claim, bytes, databases }) => {
      const sizes = { storedBytes: 200 + bytes, files: Math.sign(bytes), fileBytes: bytes };
      return [keyOf(claim), { ...sizes, compression: 'gz', ...(databases && { databases }) }];
    }),
  );
  const leftOut = unread ? [{ what: `data of PVC shop/${unread}`, reason: 'no snapshot' }] : [];
  let info: BackupInfo = { format: 1, created, ordinal: '', identity: { system }, leftOut };
  if (byReleasedVersion) {
    const sizes = [...measures].map(
      ([claim, { storedBytes, compression }]) => [claim, { storedBytes, compression }] as const,
    );
    unrecorded.set(name, new Map(sizes));
    backups.push({ name, info });
    return name;
  }
  const objects = [...(workloads ?? [setOf('db', replicas)]), ...all.map(({ claim }) => claim)];
  info = { ...info, volumes: volumeRecords({ objects, measures, mayExist: () => !!unread }) };
  const history = { name, info, earlier: backups };
  const breaks = findHistoryBreaks({
    ...history,
    createdMs: new Map(
      all.map(({ claim }) => [keyOf(claim), Date.parse(claim.metadata.creationTimestamp!)]),
    ),
    unrecorded: new Map(
      unrecordedBackups(history).map((backup) => [backup, unrecorded.get(backup)!]),
    ),
  });
  backups.push({ name, info: { ...info, breaks } });
  const own = backups.filter(
    (backup) => backup.name.endsWith(scope) && backup.info?.identity?.system === system,
  );
  const expired = expiredBackups(own, { keep: 1 }).filter(
    (backup) => !held().includes(backup.name),
  );
  if (!unread) backups = backups.filter((backup) => !expired.includes(backup));
  return name;
}

const held = () => [...heldBackups(backups).keys()].toSorted();
const restore = (scope = 'shop.db') => checkHistoryBreaks(backups.at(-1)!, backups, { scope });
const change = (name: string, fields: Partial<DescribedBackup>) =>
  (backups = backups.map((backup) => (backup.name === name ? { ...backup, ...fields } : backup)));

function expectRefusal(earlier: string, scope?: string) {
  expect(backups.map(({ name }) => name)).toContain(earlier);
  const action = expect.stringMatching(
    `/${earlier}.* for the earlier .* /${backups.at(-1)?.name} for`,
  );
  expect(() => restore(scope)).toThrow(
    expect.objectContaining({ code: 'ORD_BACKUP_BREAK', action }),
  );
}

const expectNoBreak = () => expect([held(), restore()]).toEqual([[], []]);

beforeEach(() => {
  nowMs = Date.parse('2026-12-01T00:00:00Z');
  system = 'first';
  replicas = 3;
  volumes = new Map();
  backups = [];
  unrecorded = new Map();
  replaceAll(FULL);
});

describe('a restore asks, and the earlier backup stays, when', () => {
  it.for<[string, () => unknown]>([
    ['all PVCs were recreated empty', () => replaceAll()],
    ['they were recreated, and have the same size', () => replaceAll(FULL)],
    ['the volumes were emptied', () => resizeAll(0)],
    ['the set has no PVCs yet', () => volumes.clear()],
    ['only its first member exists yet', () => [volumes.clear(), replace(0)]],
    ['only scaled-away members have the data', () => [(replicas = 1), replace(0)]],
  ])('%s', ([, incident]) => {
    const good = backUp();
    incident();
    for (let night = 0; night < 4; night++) {
      backUp();
      expectRefusal(good);
    }
    expect(backups).toHaveLength(2);
  });

  it.for([FULL, FULL / 10])(
    'a database was initialized again on the same PVCs, with %i bytes',
    (bytes) => {
      volumes.forEach((volume) => (volume.databases = [1]));
      const good = backUp();
      volumes.forEach((volume) => (volume.databases = [2]));
      resizeAll(bytes);
      backUp();
      expectRefusal(good);
    },
  );

  it('manifests have copied our annotations to the new PVCs', () => {
    const good = backUp();
    restoreInPlace(good);
    for (const ordinal of [0, 1, 2]) {
      const { claim } = member(ordinal);
      const annotations = {
        ...claim.metadata.annotations,
        ...originMark(claim, claim.spec!.volumeName!),
      };
      expect(annotations).toHaveProperty([DATA_ORIGIN]);
      Object.assign(replace(ordinal, FULL).claim.metadata, { annotations });
    }
    backUp();
    expectRefusal(good);
  });

  it('the members came back empty one after another', () => {
    const good = backUp();
    for (const ordinal of [0, 1, 2]) {
      expect(restore).not.toThrow();
      replace(ordinal);
      backUp();
    }
    expectRefusal(good);
  });

  it('restored data was lost again before the next backup', () => {
    const good = backUp();
    replaceAll();
    backUp();
    restoreInPlace(good, 0);
    backUp();
    expectRefusal(good);
  });

  it('a Deployment has a new PVC of another name', () => {
    volumes.clear();
    create('files', FULL);
    const good = backUp({ workloads: [deploymentOf('files')] });
    volumes.clear();
    create('wiki-files', 10);
    backUp({ workloads: [deploymentOf('wiki-files')] });
    expectRefusal(good);
  });
});

describe('there is no break after', () => {
  it.for<[string, (first: string) => unknown]>([
    ['growth and a moderate deletion', () => [resizeAll(2 * FULL), backUp(), resizeAll(FULL)]],
    ['scaling up', () => [(replicas = 4), replace(3)]],
    ['scaling down', () => [(replicas = 2), volumes.delete('data-db-2')]],
    ['a restore into new PVCs', (first) => [replaceAll(), restoreInPlace(first)]],
    [
      'a restore in another cluster',
      (first) => [(system = 'b'), replaceAll(), restoreInPlace(first)],
    ],
    [
      'two restores in place of an older, smaller backup',
      (first) => {
        for (const _ of [1, 2]) {
          resizeAll(10 * FULL);
          backUp();
          restoreInPlace(first);
        }
      },
    ],
    [
      'two migrations',
      () => {
        for (const ordinal of [0, 1, 2, 0, 1, 2]) {
          const old = member(ordinal).claim;
          const { claim } = replace(ordinal, FULL);
          Object.assign(claim.metadata, { annotations: originMark(old, claim.spec!.volumeName!) });
        }
      },
    ],
  ])('%s', ([, step]) => {
    step(backUp());
    backUp();
    expectNoBreak();
  });

  it('the first backup of a second cluster that shares the backup location', () => {
    backUp();
    system = 'second';
    for (const { claim } of volumes.values())
      Object.assign(claim.metadata, { uid: `other-${keyOf(claim)}` });
    backUp();
    expectNoBreak();
  });
});

describe('a rebuilt cluster', () => {
  function refreshStaging(backup: string) {
    system = 'staging';
    replaceAll();
    restoreInPlace(backup);
  }
  const candidates = (...names: string[]) =>
    expect.objectContaining({
      code: 'ORD_BACKUP_BREAK',
      message: expect.stringMatching(names.map((name) => `\n  cluster .*/${name}`).join('')),
      action: 'choose one of them',
    });

  it('does not silently restore its own empty backup, but lists the candidates without recommending one', () => {
    const production = backUp();
    refreshStaging(production);
    const staging = backUp();
    system = 'rebuilt';
    replaceAll();
    for (let night = 0; night < 4; night++) {
      const own = backUp();
      expect(restore).toThrow(candidates(production, staging, own));
    }
    const { info } = backups.at(-1)!;
    expect(restoreAdvice(info!.breaks![1]!, { all: backups, info })).toMatch(
      new RegExp(`cannot tell.*${production} of cluster first, ${staging} of cluster staging`),
    );
  });

  it("is compared with production's backup, although a staging cluster has the newest backup", () => {
    const production = backUp();
    const own = new Map(replaceAll().map((volume) => [volume.claim.metadata.name!, volume]));
    refreshStaging(production);
    backUp();
    system = 'rebuilt';
    volumes = own;
    const empty = backUp();
    expect(restore).toThrow(candidates(production, empty));
  });
});

describe('the earlier backup stays, and a restore only warns, when', () => {
  it.for<[string, () => unknown]>([
    ['one member of three was replaced', () => replace(1)],
    ['one lacks its PVC', () => volumes.delete('data-db-1')],
    ['scaling has recreated two', () => [replace(1), replace(2)]],
  ])('%s', ([, incident]) => {
    const good = backUp();
    incident();
    backUp();
    backUp();
    expect(held()).toEqual([good]);
    expect(restore()).toEqual([expect.stringContaining(good)]);
  });

  it('each member was replaced in turn, and has caught up', () => {
    backUp();
    for (const ordinal of [0, 1, 2]) {
      replace(ordinal, FULL);
      backUp();
    }
    expect(restore()).toHaveLength(3);
  });
});

describe('a break', () => {
  let good: string;
  beforeEach(() => void (good = backUp()));
  const stale = () => staleBackups(backups, { nowMs, maxAgeMs: HOUR_MS, scopes: ['shop.db'] });

  it('in the backup history is resolved by a restore, and the backup before it is kept until it is released', () => {
    replaceAll();
    backUp();
    expect(stale()).toEqual([expect.stringContaining(good)]);
    restoreInPlace(good);
    backUp();
    backUp();
    expect([held(), restore(), stale()]).toEqual([[good], [], []]);
  });

  it('in the backup history ends when the hold on the earlier backup is released', () => {
    replaceAll();
    backUp();
    change(good, { isReleased: true });
    expectNoBreak();
    backUp();
    expect(backups).toHaveLength(1);
  });

  it('in the backup history is detected across a partial backup, and the last complete backup is kept', () => {
    const partial = backUp({ unread: 'data-db-0' });
    replaceAll();
    backUp();
    expect(held()).toEqual([good, partial]);
    expectRefusal(good);
  });

  it('in the backup history points to the last good backup if a later one has failed its verification', () => {
    const all = [...backups];
    const failed = backUp();
    backups = [...all, ...backups];
    change(failed, { verifications: [{ scope: 'shop.db', time: '', failure: 'no rows' }] });
    replaceAll();
    backUp();
    expectRefusal(good);
  });

  it('in the backup history is detected by a namespace backup, and affects only the application that lost data', () => {
    replaceAll();
    backUp({ scope: 'shop.namespace.shop' });
    expectRefusal(good);
    expectRefusal(good, 'shop.namespace.shop');
    expect(restore('shop.cache')).toEqual([]);
  });

  it('in the backup history is detected when an application returns with new PVCs after backups that lacked it', () => {
    const wide = { scope: 'shop.namespace.shop' };
    const last = backUp(wide);
    volumes.clear();
    for (const _ of [1, 2]) backUp({ ...wide, workloads: [] });
    expect(restore(wide.scope)).toEqual([expect.stringContaining('no longer exist')]);
    replaceAll();
    backUp(wide);
    expectRefusal(last);
  });

  it('in the backup history is not hidden by a later backup from an older Ordinal version', () => {
    replaceAll();
    backUp();
    backUp({ byReleasedVersion: true });
    expectRefusal(good);
  });
});

describe('volumes that have only become smaller', () => {
  let larger: string;
  beforeEach(() => {
    larger = backUp();
    resizeAll(FULL / 10);
  });
  const heldAfter = (days: number) => {
    nowMs += days * 24 * HOUR_MS;
    for (const _ of [1, 2]) backUp();
    return held();
  };

  it('pass the age check and are restored, with a warning that names the larger backup', () => {
    backUp();
    const limit = { nowMs, maxAgeMs: HOUR_MS, scopes: ['shop.db'] };
    expect(staleBackups(backups, limit)).toEqual([]);
    expect(smallerVolumeWarnings(backups, limit)).toEqual([expect.stringContaining(larger)]);
    expect(restore()).toEqual([expect.stringContaining(larger)]);
  });

  it('hold the larger backup for 30 days, although they have grown again', () => {
    backUp();
    resizeAll(FULL);
    expect([heldAfter(29), restore()]).toEqual([[larger], []]);
    // One late backup is not enough, because its clock may be wrong.
    nowMs += 24 * HOUR_MS;
    expect([1, 2].map(() => backUp() && held())).toEqual([[larger], []]);
  });

  it('hold it until half of the size is back, even after a restore of the smaller data', () => {
    restoreInPlace(backUp(), FULL * 0.49);
    expect(heldAfter(100)).toEqual([larger]);
    resizeAll(FULL / 2);
    expect(heldAfter(0)).toEqual([]);
  });

  it('count as survivors beside a replaced member, whose hold has no end', () => {
    replace(0);
    backUp();
    expect(restore).not.toThrow();
    resizeAll(FULL);
    expect(heldAfter(100)).toEqual([larger]);
  });

  it('do not count as replaced after a restore into new PVCs', () => {
    replaceAll();
    restoreInPlace(larger, FULL / 10);
    backUp();
    expect(restore()).toEqual([expect.stringContaining('less than a third')]);
  });

  it('keep the refusal and the hold that an earlier version has recorded for them', () => {
    backUp();
    const [recorded] = backups.at(-1)!.info!.breaks!;
    const losses = recorded!.losses.map((loss) => ({ ...loss, cause: 'shrunk' }));
    Object.assign(recorded!, { state: 'total', losses });
    expect(heldAfter(100)).toEqual([larger]);
    expectRefusal(larger);
    resizeAll(FULL);
    expect(heldAfter(100)).toEqual([larger]);
  });
});

describe('backups that record no volumes', () => {
  const old = { byReleasedVersion: true };

  it('expire normally if the current PVCs were created before them', () => {
    backUp(old);
    backUp();
    expect(backups).toHaveLength(1);
  });

  it.for<[string, () => unknown]>([
    ['replaced', () => replaceAll(FULL)],
    ['emptied', () => resizeAll(0)],
    [
      'initialized again',
      () => volumes.forEach((volume) => (volume.databases = [nowMs / 1000 + 1])),
    ],
  ])('are kept if the volumes were %s between two of these backups', ([, incident]) => {
    const first = backUp(old);
    const second = backUp(old);
    incident();
    backUp(old);
    backUp();
    backUp();
    expect(held()).toEqual([first, second]);
    expectRefusal(second);
  });

  it('no longer block a restore after the last of them has been restored', () => {
    const first = backUp(old);
    const second = backUp(old);
    replaceAll();
    restoreInPlace(second);
    backUp();
    expect(held()).toEqual([first]);
    expect(restore).not.toThrow();
  });
});
