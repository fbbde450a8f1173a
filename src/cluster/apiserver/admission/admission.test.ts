import { beforeEach, describe, expect, it } from 'vitest';
import type { Node, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const PODS = '/api/v1/namespaces/default/pods';
const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims';
const CLASSES = '/apis/storage.k8s.io/v1/storageclasses';
let api: TestApi;

beforeEach(async () => {
  api = await createTestApi();
  return () => api.store.stop();
});

const container = { name: 'c', image: 'reg.example/app:1' };

function pod(spec: object): Promise<Pod> {
  const full = { containers: [container], ...spec };
  return api.ok<Pod>(`POST ${PODS}`, { metadata: { name: 'p' }, spec: full });
}

function refused(spec: object) {
  return api.fails(`POST ${PODS}`, {
    metadata: { name: 'p' },
    spec: { containers: [container], ...spec },
  });
}

function storageClass(name: string, extra: object = {}) {
  return api.ok(`POST ${CLASSES}`, {
    metadata: { name },
    provisioner: 'example.com/disk',
    ...extra,
  });
}

function claim(name: string, spec: object = {}): Promise<PersistentVolumeClaim> {
  return api.ok<PersistentVolumeClaim>(`POST ${CLAIMS}`, {
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  });
}

describe('service accounts', () => {
  it('API-1108: a pod gets the default account and its token volume', async () => {
    const { spec } = await pod({});
    expect(spec).toMatchObject({ serviceAccountName: 'default', serviceAccount: 'default' });
    const [volume] = spec?.volumes ?? [];
    expect(volume?.name).toMatch(/^kube-api-access-[a-z0-9]{5}$/);
    expect(volume?.projected?.sources?.map((source) => Object.keys(source)[0])).toEqual([
      'serviceAccountToken',
      'configMap',
      'downwardAPI',
    ]);
    expect(spec?.containers[0]?.volumeMounts).toEqual([
      {
        name: volume?.name,
        readOnly: true,
        mountPath: '/var/run/secrets/kubernetes.io/serviceaccount',
      },
    ]);
  });

  it('a pod gets no token volume if it mounts its own at that path or opts out', async () => {
    const own = { name: 'e', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' };
    const { spec } = await pod({
      volumes: [{ name: 'e', emptyDir: {} }],
      containers: [{ ...container, volumeMounts: [own] }],
    });
    expect(spec?.volumes).toHaveLength(1);
    await api.ok(`DELETE ${PODS}/p`);
    const plain = await pod({ automountServiceAccountToken: false });
    expect(plain.spec?.volumes).toBeUndefined();
  });

  it('takes pull secrets from the account, and refuses a missing account', async () => {
    await api.ok('POST /api/v1/namespaces/default/serviceaccounts', {
      metadata: { name: 'robot' },
      imagePullSecrets: [{ name: 's' }],
    });
    const { spec } = await pod({ serviceAccountName: 'robot' });
    expect(spec?.imagePullSecrets).toEqual([{ name: 's' }]);
    expect((await refused({ serviceAccountName: 'ghost' })).message).toBe(
      'pods "p" is forbidden: error looking up service account default/ghost: ' +
        'serviceaccount "ghost" not found',
    );
  });

  it('a pod in a new namespace waits briefly for the default ServiceAccount, and is refused if none appears', async () => {
    const body = { metadata: { name: 'p' }, spec: { containers: [container] } };
    const createIn = async (name: string) => {
      await api.ok('POST /api/v1/namespaces', { metadata: { name } });
      return { reply: api.call(`POST /api/v1/namespaces/${name}/pods`, { body }) };
    };
    const soon = await createIn('soon');
    const never = await createIn('never');
    for (const name of ['default-other', 'default']) {
      await api.ok('POST /api/v1/namespaces/soon/serviceaccounts', { metadata: { name } });
    }
    expect((await soon.reply).code).toBe(201);
    api.clock.advance(1500);
    expect(await never.reply).toMatchObject({
      code: 403,
      body: { message: expect.stringContaining('serviceaccount "default" not found') },
    });
  });
});

describe('pods', () => {
  it('SS-942: get the missing default tolerations, also when an update drops them', async () => {
    const own = { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' };
    const { spec } = await pod({ tolerations: [own] });
    expect(spec?.tolerations).toEqual([
      own,
      {
        key: 'node.kubernetes.io/unreachable',
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 300,
      },
    ]);
  });

  it('get priority 0 by default, and are refused if their PriorityClass or RuntimeClass does not exist', async () => {
    const { spec } = await pod({});
    expect(spec).toMatchObject({ priority: 0, preemptionPolicy: 'PreemptLowerPriority' });
    expect((await refused({ priorityClassName: 'ghost' })).message).toBe(
      'pods "p" is forbidden: no PriorityClass with name ghost was found',
    );
    expect((await refused({ runtimeClassName: 'ghost' })).message).toBe(
      'pods "p" is forbidden: pod rejected: RuntimeClass "ghost" not found',
    );
  });
});

describe('secrets of service accounts', () => {
  const secretVolume = { name: 'v', secret: { secretName: 'other' } };

  it('API-1108: enforce-mountable-secrets limits pods to the Secrets that their ServiceAccount lists', async () => {
    await api.ok('POST /api/v1/namespaces/default/serviceaccounts', {
      metadata: {
        name: 'strict',
        annotations: { 'kubernetes.io/enforce-mountable-secrets': 'true' },
      },
      secrets: [{ name: 'own' }],
    });
    const why = async (spec: object) =>
      (await refused({ serviceAccountName: 'strict', ...spec })).message;
    const envFrom = (name: string) => ({ ...container, envFrom: [{ secretRef: { name } }] });
    const reason = 'is not allowed because service account strict does not reference that';
    expect(await why({ volumes: [secretVolume] })).toContain(
      `volume with secret.secretName="other" ${reason} secret`,
    );
    expect(await why({ containers: [envFrom('other')] })).toContain(
      `container c with envFrom referencing secret.secretName="other" ${reason} secret`,
    );
    expect(await why({ imagePullSecrets: [{ name: 'own' }] })).toContain(
      `imagePullSecrets[0].name="own" ${reason} imagePullSecret`,
    );
    await pod({ serviceAccountName: 'strict', containers: [envFrom('own')] });
  });

  it('API-1108: a mirror pod is refused if it references a ServiceAccount or a Secret', async () => {
    const mirror = (spec: object) =>
      api.fails(`POST ${PODS}`, {
        metadata: { name: 'm', annotations: { 'kubernetes.io/config.mirror': 'x' } },
        spec: { nodeName: 'n', containers: [container], ...spec },
      });
    expect((await mirror({ serviceAccountName: 'default' })).message).toContain(
      'a mirror pod may not reference service accounts',
    );
    expect((await mirror({ volumes: [secretVolume] })).message).toContain(
      'a mirror pod may not reference secrets',
    );
  });
});

describe('storage', () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };

  it('SS-866: a PVC without a class gets the newest default StorageClass', async () => {
    await storageClass('a', { metadata: { name: 'a', annotations } });
    api.clock.advance(1_000);
    await storageClass('b', { metadata: { name: 'b', annotations } });
    await storageClass('c');
    expect((await claim('x')).spec?.storageClassName).toBe('b');
    expect((await claim('y', { storageClassName: '' })).spec?.storageClassName).toBe('');
  });

  it('SS-866: among default StorageClasses of the same age, a PVC gets the first by name', async () => {
    await storageClass('b', { metadata: { name: 'b', annotations } });
    await storageClass('a', { metadata: { name: 'a', annotations } });
    expect((await claim('x')).spec?.storageClassName).toBe('a');
  });

  it('SS-871, SS-872: new PVCs and PersistentVolumes get their protection finalizer', async () => {
    expect((await claim('x')).metadata.finalizers).toEqual(['kubernetes.io/pvc-protection']);
    const volume = await api.ok('POST /api/v1/persistentvolumes', {
      metadata: { name: 'pv' },
      spec: {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: '/data' },
      },
    });
    expect(volume.metadata.finalizers).toEqual(['kubernetes.io/pv-protection']);
  });

  it('SS-874: a bound PVC can be expanded only if its StorageClass allows volume expansion', async () => {
    await storageClass('fixed');
    await storageClass('elastic', { allowVolumeExpansion: true });
    const grow = { spec: { resources: { requests: { storage: '2Gi' } } } };
    const bound = { status: { phase: 'Bound', capacity: { storage: '1Gi' } } };
    for (const name of ['fixed', 'elastic']) {
      await claim(name, { storageClassName: name });
      await api.ok(`PATCH ${CLAIMS}/${name}/status`, bound);
    }
    expect((await api.fails(`PATCH ${CLAIMS}/fixed`, grow)).message).toBe(
      'persistentvolumeclaims "fixed" is forbidden: only dynamically provisioned pvc ' +
        'can be resized and the storageclass that provisions the pvc must support resize',
    );
    const grown = await api.ok<PersistentVolumeClaim>(`PATCH ${CLAIMS}/elastic`, grow);
    expect(grown.spec?.resources?.requests).toEqual({ storage: '2Gi' });
  });
});

