// Proofs that no data are lost on the way to another storage class, whatever write fails: on a fake
// API, with volumes that remember what was written.
import { describe, expect, it } from 'vitest';
import { type KubernetesObject, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { conflict, statusError } from '../../../core/api/meta/status-error.ts';
import type { AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { dataOriginOf } from '../../../core/api/ordinal/data-origin.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../../../core/api/resources.ts';
import type { TransportRequest } from '../../../core/client/transport.ts';
import { MIN_READY_MS } from '../../../core/workload/plan/working-pods.ts';
import { PERMISSIONS } from '../../../operator/install/permissions.ts';
import { OLD_VOLUME_ANNOTATION } from '../plan/claims.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ABANDONED_ANNOTATION } from '../plan/volumes/abandoned-migration.ts';
import { COPIED_ANNOTATION, MIGRATION_SET_ANNOTATION } from '../plan/volumes/migration.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';
import { Cluster, OURS } from './migration-cluster.fixture.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const readContext = () =>
  Promise.resolve({ exitCode: 0, output: 'system_u:system_r:container_t:s0:c1,c2\0' });
const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates, readContext));

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

const isOfEngine = ({ method, path, query, body }: TransportRequest) =>
  method !== 'GET' &&
  !path.includes('/events') &&
  !path.includes('/ordinalsets') &&
  !path.endsWith('/status') &&
  query?.['fieldManager'] !== OURS.fieldManager &&
  (body as { gracePeriodSeconds?: number } | undefined)?.gracePeriodSeconds !== 0;

const helperContainer = () =>
  kit.api.get(pods, { namespace, name: 'data-web-0-next' })?.spec?.containers[0];
const isCopying = () => helperContainer()?.name === 'copy';

const templateOf = (storageClassName: string) => {
  const { spec, ...claim } = claimTemplate('data');
  return [{ ...claim, spec: { ...spec, storageClassName } }];
};

/**
 * Moves a member to the class `fast`; the nth write of the controller fails. False: there is none.
 */
async function migrate(nth: number, when: 'beforeRequest' | 'beforeReply'): Promise<boolean> {
  const cluster = new Cluster(kit);
  const volumeMigration = { image: 'busybox' };
  await kit.create({
    replicas: 1,
    volumeMigration,
    volumeClaimTemplates: templateOf('slow'),
  } as object);
  await cluster.turn();
  expect(cluster.written).toBe('x');
  const claim = () => kit.api.get(persistentVolumeClaims, { namespace, name: 'data-web-0' })!;
  const oldUid = uidOf(claim());
  const own = {
    labels: { 'recurring-job.longhorn.io/daily': 'enabled' },
    annotations: { 'k8up.io/backup': 'true' },
  };
  const annotations = { ...own.annotations, [SELECTED_NODE]: 'old-node' };
  const patch = { type: 'merge', body: { metadata: { ...own, annotations } } } as const;
  await kit.client
    .resource(persistentVolumeClaims)
    .patch({ namespace, name: 'data-web-0' }, patch, OURS);
  let left = nth;
  kit.api[when] = (request) => {
    if (isOfEngine(request) && --left === 0) throw new Error('the connection broke');
  };
  await kit.change(({ spec }) => {
    if (spec) spec.volumeClaimTemplates = templateOf('fast');
  });
  const isDone = () =>
    kit.api
      .list(persistentVolumeClaims, namespace)
      .map(({ spec }) => spec?.storageClassName)
      .join() === 'fast' &&
    kit.api.list(persistentVolumes).length === 1 &&
    kit.set().status?.conditions?.[0]?.reason === 'Complete';
  for (let turn = 0; turn < 60 && !isDone(); turn++) {
    await cluster.turn();
    if (claim()?.metadata.annotations?.[OLD_VOLUME_ANNOTATION]) await kit.pass(MIN_READY_MS);
  }
  expect(isDone(), `write ${nth} fails (${when})`).toBe(true);
  expect(cluster.contents.get(cluster.volumeOf('data-web-0'))).toBe(cluster.written);
  // Backups recognize the data by this.
  expect(dataOriginOf(claim()).claims).toEqual([uidOf(claim()), oldUid]);
  expect(claim().metadata).toMatchObject(own);
  expect(claim().metadata.annotations).not.toHaveProperty([SELECTED_NODE]);
  return left <= 0;
}

