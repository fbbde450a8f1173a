import { afterAll, beforeAll, expect, test } from 'vitest';
import { dataOriginOf } from '../../../src/core/api/ordinal/data-origin.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  pods,
} from '../../../src/core/api/resources.ts';
import { systemClock } from '../../../src/core/base/clock.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { claimNameOf, reassignVolume } from '../../../src/tools/reassign/reassign-volume.ts';

const namespace = 'default';
let plane: ControlPlane;
beforeAll(async () => void (plane = await startControlPlane()));
afterAll(() => plane.stop());

const claimNamed = (name: string) =>
  plane.client.resource(persistentVolumeClaims).get({ namespace, name });
const volumeNamed = (name: string) => plane.client.resource(persistentVolumes).get({ name });

/** A PVC and its volume of the same name, which is reclaimed with the PVC. */
async function createBound(name: string): Promise<void> {
  const common = { accessModes: ['ReadWriteOnce' as const], storageClassName: 'by-hand' };
  const size = { storage: '1Mi' };
  const hostPath = { path: '/nowhere' };
  await plane.client.resource(persistentVolumes).create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: { ...common, capacity: size, hostPath, persistentVolumeReclaimPolicy: 'Delete' },
  });
  await plane.client.resource(persistentVolumeClaims).create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: { ...common, resources: { requests: size }, volumeName: name },
  });
  await expect.poll(async () => (await claimNamed(name)).status?.phase).toBe('Bound');
}

function reassign(from: string, to: string, killedAfter?: string) {
  const onStep = (step: string) => {
    if (step === killedAfter) throw new Error('killed');
  };
  const options = { client: plane.client, clock: systemClock, timeoutMs: 60_000, onStep };
  return reassignVolume({ namespace, from, to, release: 'db' }, options);
}

test('reassign resumes after a kill at each step, and the volume is retained until it is bound', async () => {
  await createBound('old');
  const oldUid = (await claimNamed('old')).metadata.uid;
  for (const step of ['retain', 'delete', 'reserve', 'create']) {
    await expect(reassign('old', 'new', step)).rejects.toThrow('killed');
    expect((await volumeNamed('old')).spec?.persistentVolumeReclaimPolicy).toBe('Retain');
    await expect(reassign('old', 'other')).rejects.toThrow('already on its way to new');
  }
  expect(await reassign('old', 'new')).toBe('old');
  expect(await reassign('old', 'new')).toBe('old');
  expect(await claimNamed('new')).toMatchObject({
    metadata: {
      annotations: { 'meta.helm.sh/release-name': 'db', 'helm.sh/resource-policy': 'keep' },
    },
    status: { phase: 'Bound' },
  });
  expect((await volumeNamed('old')).spec?.persistentVolumeReclaimPolicy).toBe('Delete');
  // Backups recognize the data by this.
  expect(dataOriginOf(await claimNamed('new')).claims).toContain(oldUid);
});

test('reassign changes nothing if the new name is taken or invalid, or the PVC is missing or in use', async () => {
  await Promise.all(['used', 'taken'].map(createBound));
  await expect(reassign('used', 'taken')).rejects.toThrow('PVC taken already exists');
  await expect(reassign('used', 'bad-')).rejects.toThrow('is invalid');
  await expect(reassign('absent', 'free')).rejects.toThrow('does not exist');
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'used' } }];
  await plane.client.resource(pods).create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'user' },
    spec: { containers: [{ name: 'main', image: 'none' }], volumes },
  });
  await expect(reassign('used', 'free')).rejects.toThrow('pod user uses PVC used');
  expect((await volumeNamed('used')).spec?.persistentVolumeReclaimPolicy).toBe('Delete');
});

test('a volume reassigned with retain survives the deletion of its new PVC, and can be reassigned back', async () => {
  await createBound('first');
  const options = { client: plane.client, clock: systemClock, timeoutMs: 60_000, onStep() {} };
  await reassignVolume({ namespace, from: 'first', to: 'second', retain: true }, options);
  await plane.client.resource(persistentVolumeClaims).delete({ namespace, name: 'second' });
  await expect.poll(async () => (await volumeNamed('first')).status?.phase).toBe('Released');
  expect(await reassign('second', 'first')).toBe('first');
  expect((await claimNamed('first')).status?.phase).toBe('Bound');
});

async function release(name: string): Promise<void> {
  await createBound(name);
  const body = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
  await plane.client.resource(persistentVolumes).patch({ name }, { type: 'merge', body });
  await plane.client.resource(persistentVolumeClaims).delete({ namespace, name });
  await expect.poll(async () => (await volumeNamed(name)).status?.phase).toBe('Released');
}

async function bindAgain(volume: string, killedAfter?: string) {
  const onStep = (step: string) => {
    if (step === killedAfter) throw new Error('killed');
  };
  const options = { client: plane.client, clock: systemClock, timeoutMs: 60_000, onStep };
  const from = await claimNameOf(plane.client, volume, namespace);
  return await reassignVolume({ namespace, from, to: volume, volume }, options);
}

const createClaim = (name: string, volumeName: string) =>
  plane.client.resource(persistentVolumeClaims).create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'by-hand',
      resources: { requests: { storage: '1Mi' } },
      volumeName,
    },
  });

test('reassign recreates the PVC of a Released volume, also after kills, but never replaces a newer PVC', async () => {
  await release('lost');
  await createClaim('lost', 'another');
  await expect(bindAgain('lost')).rejects.toThrow('PVC lost already exists');
  await expect(claimNameOf(plane.client, 'lost', 'shop')).rejects.toThrow('namespace default');
  await plane.client.resource(persistentVolumeClaims).delete({ namespace, name: 'lost' });
  await expect.poll(() => claimNamed('lost').catch(() => 'gone')).toBe('gone');
  for (const step of ['retain', 'reserve', 'create'])
    await expect(bindAgain('lost', step)).rejects.toThrow('killed');
  expect([await bindAgain('lost'), await bindAgain('lost')]).toEqual(['lost', 'lost']);
  expect((await claimNamed('lost')).status?.phase).toBe('Bound');
});

test('a PVC that names a Released volume is bound to it', async () => {
  await release('named');
  const { uid } = (await createClaim('named', 'named')).metadata;
  expect(await bindAgain('named')).toBe('named');
  expect(await claimNamed('named')).toMatchObject({
    metadata: { uid },
    status: { phase: 'Bound' },
  });
});