describe('ingress classes', () => {
  it('API-931: an Ingress without a class gets the default IngressClass, the first by name if there are several', async () => {
    const group = '/apis/networking.k8s.io/v1';
    const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' };
    const named = ['usual', 'zebra'].map((name) => ({ name, annotations }));
    for (const metadata of [{ name: 'other' }, ...named]) {
      await api.ok(`POST ${group}/ingressclasses`, { metadata, spec: { controller: 'a.b/c' } });
    }
    const backend = { service: { name: 's', port: { number: 1 } } };
    const ingress = await api.ok(`POST ${group}/namespaces/default/ingresses`, {
      metadata: { name: 'i' },
      spec: { defaultBackend: backend },
    });
    expect(ingress).toMatchObject({ spec: { ingressClassName: 'usual' } });
  });
});

describe('new nodes', () => {
  const node = (spec: object) =>
    api.ok<Node>('POST /api/v1/nodes', { metadata: { name: 'n' }, spec });

  it('API-931: get the not-ready taint, which a later update may remove', async () => {
    const other = { key: 'a', effect: 'NoSchedule' };
    const { spec } = await node({ taints: [other] });
    const notReady = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };
    expect(spec?.taints).toEqual([other, notReady]);
    const path = '/api/v1/nodes/n';
    const patched = await api.ok<Node>(`PATCH ${path}`, { spec: { taints: null } });
    expect(patched.spec?.taints).toBeUndefined();
  });

  it('API-931: do not get the not-ready taint twice if they already have it', async () => {
    const own = { key: 'node.kubernetes.io/not-ready', value: 'x', effect: 'NoSchedule' };
    expect((await node({ taints: [own] })).spec?.taints).toEqual([own]);
  });
});