it.each(['beforeRequest', 'beforeReply'] as const)(
  'OS-406, OS-423: a migration loses no data and no label, whichever write of the controller fails (%s)',
  async (when) => {
    let nth = 1;
    while (await migrate(nth, when)) {
      nth++;
      await kit.stop();
      await kit.start();
    }
    expect(nth).toBeGreaterThan(10);
  },
  60_000,
);

it('OS-406: the new PVC changes once more, so that Kubernetes repeats a binding that has failed', async () => {
  const cluster = new Cluster(kit);
  await kit.create({ replicas: 1, volumeMigration: {}, volumeClaimTemplates: templateOf('slow') });
  await cluster.turn();
  const writes: string[] = [];
  kit.api.beforeRequest = (request) => {
    if (isOfEngine(request) && /claims(\/data-web-0)?$/.test(request.path))
      writes.push(request.method);
  };
  await kit.change(({ spec }) => void (spec!.volumeClaimTemplates = templateOf('fast')));
  for (let turn = 0; turn < 30 && cluster.written === 'x'; turn++) await cluster.turn();
  expect(writes.slice(writes.indexOf('DELETE'))).toEqual(['DELETE', 'POST', 'PUT']);
  await kit.pass(MIN_READY_MS);
  const { metadata } = kit.api.get(persistentVolumeClaims, { namespace, name: 'data-web-0' })!;
  expect(metadata.annotations).not.toHaveProperty(['apps.ordinal.dev/awaited-binding']);
});

it("OS-405: a member keeps running, and an event gives the cause, if the migration's helper pod is refused", async () => {
  const cluster = new Cluster(kit);
  const volumeMigration = { image: 'busybox' };
  const spec = { replicas: 1, volumeMigration, volumeClaimTemplates: templateOf('slow') };
  await kit.create(spec as object);
  await cluster.turn();
  kit.refuse(/^POST pods\/data-web-0-next$/, () => new Error('runAsUser is forbidden'));
  await kit.change((set) => {
    if (set.spec) set.spec.volumeClaimTemplates = templateOf('fast');
  });
  for (let turn = 0; turn < 5; turn++) await cluster.turn();
  expect(kit.pod('web-0').metadata.deletionTimestamp).toBeUndefined();
  expect(cluster.written).toBe('x');
  expect(await kit.eventTexts()).toContainEqual(expect.stringContaining('runAsUser is forbidden'));
});

it('OS-421: a target volume that already has files is left unchanged, and the migration is not retried', async () => {
  const cluster = new Cluster(kit);
  const volumeMigration = { image: 'busybox' };
  await kit.create({
    replicas: 1,
    volumeMigration,
    volumeClaimTemplates: templateOf('slow'),
  } as object);
  await cluster.turn();
  cluster.oldFiles = 'photos';
  await kit.change(({ spec }) => {
    if (spec) spec.volumeClaimTemplates = templateOf('fast');
  });
  for (let turn = 0; turn < 15; turn++) await cluster.turn();
  expect([...cluster.contents.values()]).toEqual(['x', 'photos']);
  expect(kit.api.list(persistentVolumeClaims, namespace).map(nameOf)).toEqual(['data-web-0']);
  expect(await kit.eventTexts()).toContainEqual(
    expect.stringContaining('volume-1, which is not empty (photos)'),
  );
});

