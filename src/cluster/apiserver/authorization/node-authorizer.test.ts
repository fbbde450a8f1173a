import { generateKeyPairSync } from 'node:crypto';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Status } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createServiceAccountTokenIssuer } from '../identity/service-account-tokens.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';
import { nodeUser } from './node-identity.ts';

const NODES = '/api/v1/nodes';
const DEFAULT = '/api/v1/namespaces/default';
let api: TestApi;

/** Calls as the kubelet of node a. Returns the code and the message after "forbidden: ". */
async function asAgent(line: string, body?: object): Promise<[number, string]> {
  const options = { user: nodeUser('a'), ...(body === undefined ? {} : { body }) };
  const reply = await api.call<Status>(line, options);
  const message = reply.code < 300 ? '' : (reply.body.message ?? '');
  return [reply.code, message.replace(/^.*? is forbidden: /s, '').replace(/^User .*?: /, '')];
}

const container = { name: 'c', image: 'reg.example/app:1' };

async function addPod(name: string, node: string, spec: object = {}) {
  const whole = { nodeName: node, containers: [container], ...spec };
  return api.ok(`POST ${DEFAULT}/pods`, { metadata: { name }, spec: whole });
}

beforeEach(async () => {
  const clock = new ManualClock();
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const issuer = 'https://issuer.example';
  const random = seededRandom(1);
  const tokenIssuer = createServiceAccountTokenIssuer({ key, issuer, clock, random });
  api = await createTestApi({ tokenIssuer });
  for (const name of ['a', 'b']) await api.ok(`POST ${NODES}`, { metadata: { name } });
  for (const name of ['used', 'other']) {
    await api.ok(`POST ${DEFAULT}/secrets`, { metadata: { name } });
    await api.ok(`POST ${DEFAULT}/configmaps`, { metadata: { name } });
  }
  return () => api.store.stop();
});

