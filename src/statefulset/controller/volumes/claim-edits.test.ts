// Proofs of how an edit of a claim template reaches the PVCs that exist.
import { expect, it } from 'vitest';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const kind = ordinalSetKind({ featureGates: new Map(), emulatedVersion: '1.36' });
const kit = useController(DEFAULT_OPTIONS, kind);

interface Template {
  readonly labels?: Record<string, string>;
  readonly annotations?: Record<string, string>;
  readonly storage?: string;
  readonly volumeAttributesClassName?: string;
  readonly storageClassName?: string;
}

function templates({ labels, annotations, storage = '1Gi', ...more }: Template) {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...more };
  return [{ metadata: { name: 'data', labels, annotations }, spec }];
}

const place = (ordinal: number) => ({ namespace, name: `data-web-${ordinal}` });
const claim = (ordinal: number) => kit.api.get(persistentVolumeClaims, place(ordinal))!;
const classOf = (ordinal: number) => claim(ordinal).spec?.volumeAttributesClassName;
const sizeOf = (ordinal: number) => claim(ordinal).spec?.resources?.requests?.['storage'];
const claimWrites = () => kit.writes().filter((text) => text.includes('persistentvolumeclaims'));
const reason = () => kit.set().status?.conditions?.[0]?.reason;

const patchSet = (spec: object) =>
  kit.client
    .resource(kind.resource)
    .patch({ namespace, name: 'web' }, { type: 'merge', body: { spec } });

async function edit(template: Template, more: object = {}) {
  await patchSet({ volumeClaimTemplates: templates(template), ...more });
  await kit.converge();
}

const byHand = (ordinal: number, body: object) =>
  kit.client.resource(persistentVolumeClaims).patch(place(ordinal), { type: 'merge', body });

async function bind(ordinal: number) {
  const status = { phase: 'Bound', capacity: { storage: sizeOf(ordinal) ?? '' } };
  await kit.client.resource(persistentVolumeClaims).updateStatus({ ...claim(ordinal), status });
}

async function start(template: Template = {}, more: object = {}) {
  await kit.create({ replicas: 2, volumeClaimTemplates: templates(template), ...more });
  for (const ordinal of [0, 1]) {
    await bind(ordinal);
    await kit.ready(`web-${ordinal}`);
  }
  kit.writes();
}

function refuseClass(name: string) {
  kit.api.beforeRequest = ({ method, path, body }) => {
    const isWrite = method === 'PUT' && /persistentvolumeclaims\/[^/]+$/.test(path);
    if (isWrite && JSON.stringify(body).includes(`"volumeAttributesClassName":"${name}"`))
      throw statusError('Forbidden', 'exceeded quota');
  };
}

const FAST = { volumeAttributesClassName: 'fast' };

it('OS-416: the class, labels and annotations reach all PVCs, also retained ones, without a restart', async () => {
  await start();
  await edit({}, { replicas: 1 });
  const { uid } = kit.pod('web-0').metadata;
  await edit({ ...FAST, labels: { backup: 'daily' }, annotations: { team: 'shop' } });
  for (const ordinal of [0, 1]) {
    expect(claim(ordinal)).toMatchObject({
      metadata: { labels: { app: 'web', backup: 'daily' }, annotations: { team: 'shop' } },
      spec: FAST,
    });
  }
  expect(kit.pod('web-0').metadata).toMatchObject({ uid });
  expect(kit.pod('web-0').metadata.deletionTimestamp).toBeUndefined();
  expect(kit.set().status?.claimEdits).toBeUndefined();
});

it('OS-416: values that were set by hand stay until an edit changes their key', async () => {
  await start({ ...FAST, labels: { a: '1', b: '1' } });
  await byHand(1, {
    metadata: { labels: { a: 'mine' } },
    spec: { volumeAttributesClassName: 'x' },
  });
  kit.writes();
  await kit.restart();
  await edit({ ...FAST, labels: { a: '1', b: '1' } }, { minReadySeconds: 1 });
  expect(claimWrites()).toEqual([]);
  await edit({ ...FAST, labels: { a: '1', b: '2' } });
  expect([claim(1).metadata.labels, classOf(1)]).toEqual([{ app: 'web', a: 'mine', b: '2' }, 'x']);
  await byHand(1, { metadata: { labels: { b: 'mine' } } });
  await kit.restart();
  await edit({ ...FAST, labels: { a: '2', b: '2' } });
  expect(claim(1).metadata.labels).toEqual({ app: 'web', a: '2', b: 'mine' });
});

it.each([0, 1, 2, 3, 4, 5])(
  'OS-416: an edit and its undoing survive a controller that is killed after %i writes',
  async (allowed) => {
    await start({ labels: { a: '1', b: '1' } });
    await patchSet({ volumeClaimTemplates: templates({ ...FAST, labels: { a: '2', b: '2' } }) });
    let writes = 0;
    kit.api.beforeRequest = ({ method }) => {
      if (method === 'PUT' && ++writes > allowed) throw statusError('InternalError', 'killed');
    };
    await kit.converge();
    await kit.restart(() => {
      kit.api.beforeRequest = undefined;
      return patchSet({ volumeClaimTemplates: templates({ ...FAST, labels: { a: '1', b: '2' } }) });
    });
    for (const ordinal of [0, 1]) {
      expect(claim(ordinal).metadata.labels).toEqual({ app: 'web', a: '1', b: '2' });
      expect(classOf(ordinal)).toBe('fast');
    }
    expect(kit.set().status?.claimEdits).toBeUndefined();
  },
);