it('OS-407: nothing of a copy is left when its member is scaled away meanwhile', async () => {
  const cluster = new Cluster(kit);
  const volumeMigration = { image: 'busybox' };
  const spec = { replicas: 1, volumeMigration, volumeClaimTemplates: templateOf('slow') };
  await kit.create(spec as object);
  await cluster.turn();
  await kit.change(({ spec: now }) => {
    if (now) now.volumeClaimTemplates = templateOf('fast');
  });
  const names = (resource: typeof persistentVolumeClaims | typeof pods) =>
    kit.api.list<KubernetesObject>(resource, namespace).map(nameOf);
  for (let turn = 0; turn < 20 && !isCopying(); turn++) await cluster.turn();
  expect(names(persistentVolumeClaims)).toEqual(['data-web-0', 'data-web-0-next']);
  await kit.change(({ spec: now }) => {
    if (now) now.replicas = 0;
  });
  for (let turn = 0; turn < 5; turn++) await cluster.turn();
  expect([...names(pods), ...names(persistentVolumeClaims)]).toEqual(['data-web-0']);
  expect(cluster.contents.get(cluster.volumeOf('data-web-0'))).toBe(cluster.written);
});

it('OS-405: a member stays up while the image is missing, and a corrected image is used', async () => {
  const cluster = new Cluster(kit);
  const spec = { replicas: 1, volumeClaimTemplates: templateOf('slow') };
  await kit.create({ ...spec, volumeMigration: { image: 'absent' } } as object);
  await cluster.turn();
  await kit.change(({ spec: now }) => {
    if (now) now.volumeClaimTemplates = templateOf('fast');
  });
  for (let turn = 0; turn < 8; turn++) await cluster.turn();
  expect(helperContainer()).toMatchObject({ image: 'absent' });
  expect(cluster.written).toBe('x');
  expect(kit.pod('web-0').metadata.deletionTimestamp).toBeUndefined();

  await kit.change(({ spec: now }) => {
    if (now) now.volumeMigration = { image: 'busybox' };
  });
  for (let turn = 0; turn < 30 && cluster.written === 'x'; turn++) await cluster.turn();
  expect(cluster.contents.get(cluster.volumeOf('data-web-0'))).toBe('xx');
  const claim = kit.api.get(persistentVolumeClaims, { namespace, name: 'data-web-0' });
  expect(claim?.spec?.storageClassName).toBe('fast');
});

it('OS-405: the trial beside a running member has its SELinux level', async () => {
  const cluster = new Cluster(kit);
  cluster.stuckStep = 'check';
  await kit.create({ replicas: 1, volumeMigration: {}, volumeClaimTemplates: templateOf('slow') });
  await cluster.turn();
  await kit.change(({ spec }) => {
    if (spec) spec.volumeClaimTemplates = templateOf('fast');
  });
  for (let turn = 0; turn < 6; turn++) await cluster.turn();
  expect(helperContainer()).toMatchObject({
    name: 'check',
    securityContext: { seLinuxOptions: { level: 's0:c1,c2' } },
  });
});

