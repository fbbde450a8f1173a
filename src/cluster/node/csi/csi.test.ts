// Volumes of a CSI driver, from its registration to the end of the pod: the kubelet against the
// fake API, and a driver that speaks the real protocol on real sockets.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type {
  CSIDriverSpec,
  PersistentVolumeSpec,
  PodSpec,
} from '../../../core/api/generated/types.ts';
import { csiDrivers, csiNodes, volumeAttachments } from '../../../core/api/other-resources.ts';
import {
  events,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
} from '../../../core/api/resources.ts';
import { attachmentName } from '../../../core/api/storage/csi-volume.ts';
import { KUBELET_DIRECTORY, pathOnMachine } from '../kubelet-directory.ts';
import {
  AgentHarness,
  isPodConditionTrue,
  NODE_NAME,
  testPod,
  until,
} from '../testing/agent-harness.ts';
import { CAPABILITY } from './csi-messages.ts';
import { startTestDriver, type TestDriver } from './testing/test-driver.ts';

const DRIVER = 'disk.example.com';
const ALL = Object.values(CAPABILITY);

let harness: AgentHarness;
let driver: TestDriver | undefined;
let volumes: string;
let calls: { name: string; request: Record<string, unknown> }[];

beforeEach(async () => {
  harness = new AgentHarness({ abilities: { mounts: true } });
  volumes = mkdtempSync(join(tmpdir(), 'ordinal-csi-'));
  calls = [];
  await harness.startAgent();
});
afterEach(async () => {
  driver?.stop();
  driver = undefined;
  await harness.close();
  rmSync(volumes, { recursive: true });
});

async function install(spec: CSIDriverSpec, capabilities: readonly number[] = []): Promise<void> {
  await harness.client.resource(csiDrivers).create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: DRIVER },
    spec,
  });
  await startDriver(capabilities);
}

async function startDriver(capabilities: readonly number[]): Promise<void> {
  const onMachine = (path: string) => pathOnMachine(path, harness.stateDir);
  const place = `${KUBELET_DIRECTORY}/plugins/${DRIVER}`;
  mkdirSync(onMachine(place), { recursive: true });
  driver = await startTestDriver({
    name: DRIVER,
    nodeId: 'machine-1',
    topology: { 'topology.example.com/zone': 'here' },
    capabilities,
    volumes,
    socketDirectory: onMachine(place),
    endpoint: `${place}/csi.sock`,
    registry: onMachine(`${KUBELET_DIRECTORY}/plugins_registry`),
    pathOf: onMachine,
    mounts: false,
    onCall: (name, request) => calls.push({ name, request: { ...request } }),
  });
  await until('registration', () => called('NotifyRegistrationStatus').length > 0);
}

const called = (name: string) =>
  calls.filter((call) => call.name === name).map(({ request }) => request);

async function createVolume(more: Partial<PersistentVolumeSpec> = {}): Promise<void> {
  const { client } = harness;
  await client.resource(persistentVolumes).create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pv' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      csi: { driver: DRIVER, volumeHandle: 'vol-1', volumeAttributes: { tier: 'fast' } },
      ...more,
    },
  });
  const claim = await client.resource(persistentVolumeClaims).create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', namespace: 'default' },
    spec: { volumeName: 'pv' },
  });
  const status = { phase: 'Bound', capacity: { storage: '1Gi' } };
  await client.resource(persistentVolumeClaims).updateStatus({ ...claim, status });
}

const CLAIM = { name: 'data', persistentVolumeClaim: { claimName: 'data' } };
const MOUNT = [{ name: 'data', mountPath: '/data' }];

const createPod = (name: string, volume: object = CLAIM, spec: Partial<PodSpec> = {}) => {
  const containers = [{ name: 'main', image: 'host', command: ['run'], volumeMounts: MOUNT }];
  const all = { containers, volumes: [{ name: 'data', ...volume }], ...spec };
  return harness.client.resource(pods).create(testPod(name, all));
};
const ready = (name: string) =>
  harness.untilPod(name, 'is ready', (pod) => isPodConditionTrue(pod, 'Ready'));
const hostPath = () =>
  harness.runtime
    .container('main')
    .config.mounts.find(({ containerPath }) => containerPath === '/data')?.hostPath ?? '';

async function removePod(name: string): Promise<void> {
  await harness.client.resource(pods).delete({ namespace: 'default', name });
  await until(`the end of ${name}`, () => harness.pod(name) === undefined);
}

