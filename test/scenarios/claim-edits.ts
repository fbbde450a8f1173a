// Scenarios of edited claim templates, and of volumes that cannot be expanded.
import { expect } from 'vitest';
import { askWhy, paste, quotedIn, saveManifest, untilWhy } from './advice/user.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { headlessService, NEEDS_SPACE, sized, TAKE_ALL_SPACE } from './test-set.ts';

/** Creates a copy of the class for local volumes that allows no expansion, and returns its name. */
async function createFixedClass({ cluster, namespace: { name } }: Stage): Promise<string> {
  const text = await cluster.api.kubectl(['get', 'storageclass', cluster.localClass, '-o=json']);
  const fixed = { metadata: { name }, allowVolumeExpansion: false };
  await cluster.api.apply([{ ...(JSON.parse(text) as object), ...fixed }]);
  return name;
}

const template = (metadata: object, spec: object) => ({
  volumeClaimTemplates: [
    { metadata: { name: 'data', ...metadata }, spec: { accessModes: ['ReadWriteOnce'], ...spec } },
  ],
});

const claimEdits: Scenario = {
  name: 'claim-edits',
  profiles: ['hardened'],
  async run(stage) {
    const { cluster, db, namespace } = stage;
    const claims = () => [0, 1].map((ordinal) => namespace.claim(`data-db-${ordinal}`));
    await namespace.apply([headlessService('db')]);
    await db.start(2, { spec: template({ labels: { old: 'x', tier: 'a' } }, sized('32Mi')) });
    const before = db.identities([0, 1]);
    await namespace.kubectl('label', '--overwrite', 'pvc/data-db-1', 'tier=mine');
    await cluster.api.apply([
      {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'VolumeAttributesClass',
        metadata: { name: namespace.name },
        driverName: 'test.ordinal.dev',
        parameters: { iops: '9000' },
      },
    ]);

    const labels = { tier: 'a', backup: 'daily' };
    const annotations = { team: 'shop', 'ordinal.dev/exclude-from-backup': 'true' };
    const faster = { volumeAttributesClassName: namespace.name };
    await db.apply({ spec: template({ labels, annotations }, { ...faster, ...sized('64Mi') }) });
    await cluster.restartController?.();
    await namespace.until('the PVCs have grown', () =>
      claims().every((claim) => claim?.status?.capacity?.['storage'] === '64Mi'),
    );
    // The driver never answers for the class.
    await db.settled([0, 1]);
    if (cluster.kind === 'real') expect(db.identities([0, 1])).toEqual(before);
    const edited = (tier: string) => ({
      metadata: { labels: { old: 'x', tier, backup: 'daily' }, annotations: { team: 'shop' } },
      spec: faster,
    });
    expect(claims()).toMatchObject([edited('a'), edited('mine')]);
    const excluded = () =>
      claims().map((claim) => claim?.metadata.annotations?.['ordinal.dev/exclude-from-backup']);
    expect(excluded()).toEqual([undefined, undefined]);

    const { text } = await askWhy(stage, db.word);
    expect(text).toMatch(
      /driver has not applied the VolumeAttributesClass .* data-db-0, data-db-1/,
    );
    await paste(stage, quotedIn(text));
    await namespace.until(
      'the printed commands have changed the PVCs',
      () =>
        excluded().join() === 'true,true' && !claims().some((claim) => claim?.metadata.labels?.old),
    );
    expect(quotedIn((await askWhy(stage, db.word)).text)).toEqual([]);
  },
};

const largerMigration: Scenario = {
  name: 'migration-to-larger-volume',
  profiles: ['hardened'],
  images: ['node'],
  onlyInFullRun: true,
  async run(stage) {
    const { cluster, db, namespace } = stage;
    await db.start(1, { claims: { data: { storageClassName: await createFixedClass(stage) } } });
    const data = { storageClassName: cluster.localClass, ...sized('64Mi') };
    await counted('the migration', async () => {
      await db.apply({ claims: { data }, spec: { volumeMigration: {} } });
      await db.settled([0]);
    });
    expect(namespace.claim('data-db-0')?.spec).toMatchObject(data);
    expect(await namespace.events('FailedResize')).toEqual([]);
  },
};

const fullVolume = (kind: 'OrdinalSet' | 'StatefulSet'): Scenario => ({
  name: `way-out-of-full-volume-${kind.toLowerCase()}`,
  profiles: ['hardened'],
  images: ['node'],
  onlyInFullRun: true,
  async run(stage) {
    const { db, namespace } = stage;
    const data = { storageClassName: await createFixedClass(stage) };
    await namespace.apply([headlessService('db')]);
    await db.start(2, { kind, container: NEEDS_SPACE, claims: { data } });
    await db.shell(1, TAKE_ALL_SPACE);
    const ballast = await db.shell(1, 'wc -c </data/ballast');
    await namespace.deletePod('db-1');
    const { reasons } = await untilWhy(stage, db.word, [
      'why prints the way to a larger volume',
      ({ text }) => text.includes(' restore '),
    ]);

    if (kind === 'StatefulSet')
      saveManifest(stage, { claims: { data: { ...data, ...sized('64Mi') } } });
    const steps = reasons.find(({ reason }) => reason === 'VolumeFull')?.opens ?? [];
    await paste(
      stage,
      steps.flatMap(({ commands }) => commands),
    );
    await db.settled([0, 1]);
    expect(namespace.claim('data-db-1')?.status?.capacity).toEqual({ storage: '64Mi' });
    expect(await db.shell(1, 'wc -c </data/ballast')).toBe(ballast);
    expect((await askWhy(stage, db.word)).reasons).toEqual([]);
  },
});

export const claimEditScenarios: readonly Scenario[] = [
  claimEdits,
  largerMigration,
  fullVolume('OrdinalSet'),
  fullVolume('StatefulSet'),
];