describe('OS-422: a migration whose copy does not begin', () => {
  const claim = () => kit.api.get(persistentVolumeClaims, { namespace, name: 'data-web-0' })!;
  const edit = (fields: Partial<AnySetSpec>) =>
    kit.change(({ spec }) => void Object.assign(spec!, fields));
  const withPodSpec = (fields: object) => {
    const { template } = kit.set().spec!;
    return edit({ template: { ...template, spec: { ...template.spec!, ...fields } } });
  };
  const turns = async (cluster: Cluster, count: number) => {
    for (let turn = 0; turn < count; turn++) await cluster.turn();
  };

  async function stopForCopy(): Promise<Cluster> {
    const cluster = new Cluster(kit);
    cluster.stuckStep = 'copy';
    const volumeClaimTemplates = templateOf('slow');
    await kit.create({
      replicas: 1,
      progressDeadlineSeconds: 60,
      volumeMigration: {},
      volumeClaimTemplates,
    });
    await cluster.turn();
    await edit({ volumeClaimTemplates: templateOf('fast') });
    // The time before the stop does not count.
    kit.clock.advance(100_000);
    await turns(cluster, 8);
    expect([isCopying(), kit.podNames()]).toEqual([true, ['data-web-0-next']]);
    return cluster;
  }

  async function abandon(): Promise<Cluster> {
    const cluster = await stopForCopy();
    await kit.restart();
    kit.clock.advance(60_000);
    await turns(cluster, 6);
    expect([cluster.written, kit.podNames()]).toEqual(['xx', ['web-0']]);
    cluster.stuckStep = '';
    return cluster;
  }

  it('is abandoned and reported, and later updates do not try it again', async () => {
    const cluster = await abandon();
    await withPodSpec({ containers: [{ name: 'c', image: 'next' }] });
    await turns(cluster, 8);
    expect([cluster.written, claim().spec?.storageClassName]).toEqual(['xxx', 'slow']);
    expect(kit.api.list(persistentVolumes)).toHaveLength(1);
    expect(kit.set().status?.conditions).toContainEqual(
      expect.objectContaining({ type: 'Stalled', status: 'True', reason: 'MigrationAbandoned' }),
    );
  });

  it.each([
    ['volumeMigration changes', () => edit({ volumeMigration: { image: 'other' } })],
    ['the placement changes', () => withPodSpec({ nodeSelector: { pool: 'both' } })],
    [
      'the class is changed back and forth',
      async () => {
        await edit({ volumeClaimTemplates: templateOf('slow') });
        await edit({ volumeClaimTemplates: templateOf('fast') });
      },
    ],
    [
      'the mark is removed',
      () => {
        const body = { metadata: { annotations: { [ABANDONED_ANNOTATION]: null } } };
        return kit.client
          .resource(persistentVolumeClaims)
          .patch({ namespace, name: 'data-web-0' }, { type: 'merge', body });
      },
    ],
  ])('is tried again when %s', async (_what, change) => {
    const cluster = await abandon();
    await change();
    await turns(cluster, 14);
    expect([cluster.written, claim().spec?.storageClassName]).toEqual(['xxx', 'fast']);
    expect(claim().metadata.annotations).not.toHaveProperty([ABANDONED_ANNOTATION]);
  });

  it('is not abandoned once the copy runs, however long that takes', async () => {
    const cluster = await stopForCopy();
    const own = { name: 'copy', image: '', imageID: '', ready: false, restartCount: 0 };
    const status = { phase: 'Running', containerStatuses: [{ ...own, state: { running: {} } }] };
    await kit.client.resource(pods).updateStatus({ ...kit.pod('data-web-0-next'), status }, OURS);
    kit.clock.advance(600_000);
    await turns(cluster, 3);
    expect(kit.podNames()).toEqual(['data-web-0-next']);
  });
});

describe("OS-420: annotations that a tenant writes change nobody else's volume", () => {
  const victim = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: 'victim',
      annotations: { 'apps.ordinal.dev/former-reclaim-policy': 'Delete' },
    },
    spec: {
      persistentVolumeReclaimPolicy: 'Retain',
      claimRef: { namespace: 'other', name: 'data-web-0', uid: 'theirs' },
    },
  };
  const expectUntouched = async (cluster: Cluster) => {
    const before = await kit.client.resource(persistentVolumes).create(victim, OURS);
    for (let turn = 0; turn < 6; turn++) await cluster.turn();
    expect(kit.api.get(persistentVolumes, { name: 'victim' })).toEqual(before);
  };

  it('an old-volume annotation in a claim template has no effect on the volume that it names', async () => {
    const metadata = { name: 'data', annotations: { [OLD_VOLUME_ANNOTATION]: 'victim Delete' } };
    const volumeClaimTemplates = templateOf('slow').map((claim) => ({ ...claim, metadata }));
    await kit.create({ replicas: 1, volumeClaimTemplates });
    await expectUntouched(new Cluster(kit));
  });

  it('a PVC that is forged to look like a finished copy has no effect on the volume that it names', async () => {
    const annotations = {
      [MIGRATION_SET_ANNOTATION]: 'web',
      [COPIED_ANNOTATION]: 'victim victim Delete',
    };
    const metadata = { namespace, name: 'data-web-0-next', annotations };
    await kit.client.resource(persistentVolumeClaims).create({ ...claimTemplate('x'), metadata });
    await kit.create({ replicas: 1, volumeClaimTemplates: templateOf('slow') });
    await expectUntouched(new Cluster(kit));
    expect(await kit.eventTexts()).toContainEqual(expect.stringContaining('victim is not bound'));
  });
});