test("a registered CSI driver appears in the CSINode and in the node's labels and annotations", async () => {
  await install({ attachRequired: false });
  expect(called('NotifyRegistrationStatus')).toEqual([{ pluginRegistered: true }]);
  const { api } = harness;
  expect(api.get(csiNodes, { name: NODE_NAME })?.spec.drivers).toEqual([
    {
      name: DRIVER,
      nodeID: 'machine-1',
      topologyKeys: ['topology.example.com/zone'],
      allocatable: { count: 7 },
    },
  ]);
  const { labels, annotations } = api.get(nodes, { name: NODE_NAME })?.metadata ?? {};
  expect(labels).toMatchObject({ 'topology.example.com/zone': 'here' });
  expect(annotations).toEqual({
    'csi.volume.kubernetes.io/nodeid': `{"${DRIVER}":"machine-1"}`,
  });
  driver?.stop();
  await until('its end', () => api.get(csiNodes, { name: NODE_NAME })?.spec.drivers.length === 0);
});

test('a volume is staged once and published for each pod, then unpublished and unstaged', async () => {
  await install({ attachRequired: false, podInfoOnMount: true }, [CAPABILITY.STAGE_UNSTAGE_VOLUME]);
  await createVolume();
  await createPod('first');
  await ready('first');
  writeFileSync(join(hostPath(), 'file'), 'kept');
  expect(readFileSync(join(volumes, 'vol-1/file'), 'utf8')).toBe('kept');
  const [staged] = called('NodeStageVolume');
  const staging = `${KUBELET_DIRECTORY}/plugins/kubernetes.io/csi/${DRIVER}/`;
  expect(staged?.['stagingTargetPath']).toMatch(new RegExp(`^${staging}[0-9a-f]{64}/globalmount$`));
  expect(called('NodePublishVolume')).toMatchObject([
    {
      volumeId: 'vol-1',
      stagingTargetPath: staged?.['stagingTargetPath'],
      volumeCapability: { mount: {}, accessMode: { mode: 1 } },
      volumeContext: {
        tier: 'fast',
        'csi.storage.k8s.io/pod.name': 'first',
        'csi.storage.k8s.io/ephemeral': 'false',
      },
    },
  ]);
  await createPod('second');
  await ready('second');
  await removePod('first');
  expect(called('NodeUnpublishVolume')).toHaveLength(1);
  expect(called('NodeUnstageVolume')).toEqual([]);
  await removePod('second');
  expect(called('NodeUnpublishVolume')).toHaveLength(2);
  expect(called('NodeUnstageVolume')).toHaveLength(1);
  expect(readFileSync(join(volumes, 'vol-1/file'), 'utf8')).toBe('kept');
});

test('a raw block volume is published under volumeDevices, and appears as a device in the container', async () => {
  await install({ attachRequired: false }, [CAPABILITY.STAGE_UNSTAGE_VOLUME]);
  await createVolume({ volumeMode: 'Block' });
  const devices = [{ name: 'data', devicePath: '/dev/xvda' }];
  const container = { name: 'main', image: 'host', command: ['run'], volumeDevices: devices };
  await createPod('first', CLAIM, { containers: [container] });
  await ready('first');
  const { mounts } = harness.runtime.container('main').config;
  const device = mounts.find(({ containerPath }) => containerPath === '/dev/xvda');
  const uid = harness.pod('first')?.metadata.uid ?? '';
  const place = 'plugins/kubernetes.io/csi/volumeDevices';
  const hostPath = join(harness.stateDir, place, 'publish/pv', uid);
  expect(device).toEqual({ hostPath, containerPath: '/dev/xvda', readOnly: false, isDevice: true });
  const volumeCapability = { block: {}, accessMode: { mode: 1 } };
  const stagingTargetPath = `${KUBELET_DIRECTORY}/${place}/staging/pv`;
  const targetPath = `${KUBELET_DIRECTORY}/${place}/publish/pv/${uid}`;
  expect(called('NodeStageVolume')).toMatchObject([{ stagingTargetPath, volumeCapability }]);
  expect(called('NodePublishVolume')).toMatchObject([{ targetPath, volumeCapability }]);
  await removePod('first');
  expect(called('NodeUnpublishVolume')).toMatchObject([{ targetPath }]);
  expect(called('NodeUnstageVolume')).toMatchObject([{ stagingTargetPath }]);
  expect(existsSync(join(harness.stateDir, place, 'publish/pv'))).toBe(false);
});