describe('a kubelet', () => {
  it('API-1105: reads and changes its own Node only', async () => {
    expect((await asAgent(`GET ${NODES}/a`))[0]).toBe(200);
    expect(await asAgent(`GET ${NODES}/b`)).toEqual([
      403,
      "node 'a' cannot read 'b', only its own Node object",
    ]);
    expect(await asAgent(`GET ${NODES}`)).toEqual([
      403,
      "node 'a' cannot read all nodes, only its own Node object",
    ]);
    expect((await asAgent(`GET ${NODES}?fieldSelector=metadata.name%3Da`))[0]).toBe(200);
    expect((await asAgent(`PATCH ${NODES}/a/status`, { status: { phase: 'x' } }))[0]).toBe(200);
    expect(await asAgent(`PATCH ${NODES}/b/status`, { status: { phase: 'x' } })).toEqual([
      403,
      'node "a" is not allowed to modify node "b"',
    ]);
    const taints = [{ key: 'k', effect: 'NoSchedule' }];
    expect(await asAgent(`PATCH ${NODES}/a`, { spec: { taints } })).toEqual([
      403,
      'node "a" is not allowed to modify taints',
    ]);
    const label = (key: string) =>
      asAgent(`PATCH ${NODES}/a`, { metadata: { labels: { [key]: 'x' } } });
    expect((await label('example.com/mine'))[0]).toBe(200);
    expect((await label('kubernetes.io/hostname'))[0]).toBe(200);
    expect(await label('x.node-restriction.kubernetes.io/y')).toEqual([
      403,
      'is not allowed to modify labels: x.node-restriction.kubernetes.io/y',
    ]);
    expect((await label('node-role.kubernetes.io/control-plane'))[0]).toBe(403);
  });

  it('API-1105: lists the pods on its node, reads and deletes only these', async () => {
    await addPod('mine', 'a');
    await addPod('foreign', 'b');
    const list = (node: string) =>
      asAgent(`GET /api/v1/pods?fieldSelector=spec.nodeName%3D${node}`);
    expect((await list('a'))[0]).toBe(200);
    expect(await list('b')).toEqual([
      403,
      'can only list/watch pods with spec.nodeName field selector',
    ]);
    expect((await asAgent(`GET ${DEFAULT}/pods/mine`))[0]).toBe(200);
    expect((await asAgent(`GET ${DEFAULT}/pods/foreign`))[0]).toBe(403);
    const status = { status: { message: 'x' } };
    expect((await asAgent(`PATCH ${DEFAULT}/pods/mine/status`, status))[0]).toBe(200);
    expect(await asAgent(`PATCH ${DEFAULT}/pods/foreign/status`, status)).toEqual([
      403,
      'node "a" can only update pod status for pods with spec.nodeName set to itself',
    ]);
    expect(await asAgent(`DELETE ${DEFAULT}/pods/foreign`)).toEqual([
      403,
      'node "a" can only delete pods with spec.nodeName set to itself',
    ]);
    expect((await asAgent(`DELETE ${DEFAULT}/pods/mine?gracePeriodSeconds=0`))[0]).toBe(200);
  });

  it('API-1105: reads the Secrets, ConfigMaps and PVCs of its own pods, while those pods exist', async () => {
    const unrelated = "no relationship found between node 'a' and this object";
    expect(await asAgent(`GET ${DEFAULT}/secrets/used`)).toEqual([403, unrelated]);
    const env = [{ name: 'E', valueFrom: { configMapKeyRef: { name: 'used', key: 'k' } } }];
    await addPod('p', 'a', {
      containers: [{ ...container, env }],
      volumes: [
        { name: 's', secret: { secretName: 'used' } },
        { name: 'd', persistentVolumeClaim: { claimName: 'data' } },
      ],
    });
    for (const kind of ['secrets', 'configmaps']) {
      expect((await asAgent(`GET ${DEFAULT}/${kind}/used`))[0]).toBe(200);
      expect(await asAgent(`GET ${DEFAULT}/${kind}/other`)).toEqual([403, unrelated]);
      expect((await asAgent(`GET ${DEFAULT}/${kind}`))[0]).toBe(403);
      expect((await asAgent(`GET /api/v1/${kind}`))[0]).toBe(403);
    }
    await api.ok('POST /api/v1/persistentvolumes', {
      metadata: { name: 'v' },
      spec: {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: '/x' },
        claimRef: { namespace: 'default', name: 'data' },
      },
    });
    expect((await asAgent('GET /api/v1/persistentvolumes/v'))[0]).toBe(200);
    expect((await asAgent(`GET ${DEFAULT}/persistentvolumeclaims/data`))[0]).toBe(404);
    await api.ok(`DELETE ${DEFAULT}/pods/p?gracePeriodSeconds=0`);
    expect(await asAgent(`GET ${DEFAULT}/secrets/used`)).toEqual([403, unrelated]);
  });

  it("API-1105: reads the CSI Secrets of its pods' volumes, even if they are in another namespace", async () => {
    const csi = (volumeHandle: string) => ({
      driver: 'disk',
      volumeHandle,
      nodeStageSecretRef: { name: volumeHandle, namespace: 'kube-system' },
    });
    const spec = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'] };
    for (const name of ['mine', 'foreign']) {
      const claimRef = { namespace: 'default', name };
      await api.ok('POST /api/v1/persistentvolumes', {
        metadata: { name },
        spec: { ...spec, csi: csi(name), claimRef },
      });
      await api.ok(`POST ${DEFAULT}/persistentvolumeclaims`, {
        metadata: { name },
        spec: {
          ...spec,
          capacity: undefined,
          volumeName: name,
          resources: { requests: spec.capacity },
        },
      });
    }
    await addPod('p', 'a', {
      volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'mine' } }],
    });
    const secret = async (name: string) =>
      (await asAgent(`GET /api/v1/namespaces/kube-system/secrets/${name}`))[0];
    expect(await secret('mine')).toBe(404);
    expect(await secret('foreign')).toBe(403);
  });

  it('API-1105: gets tokens for the pods on its node only', async () => {
    const token = (pod: string, uid: string, audiences: readonly string[] = []) =>
      asAgent(`POST ${DEFAULT}/serviceaccounts/default/token`, {
        spec: { audiences, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: pod, uid } },
      });
    const volume = (audience: string) => ({
      name: 't',
      projected: { sources: [{ serviceAccountToken: { path: 't', audience } }] },
    });
    const mine = await addPod('mine', 'a', { volumes: [volume('vault')] });
    const foreign = await addPod('foreign', 'b');
    const uid = mine.metadata.uid ?? '';
    expect((await token('mine', uid))[0]).toBe(201);
    expect((await token('mine', uid, ['vault']))[0]).toBe(201);
    expect(await token('mine', uid, ['bank'])).toEqual([
      403,
      'audience "bank" not found in pod spec volume, ' +
        'system:node:a is not authorized to request tokens for this audience',
    ]);
    const spec = { tokenRequests: [{ audience: 'store' }] };
    await api.ok('POST /apis/storage.k8s.io/v1/csidrivers', { metadata: { name: 'disk' }, spec });
    const stored = await addPod('stored', 'a', {
      volumes: [{ name: 'v', csi: { driver: 'disk' } }],
    });
    expect((await token('stored', stored.metadata.uid ?? '', ['store']))[0]).toBe(201);
    expect((await token('stored', stored.metadata.uid ?? '', ['bank']))[0]).toBe(403);
    expect(await token('mine', '')).toEqual([
      403,
      'node requested token with a pod binding without a uid',
    ]);
    expect(await token('foreign', foreign.metadata.uid ?? '')).toEqual([
      403,
      'node requested token bound to a pod scheduled on a different node',
    ]);
  });

  it('API-1105: may use only its own Lease, and create mirror pods that refer to no other object', async () => {
    const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
    expect((await asAgent(`POST ${leases}`, { metadata: { name: 'a' } }))[0]).toBe(201);
    const why = 'can only access node lease with the same name as the requesting node';
    expect(await asAgent(`POST ${leases}`, { metadata: { name: 'b' } })).toEqual([403, why]);
    expect(await asAgent(`GET ${leases}/b`)).toEqual([403, why]);
    const plain = await asAgent(`POST ${DEFAULT}/pods`, {
      metadata: { name: 'm' },
      spec: { nodeName: 'a', containers: [container] },
    });
    expect(plain).toEqual([
      403,
      'pod does not have "kubernetes.io/config.mirror" annotation, ' +
        'node "a" can only create mirror pods',
    ]);
  });

  it('API-1105: manages only the ResourceSlices of its node, and reads the ResourceClaims of its pods', async () => {
    const slices = '/apis/resource.k8s.io/v1/resourceslices';
    const slice = (name: string, nodeName: string) => {
      const pool = { name, generation: 1, resourceSliceCount: 1 };
      return { metadata: { name }, spec: { driver: 'gpu.example', pool, nodeName, devices: [] } };
    };
    const notOurs = (verb: string) =>
      `can only ${verb} ResourceSlice with the same NodeName as the requesting node`;
    expect((await asAgent(`POST ${slices}`, slice('mine', 'a')))[0]).toBe(201);
    expect(await asAgent(`POST ${slices}`, slice('x', 'b'))).toEqual([403, notOurs('create')]);
    await api.ok(`POST ${slices}`, slice('foreign', 'b'));
    expect((await asAgent(`GET ${slices}/mine`))[0]).toBe(200);
    expect((await asAgent(`GET ${slices}/foreign`))[0]).toBe(403);
    expect(await asAgent(`DELETE ${slices}`)).toEqual([
      403,
      'can only list/watch/deletecollection resourceslices with nodeName field selector',
    ]);
    expect((await asAgent(`DELETE ${slices}?fieldSelector=spec.nodeName%3Da`))[0]).toBe(200);
    const { items } = await api.ok<{ items: KubernetesObject[] }>(`GET ${slices}`);
    expect(items.map(({ metadata }) => metadata.name)).toEqual(['foreign']);

    const claims = '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims';
    await addPod('p', 'a', { resourceClaims: [{ name: 'c', resourceClaimName: 'used' }] });
    expect((await asAgent(`GET ${claims}/used`))[0]).toBe(404);
    expect((await asAgent(`GET ${claims}/other`))[0]).toBe(403);
  });

  it('API-1105: a kubelet without a node name has no permissions', async () => {
    const user = nodeUser('');
    const reply = await api.call<Status>(`GET ${NODES}`, { user });
    expect([reply.code, reply.body.message]).toEqual([
      403,
      expect.stringContaining('unknown node for user "system:node:"'),
    ]);
  });

  it.each([
    ['csidrivers (via CSI volumes)', { csi: { driver: 'd' } }],
    ['persistentvolumeclaims', { persistentVolumeClaim: { claimName: 'c' } }],
    ['secrets', { secret: { secretName: 's' } }],
  ])('API-1105: cannot create mirror pods that reference %s', async (what, volume) => {
    const { uid } = (await api.ok(`GET ${NODES}/a`)).metadata;
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'a', uid, controller: true }];
    const annotations = { 'kubernetes.io/config.mirror': 'x' };
    const volumes = [{ name: 'v', ...volume }];
    const pod = {
      metadata: { name: 'm', annotations, ownerReferences },
      spec: { nodeName: 'a', containers: [container], volumes },
    };
    expect(await asAgent(`POST ${DEFAULT}/pods`, pod)).toEqual([
      403,
      `node "a" can not create pods that reference ${what}`,
    ]);
  });

  it('API-1105: cannot create ConfigMaps, and has no node permissions without the group system:nodes', async () => {
    expect((await asAgent(`GET ${DEFAULT}/services`))[0]).toBe(200);
    expect((await asAgent(`POST ${DEFAULT}/configmaps`, { metadata: { name: 'x' } }))[0]).toBe(403);
    const user = { ...nodeUser('a'), groups: ['system:authenticated'] };
    expect((await api.call(`GET ${NODES}/a`, { user })).code).toBe(403);
  });
});