describe('OS-407: a migration that is cancelled while its new PVC is unbound', () => {
  const NEXT = 'data-web-0-next';
  const next = () => kit.api.get(persistentVolumeClaims, { namespace, name: NEXT });
  const useClass = (name: string) =>
    kit.change(({ spec }) => void (spec!.volumeClaimTemplates = templateOf(name)));
  const failures = async () =>
    (await kit.eventTexts()).filter((text) => text.startsWith('FailedMigration'));
  const turns = async (cluster: Cluster, count = 8) => {
    for (let turn = 0; turn < count; turn++) await cluster.turn();
  };

  async function begin(unboundClaim = NEXT): Promise<Cluster> {
    const cluster = new Cluster(kit);
    cluster.unboundClaim = unboundClaim;
    await kit.create({
      replicas: 1,
      volumeMigration: {},
      volumeClaimTemplates: templateOf('slow'),
    });
    await cluster.turn();
    await useClass('fast');
    await turns(cluster, 12);
    return cluster;
  }

  it('keeps a hand-written volume that is being bound to that PVC', async () => {
    const cluster = await begin();
    const claimRef = { namespace, name: NEXT, uid: uidOf(next()!) };
    const spec = { persistentVolumeReclaimPolicy: 'Delete', claimRef };
    const metadata = { name: 'theirs' };
    const volumes = kit.client.resource(persistentVolumes);
    await volumes.create({ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec }, OURS);
    await useClass('slow');
    await turns(cluster);
    expect(next()).toBeDefined();

    const bound = { ...next()!, spec: { ...next()!.spec, volumeName: 'theirs' } };
    await kit.client.resource(persistentVolumeClaims).update(bound, OURS);
    await turns(cluster, 20);
    expect([next(), cluster.written]).toEqual([undefined, 'xx']);
    expect((await volumes.get(metadata)).spec?.persistentVolumeReclaimPolicy).toBe('Retain');
  });

  it('deletes that PVC with the permissions that the installed role has for volumes', async () => {
    const cluster = await begin();
    const mayList = PERMISSIONS.ordinalset.some(
      ({ resource, verbs }) => resource === 'persistentvolumes' && verbs.includes('list'),
    );
    if (!mayList) kit.refuse(/^GET .*persistentvolumes$/, () => statusError('Forbidden', 'no'));
    await useClass('slow');
    await turns(cluster);
    expect([next(), await failures()]).toEqual([undefined, []]);
  });

  it('keeps the PVC and says why if volumes cannot be listed, and the member runs', async () => {
    const cluster = await begin();
    kit.refuse(/^GET .*persistentvolumes$/, () => statusError('Forbidden', 'no list'));
    await useClass('slow');
    await turns(cluster);
    expect([nameOf(next()!), cluster.written]).toEqual([NEXT, 'xx']);
    expect(await failures()).toEqual([expect.stringContaining('may not list PersistentVolumes')]);
    // Another migration waits for the PVC, and does not restart the member meanwhile.
    await useClass('fast');
    await turns(cluster);
    await useClass('slow');
    expect([cluster.written, kit.podNames()]).toEqual(['xx', ['web-0']]);

    kit.refuse(/./, undefined);
    await turns(cluster);
    expect(next()).toBeUndefined();
  });

  it('OS-404: a conflict with another controller is no failure', async () => {
    let conflicts = 0;
    kit.api.beforeRequest = (request) => {
      const isUpdate = isOfEngine(request) && request.method === 'PUT';
      if (isUpdate && request.path.endsWith(NEXT) && conflicts++ % 2 === 0)
        throw conflict(persistentVolumeClaims, NEXT, 'the object has been modified');
    };
    const cluster = await begin('');
    await turns(cluster);
    expect([cluster.volumeOf('data-web-0'), conflicts > 2]).toEqual(['volume-1', true]);
    expect(await failures()).toEqual([]);
  });
});