test("a pod waits until its volume is attached, and the volume stays in the node's volumesInUse until unmounted", async () => {
  await install({}, []);
  await createVolume();
  await createPod('web');
  await harness.advance(2000);
  expect(called('NodePublishVolume')).toEqual([]);
  const name = attachmentName({ driver: DRIVER, volumeHandle: 'vol-1' }, NODE_NAME);
  const api = harness.client.resource(volumeAttachments);
  const attachment = await api.create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name },
    spec: { attacher: DRIVER, nodeName: NODE_NAME, source: { persistentVolumeName: 'pv' } },
  });
  const status = { attached: true, attachmentMetadata: { device: '/dev/x' } };
  await api.updateStatus({ ...attachment, status });
  await harness.advance(10_000);
  await ready('web');
  expect(called('NodePublishVolume')).toMatchObject([{ publishContext: { device: '/dev/x' } }]);
  const inUse = () => harness.api.get(nodes, { name: NODE_NAME })?.status?.volumesInUse;
  expect(inUse()).toEqual([`kubernetes.io/csi/${DRIVER}^vol-1`]);
  expect(harness.api.list(events).map(({ reason }) => reason)).not.toContain('FailedMount');
  await removePod('web');
  expect(inUse()).toBeUndefined();
});

test('a restarted kubelet keeps the volumes of running pods, and unpublishes those of deleted pods', async () => {
  await install({ attachRequired: false }, []);
  await createVolume();
  await createPod('stays');
  await createPod('goes');
  await ready('stays');
  await ready('goes');
  const directory = join(harness.stateDir, 'pods', harness.pod('goes')?.metadata.uid ?? '');
  await harness.stopAgent();
  driver?.stop();
  await harness.client
    .resource(pods)
    .delete({ namespace: 'default', name: 'goes' }, { gracePeriodSeconds: 0 });
  calls = [];
  await harness.startAgent();
  await harness.advance(70_000);
  await ready('stays');
  // Nobody but the driver may take its volume away.
  expect(existsSync(directory)).toBe(true);
  await startDriver([]);
  await harness.advance(6000);
  await until('the rest to go', () => !existsSync(directory));
  expect(called('NodeUnpublishVolume')).toHaveLength(1);
  expect(called('NodePublishVolume')).toEqual([]);
});

test('a volume that its driver has expanded is also expanded on the node', async () => {
  await install({ attachRequired: false }, ALL);
  await createVolume();
  await createPod('web');
  await ready('web');
  const { client, api } = harness;
  const claim = { namespace: 'default', name: 'data' };
  const larger = { spec: { capacity: { storage: '2Gi' } } };
  await client.resource(persistentVolumes).patch({ name: 'pv' }, { type: 'merge', body: larger });
  const pending = [{ type: 'FileSystemResizePending', status: 'True' }];
  const body = {
    status: { conditions: pending, allocatedResourceStatuses: { storage: 'NodeResizePending' } },
  };
  await client
    .resource(persistentVolumeClaims)
    .patch({ ...claim, subresource: 'status' }, { type: 'merge', body });
  await harness.advance(61_000);
  await until('the growth', () => called('NodeExpandVolume').length > 0);
  expect(called('NodeExpandVolume')).toMatchObject([{ capacityRange: { requiredBytes: 2 ** 31 } }]);
  const status = () => api.get(persistentVolumeClaims, claim)?.status;
  await until('the new size', () => status()?.capacity?.['storage'] === '2Gi');
  expect(status()).toEqual({ phase: 'Bound', capacity: { storage: '2Gi' } });
});

test('an inline volume is created for its pod, with its Secret', async () => {
  await install({ volumeLifecycleModes: ['Ephemeral'], podInfoOnMount: true }, ALL);
  await harness.client.resource(secrets).create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'key', namespace: 'default' },
    data: { password: Buffer.from('sésame').toString('base64') },
  });
  const nodePublishSecretRef = { name: 'key' };
  await createPod(
    'web',
    { csi: { driver: DRIVER, nodePublishSecretRef } },
    { securityContext: { fsGroup: 77 } },
  );
  await ready('web');
  expect(called('NodeStageVolume')).toEqual([]);
  expect(called('NodePublishVolume')).toMatchObject([
    {
      secrets: { password: 'sésame' },
      volumeCapability: { mount: { volumeMountGroup: '77' }, accessMode: { mode: 7 } },
      volumeContext: { 'csi.storage.k8s.io/ephemeral': 'true' },
    },
  ]);
  await createVolume();
  await createPod('other');
  const refused = () =>
    harness.api.list(events).find(({ reason }) => reason === 'FailedMount')?.message;
  await harness.advance(1000);
  expect(await until('an event', refused)).toContain(
    `volume mode "Persistent" not supported by driver ${DRIVER} (only supports ["Ephemeral"])`,
  );
});
