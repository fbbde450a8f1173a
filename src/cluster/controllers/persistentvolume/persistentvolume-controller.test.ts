// What the binder writes, write by write. Its answers to users are proven against the real server
// in test/controllers/volumes.test.ts.
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  events,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi, type FakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { createPersistentVolumeController } from './persistentvolume-controller.ts';
import { ExpansionRefusedError, type VolumeBackend } from './volume-backend.ts';

const namespace = 'shop';
const claimName = { namespace, name: 'data' };
let clock: ManualClock;
let api: FakeApi;
let client: Client;
let running: Runnable[];
/** How many times deleting a volume's data fails. */
let failures: number;
/** Volumes grow only when no pod has them. */
let isInUse: boolean;
/** Names of the volumes whose data were removed. */
let removed: string[];

const backend: VolumeBackend = {
  create: async () => ({}),
  async grow(_volume, storage) {
    if (storage.endsWith('Ti')) throw new ExpansionRefusedError('too large');
    return !isInUse;
  },
  async delete(volume) {
    if (failures-- > 0) throw new Error('the disk is busy');
    removed.push(nameOf(volume));
  },
};

beforeEach(async () => {
  failures = 0;
  isInUse = false;
  removed = [];
  clock = new ManualClock();
  const random = seededRandom(1);
  api = createFakeApi({ clock, random });
  client = createClient(api.transport);
  const logger = silentLogger;
  const informers = createInformerFactory({ client, clock, random, logger });
  const controller = createPersistentVolumeController(
    { client, informers, clock, random, logger },
    { volumesDirectory: '/volumes', backend },
  );
  running = [controller, informers];
  await informers.start();
  await controller.start();
  await settle();
});

afterEach(async () => {
  for (const part of running) await part.stop();
});

async function converge(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) {
    await settle();
    clock.advance(20);
  }
  await settle();
}

/** What was written to claims and volumes so far, in order, each as a few words. */
function writes(): string[] {
  return api.requests.flatMap(({ method, path, body }) => {
    if (method !== 'PUT') return [];
    const isVolume = path.includes('/persistentvolumes/');
    const isStatus = path.endsWith('/status');
    const written = body as PersistentVolume & PersistentVolumeClaim;
    if (isVolume && isStatus) return [`volume phase ${written.status?.phase}`];
    if (isVolume) {
      const { claimRef, capacity } = written.spec ?? {};
      return [`volume for ${claimRef?.name} of ${capacity?.['storage']}`];
    }
    if (!isStatus) return [`claim of ${written.spec?.volumeName}`];
    const { phase, capacity, conditions = [] } = written.status ?? {};
    const types = conditions.map(({ type, status }) => `${type}=${status}`);
    return [['claim', phase, capacity?.['storage'], ...types].join(' ')];
  });
}

async function createClass(parts: Partial<StorageClass>): Promise<void> {
  const storageClass = { provisioner: 'example.com/disk', ...parts };
  const metadata = { name: 'disk' };
  await client
    .resource(storageClasses)
    .create({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, ...storageClass });
}

async function createVolume(name: string, spec: PersistentVolume['spec'] = {}): Promise<void> {
  await client.resource(persistentVolumes).create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'disk',
      ...spec,
    },
  });
  await converge();
}

async function createClaim(spec: PersistentVolumeClaim['spec'] = {}): Promise<void> {
  await client.resource(persistentVolumeClaims).create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: claimName,
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'disk',
      resources: { requests: { storage: '1Gi' } },
      ...spec,
    },
  });
  await converge();
}

async function request(storage: string): Promise<void> {
  const body = { spec: { resources: { requests: { storage } } } };
  await client.resource(persistentVolumeClaims).patch(claimName, { type: 'merge', body });
  await converge();
}

const claimStatus = () => api.get(persistentVolumeClaims, claimName)?.status;

const reasons = async () => {
  clock.advance(1000);
  await settle();
  return api.list(events, namespace).map(({ type, reason }) => `${type} ${reason}`);
};

describe('binding', () => {
  it("SS-861: writes the volume, the volume's phase, the PVC and the PVC's phase, in this order", async () => {
    await createVolume('a');
    expect(writes()).toEqual(['volume phase Available']);
    await createClaim();
    expect(writes().slice(1)).toEqual([
      'volume for data of 1Gi',
      'volume phase Bound',
      'claim of a',
      'claim Bound 1Gi',
    ]);
  });

  it.each([1, 2, 3, 4])(
    'SS-861: a binding that fails at write %s is completed by a retry',
    async (nth) => {
      await createVolume('a');
      let count = 0;
      api.beforeRequest = ({ method }) => {
        if (method === 'PUT' && ++count === nth) throw new Error('connection lost');
      };
      await createClaim();
      clock.advance(60_000);
      await converge();
      expect(count).toBe(5);
      expect(claimStatus()).toMatchObject({ phase: 'Bound', capacity: { storage: '1Gi' } });
      expect(api.get(persistentVolumes, { name: 'a' })?.status?.phase).toBe('Bound');
    },
  );
});