it('OS-416: an override reaches only its members, and a stalled edit none', async () => {
  await start();
  const patch = [{ metadata: { name: 'data', labels: { tier: 'hot' } } }];
  await edit({}, { overrides: [{ ordinals: [1], volumeClaimTemplates: patch }] });
  expect([0, 1].map((one) => claim(one).metadata.labels?.['tier'])).toEqual([undefined, 'hot']);
  await edit(FAST, { ordinals: { offline: ['x'] } });
  expect([reason(), classOf(0)]).toEqual(['InvalidSpec', undefined]);
  await edit(FAST, { ordinals: null });
  expect([classOf(0), classOf(1)]).toEqual(['fast', 'fast']);
});

it('OS-417: no key is removed, no class is cleared, and no dangerous key is passed on', async () => {
  await start({ ...FAST, labels: { old: '1' } });
  const before = [claim(0), claim(1)];
  await edit({
    labels: {
      'app.kubernetes.io/instance': 'shop',
      'velero.io/exclude-from-backup': 'true',
      'kustomize.toolkit.fluxcd.io/name': 'shop',
      'applyset.kubernetes.io/part-of': 'shop',
    },
    annotations: {
      'apps.ordinal.dev/replace': 'true',
      'ordinal.dev/exclude-from-backup': 'true',
      'k8up.io/backup': 'false',
      'argocd.argoproj.io/sync-options': 'Prune=true',
      'helm.sh/resource-policy': 'delete',
      'volume.kubernetes.io/selected-node': 'node-1',
      'volume.beta.kubernetes.io/storage-class': 'other',
      'pv.kubernetes.io/bind-completed': 'no',
    },
  });
  await kit.pass(1000);
  expect([claim(0), claim(1)]).toEqual(before);
  expect(reason()).toBe('Complete');
  expect(kit.set().status?.claimEdits).toMatchObject([{ template: 'data', members: '0-1' }]);
});

it('OS-418: a new size and a new class are sent in one write, when it is the turn of the PVC', async () => {
  await start();
  await edit({ ...FAST, storage: '2Gi' });
  expect(claimWrites()).toEqual(['PUT persistentvolumeclaims/data-web-0']);
  expect([sizeOf(0), classOf(0), classOf(1)]).toEqual(['2Gi', 'fast', undefined]);
  await bind(0);
  kit.writes();
  await kit.pass(2500);
  expect(claimWrites()).toEqual(['PUT persistentvolumeclaims/data-web-1']);
  await bind(1);
  await kit.pass(2500);
  // No driver has answered for the class.
  expect([sizeOf(1), classOf(1), reason()]).toEqual(['2Gi', 'fast', 'Complete']);
});

it('OS-418: a refused class holds neither the size, the labels nor the rollout, and is sent again', async () => {
  await start({}, { podManagementPolicy: 'Parallel' });
  refuseClass('fast');
  const template = { spec: { containers: [{ name: 'c', image: 'new' }] } };
  await edit({ ...FAST, storage: '2Gi', labels: { a: '1' } }, { template });
  for (const ordinal of [0, 1]) await bind(ordinal);
  await kit.ready('web-1', 'web-0');
  await kit.pass(2500);
  expect([sizeOf(1), classOf(1), claim(1).metadata.labels?.['a']]).toEqual(['2Gi', undefined, '1']);
  expect([reason(), kit.set().status?.updatedReplicas]).toEqual(['Complete', 2]);
  expect(await kit.eventTexts()).toContain(
    'FailedClaimEdit: PVC data-web-0 cannot get the edit of its claim template: exceeded quota',
  );
  kit.api.beforeRequest = undefined;
  await kit.pass(30_000);
  expect([classOf(0), classOf(1)]).toEqual(['fast', 'fast']);
});

it('OS-404: the volume that a migration leaves gets neither the new size nor the new class', async () => {
  await start({ storageClassName: 'old' }, { volumeMigration: {} });
  await edit({ ...FAST, storageClassName: 'new', storage: '2Gi' });
  for (const ordinal of [0, 1])
    expect([sizeOf(ordinal), classOf(ordinal)]).toEqual(['1Gi', undefined]);
  await kit.phase('web-0', 'Running');
  await kit.pass(31_000);
  // It does not migrate while it is broken, and may need the space to recover.
  expect([sizeOf(0), sizeOf(1)]).toEqual(['2Gi', '1Gi']);
});

it('OS-416: an edit keeps the labels and annotations that others have put on a PVC', async () => {
  await start();
  const others = { labels: { tier: 'gold' }, annotations: { 'backup.example.com/plan': 'hourly' } };
  await byHand(0, { metadata: others });
  await edit({ labels: { team: 'shop' }, annotations: { owner: 'shop' } });
  expect(claim(0).metadata).toMatchObject({
    labels: { ...others.labels, team: 'shop' },
    annotations: { ...others.annotations, owner: 'shop' },
  });
});

it('OS-416: the PVCs of a stopped set stay as they are until it has started', async () => {
  await start();
  await edit({}, { stopped: true });
  await edit({ labels: { team: 'shop' } });
  expect(claim(0).metadata.labels).not.toHaveProperty('team');
  await edit({ labels: { team: 'shop' } }, { stopped: false });
  await kit.ready('web-0', 'web-1');
  expect(claim(0).metadata.labels).toHaveProperty('team');
});
