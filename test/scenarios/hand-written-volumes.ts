// Each writing command meets hand-written volumes with other applications' files, and the user
// follows its advice. The ledger checks those files after every command.
import { randomUUID } from 'node:crypto';
import { chownSync, writeFileSync, mkdirSync, chmodSync, rmSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { events, persistentVolumes } from '../../src/core/api/resources.ts';
import { TIMEOUT, deleteWithClaims } from './backups.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

/** Hand-written volumes of one class, which has the name of the namespace. */
class Shares {
  readonly #namespace: TestNamespace;
  readonly #root = mkdtempSync(join(tmpdir(), 'ordinal-shares-'));

  constructor(namespace: TestNamespace, { afterwards }: Stage) {
    this.#namespace = namespace;
    afterwards(async () => rmSync(this.#root, { recursive: true }));
  }

  nameOf = (share: string) => `${this.#namespace.name}-${share}`;

  /** It has only what a NAS puts there. */
  async addEmpty(share: string, fields: object = {}): Promise<void> {
    const path = join(this.#root, share);
    mkdirSync(join(path, '.snapshot'), { recursive: true });
    chmodSync(path, 0o777);
    const spec = {
      storageClassName: this.#namespace.name,
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '64Mi' },
      hostPath: { path },
      ...fields,
    };
    const metadata = { name: this.nameOf(share) };
    await this.#namespace.apply([{ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec }]);
  }

  /** An Available one that fits best and would be reclaimed, and a Released one. */
  async addForeign(): Promise<void> {
    const claimRef = { namespace: this.#namespace.name, name: 'data-db-0', uid: randomUUID() };
    await this.addEmpty('photos', {
      capacity: { storage: '32Mi' },
      persistentVolumeReclaimPolicy: 'Delete',
    });
    await this.addEmpty('earlier', { claimRef });
    for (const share of ['photos', 'earlier']) {
      const folder = join(this.#root, share, 'files');
      mkdirSync(folder);
      for (const file of ['id', 'own']) writeFileSync(join(folder, file), randomUUID());
      for (const file of ['', 'id', 'own']) chownSync(join(folder, file), 1000, 1000);
    }
    await this.expectGivenBack();
  }

  async expectGivenBack(): Promise<void> {
    const api = this.#namespace.client.resource(persistentVolumes);
    await this.#namespace.until('the foreign volume is as it was', async () => {
      const { spec, status } = await api.get({ name: this.nameOf('photos') });
      return (
        status?.phase === 'Available' &&
        !spec?.claimRef &&
        spec?.persistentVolumeReclaimPolicy === 'Delete'
      );
    });
  }

  /** Checks a refusal, and runs its `kubectl` commands for an empty volume that is Released. */
  async follow(refusal: string, spare = 'spare'): Promise<void> {
    expect(refusal).toContain(`${this.nameOf('photos')}, which is not empty (files)`);
    await this.expectGivenBack();
    const claimRef = { namespace: this.#namespace.name, name: 'former', uid: randomUUID() };
    await this.addEmpty(spare, { claimRef });
    for (const [, command = ''] of refusal.matchAll(/`kubectl ((?:patch|annotate) [^`]*)`/g)) {
      const words = command.replace('NAME', this.nameOf(spare)).replaceAll("'", '').split(' ');
      await this.#namespace.cluster.api.kubectl(words);
    }
  }
}

const COMMON = { profiles: ['hardened'], images: ['node'], onlyInFullRun: true } as const;

const attempt = ({ cluster, name }: TestNamespace, ...args: string[]) =>
  cluster.api.tryOrdinal([...args, ...TIMEOUT, '-n', name]);

const restoreScenario: Scenario = {
  ...COMMON,
  name: 'static-restore',
  withoutController: true,
  alsoWithRestic: true,
  async run(stage) {
    const { db, namespace, location } = stage;
    const shares = new Shares(namespace, stage);
    await shares.addEmpty('first');
    await db.start(1, { claims: { data: { storageClassName: namespace.name } } });
    await namespace.ordinal('backup', location, db.word, '--without-snapshots', ...TIMEOUT);
    await shares.addForeign();

    const verify = ['backup', 'verify', location, '--without-isolation'];
    await namespace.ordinal(...verify, ...TIMEOUT);
    const asked = await attempt(namespace, ...verify, '--storage-class', namespace.name);
    expect(asked.stderr).toContain('which is not empty');
    await shares.expectGivenBack();

    await deleteWithClaims(db);
    await shares.follow((await attempt(namespace, 'restore', location, db.word)).stderr);
    await namespace.ordinal('restore', location, db.word, ...TIMEOUT);
    await db.settled([0]);
  },
};

const ownVolumeScenario: Scenario = {
  ...COMMON,
  name: 'static-own-volume',
  withoutController: true,
  alsoWithRestic: true,
  async run(stage) {
    const { db, namespace, location } = stage;
    const shares = new Shares(namespace, stage);
    await shares.addEmpty('own');
    await shares.addForeign();
    await db.start(1, {
      claims: { data: { storageClassName: namespace.name, volumeName: shares.nameOf('own') } },
    });
    await namespace.ordinal('backup', location, db.word, '--without-snapshots', ...TIMEOUT);
    const saved = db.copyIn(namespace);
    await db.writeData([0]);

    await deleteWithClaims(db);
    expect(await attempt(namespace, 'restore', location, db.word)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('That data was kept'),
    });
    await db.settled([0]);
    await namespace.ordinal('restore', location, db.word, '--in-place', ...TIMEOUT);
    await saved.expectData([0]);
  },
};

const terminatingScenario: Scenario = {
  ...COMMON,
  name: 'restore-terminating',
  withoutController: true,
  async run({ db, namespace, location }) {
    await db.start(2);
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    const saved = db.copyIn(namespace);
    await namespace.kubectl('delete', 'pvc/data-db-1', '--wait=false');
    await db.writeData([0, 1]);
    const { stdout, stderr } = await attempt(namespace, 'restore', location, db.word, '--in-place');
    await saved.expectData([0, 1]);
    await namespace.ordinal(.../`[^`]* (reassign [^`]*)`/.exec(stderr)![1]!.split(' '));
    await namespace.ordinal(.../To undo.*\n.* (restore .*)\n$/.exec(stdout)![1]!.split(' '));
    await db.expectData([0]);
  },
};

const moveScenario: Scenario = {
  ...COMMON,
  name: 'static-move',
  withoutController: true,
  needsPeer: true,
  async run(stage) {
    const { cluster, namespace } = stage;
    const peer = await stage.peerNamespace();
    const shares = new Shares(namespace, stage);
    const db = await new TestSet(peer).start(1);
    await addClass(namespace, 'Immediate');
    await shares.addForeign();
    const move = [
      'move',
      db.word,
      '--to',
      cluster.context,
      '--other-kubeconfig',
      cluster.api.kubeconfig,
      '--storage-class',
      namespace.name,
    ];
    await shares.follow((await attempt(peer, ...move)).stderr);
    expect(db.stops).toEqual([]);
    await peer.ordinal(...move, ...TIMEOUT);
    await db.copyIn(namespace).settled([0]);
  },
};

const addClass = (namespace: TestNamespace, volumeBindingMode: string) =>
  namespace.apply([
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: namespace.name },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode,
    },
  ]);

export async function migrated({ namespace }: TestSet, storageClass: string): Promise<void> {
  await namespace.until(
    'the PVC has the class',
    () => namespace.claim('data-db-0')?.spec?.storageClassName === storageClass,
  );
}

const migrationScenario: Scenario = {
  ...COMMON,
  name: 'static-migration',
  async run(stage) {
    const { db, namespace } = stage;
    const shares = new Shares(namespace, stage);
    await db.start(1);
    await addClass(namespace, 'WaitForFirstConsumer');
    await shares.addForeign();
    await counted('the migration', async () => {
      await db.apply({
        claims: { data: { storageClassName: namespace.name } },
        spec: { volumeMigration: {} },
      });
      const refusal = await namespace.until('the migration is refused', async () => {
        const { items } = await namespace.client
          .resource(events)
          .list({ namespace: namespace.name });
        return items.find(({ message }) => message?.includes('is not empty'))?.message;
      });
      await db.running([0]);
      await shares.follow(refusal);
      await migrated(db, namespace.name);
      await db.settled([0]);
    });
  },
};

export const handWrittenScenarios = [
  restoreScenario,
  ownVolumeScenario,
  terminatingScenario,
  moveScenario,
  migrationScenario,
];