async function createNode(): Promise<void> {
  const labels = { 'kubernetes.io/hostname': 'machine' };
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n', labels } };
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  const created = await client.resource(nodes).create(node);
  await client.resource(nodes).updateStatus({ ...created, status: ready });
}

describe('the end of a claim', () => {
  it('SS-869: the reclaim policy Delete removes the data and the volume, and a failure is retried', async () => {
    await createNode();
    await createClass({ provisioner: 'ordinal.dev/local' });
    await createClaim();
    const volume = nameOf(assertDefined(api.list(persistentVolumes)[0], 'volume'));
    failures = 1;
    let phases: (string | undefined)[] = [];
    api.beforeRequest = ({ method, path, body }) => {
      if (method !== 'PUT' || !path.includes('/persistentvolumes/')) return;
      phases = [...phases, (body as PersistentVolume).status?.phase];
    };
    await client.resource(persistentVolumeClaims).delete(claimName);
    await converge();
    clock.advance(60_000);
    await converge();
    expect(phases).toEqual(['Released', 'Failed']);
    expect(removed).toEqual([volume]);
    expect(api.list(persistentVolumes)).toEqual([]);
  });
});

it.for(['k8s.io/minikube-hostpath', 'rancher.io/local-path', 'docker.io/hostpath'])(
  'a PVC whose StorageClass has the provisioner %s is provisioned locally',
  async (provisioner) => {
    await createNode();
    await createClass({ provisioner });
    await createClaim();
    expect(claimStatus()?.phase).toBe('Bound');
  },
);

describe('growth', () => {
  it('SS-874: a local volume is expanded, and its PVC is Resizing until its capacity is updated', async () => {
    await createNode();
    await createClass({ provisioner: 'ordinal.dev/local', allowVolumeExpansion: true });
    await createClaim();
    const before = writes().length;
    await request('3Gi');
    expect(writes().slice(before)).toEqual([
      'claim Bound 1Gi Resizing=True',
      'volume for data of 3Gi',
      'claim Bound 3Gi',
    ]);
    expect(await reasons()).toContain('Normal VolumeResizeSuccessful');
  });

  it("SS-874: a resize that waits for a pod is reported once, and then updates the PVC's capacity", async () => {
    await createNode();
    await createClass({ provisioner: 'ordinal.dev/local', allowVolumeExpansion: true });
    await createClaim();
    isInUse = true;
    await request('3Gi');
    await request('2Gi');
    for (let check = 0; check < 3; check++) {
      clock.advance(2000);
      await converge();
    }
    expect(claimStatus()?.conditions).toMatchObject([{ type: 'FileSystemResizePending' }]);
    const told = api.requests.filter(({ path }) => path.includes('/events'));
    expect(told.filter(({ body }) => JSON.stringify(body).includes('ResizeRequired'))).toHaveLength(
      1,
    );
    isInUse = false;
    clock.advance(2000);
    await converge();
    expect(claimStatus()).toMatchObject({ capacity: { storage: '3Gi' } });
    expect(claimStatus()?.conditions ?? []).toEqual([]);
  });

  it('SS-874: a refused expansion is reported and not retried, and succeeds after the request is reduced', async () => {
    await createNode();
    await createClass({ provisioner: 'ordinal.dev/local', allowVolumeExpansion: true });
    await createClaim();
    await request('500Ti');
    const refused = {
      capacity: { storage: '1Gi' },
      allocatedResources: { storage: '500Ti' },
      allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' },
      conditions: [{ type: 'ControllerResizeError', status: 'True', message: 'too large' }],
    };
    expect(claimStatus()).toMatchObject(refused);
    expect(await reasons()).toContain('Warning VolumeResizeFailed');
    const before = writes().length;
    clock.advance(60_000);
    await converge();
    expect(writes().slice(before)).toEqual([]);
    await request('2Gi');
    expect(claimStatus()).toEqual({
      ...claimStatus(),
      capacity: { storage: '2Gi' },
      allocatedResources: { storage: '2Gi' },
      allocatedResourceStatuses: undefined,
      conditions: undefined,
    });
    await request('500Ti');
    await request('2Gi');
    expect(claimStatus()).toEqual({
      phase: 'Bound',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '2Gi' },
    });
  });

  it('SS-874: a third-party volume is not expanded, and its PVC gets the event ExternalExpanding', async () => {
    await createClass({ allowVolumeExpansion: true });
    await createVolume('a');
    await createClaim();
    const before = writes().length;
    await request('3Gi');
    expect(writes().slice(before)).toEqual([]);
    expect(claimStatus()?.capacity).toEqual({ storage: '1Gi' });
    expect(await reasons()).toContain('Normal ExternalExpanding');
  });
});

it('provisions no volume for a PVC with a selector, and records why', async () => {
  await createClass({ provisioner: 'ordinal.dev/local' });
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  await client
    .resource(nodes)
    .create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' }, status });
  await createClaim({ selector: { matchLabels: { holds: 'orders' } } });
  expect(await reasons()).toEqual(['Warning ProvisioningFailed']);
  expect(api.list(events, namespace)[0]?.message).toContain('selector is not supported');
  expect(api.list(persistentVolumes)).toEqual([]);
});
