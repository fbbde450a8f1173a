// What is kept, what belongs to a set, other names, and the order of a restore.
import { expect, it } from 'vitest';
import type { Service, StatefulSet } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { claimGroups } from '../create/snapshots/claim-groups.ts';
import { restoreSteps } from '../restore/creation/restore-order.ts';
import { inNamespace, renameSet } from './renamed-objects.ts';
import { setObjects } from './set-objects.ts';
import { isBackedUp, withoutClusterFields } from './stored-objects.ts';

const namespace = 'shop';

function object(type: string, name: string, more: object = {}): KubernetesObject {
  const slash = type.lastIndexOf('/');
  const apiVersion = type.slice(0, slash);
  const kind = type.slice(slash + 1);
  return { apiVersion, kind, metadata: { name, namespace, uid: `${kind}-${name}` }, ...more };
}

const labels = { app: 'web', tier: 'data' };
const set = object('apps/v1/StatefulSet', 'web', {
  spec: {
    serviceName: 'nginx',
    selector: { matchLabels: { app: 'web' } },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    template: {
      metadata: { labels },
      spec: {
        serviceAccountName: 'elector',
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              {
                labelSelector: {
                  matchExpressions: [{ key: 'app', operator: 'In', values: ['web'] }],
                },
              },
            ],
          },
        },
        containers: [{ name: 'c', envFrom: [{ secretRef: { name: 'password' } }] }],
        volumes: [
          { name: 'conf', configMap: { name: 'settings' } },
          { name: 'shared', persistentVolumeClaim: { claimName: 'shared' } },
        ],
      },
    },
  },
}) as StatefulSet;
const belonging = [
  object('v1/Service', 'nginx', { spec: { clusterIP: 'None', selector: { app: 'web' } } }),
  object('v1/Service', 'web-read', {
    spec: {
      clusterIP: '10.96.1.2',
      selector: { tier: 'data' },
      ports: [{ port: 80, nodePort: 30_080 }],
    },
  }),
  object('v1/Service', 'web-primary', { spec: { selector: { app: 'web', role: 'primary' } } }),
  object('v1/ConfigMap', 'settings'),
  object('v1/Secret', 'password'),
  object('v1/ServiceAccount', 'elector'),
  object('rbac.authorization.k8s.io/v1/Role', 'leader'),
  object('rbac.authorization.k8s.io/v1/RoleBinding', 'leads', {
    roleRef: { kind: 'Role', name: 'leader' },
    subjects: [{ kind: 'ServiceAccount', name: 'elector', namespace }],
  }),
  object('policy/v1/PodDisruptionBudget', 'web', { spec: { selector: { matchLabels: labels } } }),
  object('v1/PersistentVolumeClaim', 'data-web-0'),
  object('v1/PersistentVolumeClaim', 'data-web-12'),
  object('v1/PersistentVolumeClaim', 'shared'),
];
const others = [
  object('v1/Service', 'other', { spec: { selector: { app: 'other' } } }),
  object('v1/Service', 'by-hand', { spec: {} }),
  object('v1/Service', 'else', { spec: { selector: { app: 'web', tier: 'cache', role: 'x' } } }),
  object('v1/Service', 'near', { spec: { selector: { tier: 'data', role: 'primary' } } }),
  object('v1/ConfigMap', 'other'),
  object('v1/PersistentVolumeClaim', 'data-web-2-0'),
  object('v1/PersistentVolumeClaim', 'data-website-0'),
  object('apps/v1/StatefulSet', 'website'),
];
const names = (objects: readonly KubernetesObject[]) =>
  objects.map((one) => `${one.kind}/${nameOf(one)}`);

it("a set's backup has the objects that its pods use, its Services and all its PVCs", () => {
  const found = setObjects([...others, set, ...belonging], {
    kind: 'StatefulSet',
    namespace,
    name: 'web',
  });
  expect(names(found)).toEqual(names([set, ...belonging]));
  expect(setObjects([set], { kind: 'StatefulSet', namespace: 'other', name: 'web' })).toEqual([]);
});

it('the PVCs of a set form one snapshot group, and other PVCs are copied alone', () => {
  const metadata = (name: string) => ({ metadata: { name, namespace, labels } });
  const [first, second, alone] = ['data-web-0', 'data-web-1', 'other'].map((name) =>
    object('v1/PersistentVolumeClaim', name, metadata(name)),
  ) as [KubernetesObject, KubernetesObject, KubernetesObject];
  expect(claimGroups([alone, first, second], [set])).toEqual([
    { selector: { matchLabels: { app: 'web' } }, claims: [first, second] },
    { claims: [alone] },
  ]);
  expect(claimGroups([first], [set])).toEqual([{ claims: [first] }]);
});

it('a set that is restored under another name shares no Service or PVC with the original', () => {
  const renamed = renameSet([set, ...belonging], { set, name: 'copy' });
  expect(names(renamed)).toEqual([
    'StatefulSet/copy',
    'Service/copy-nginx',
    'Service/copy-read',
    'Service/copy-primary',
    'ConfigMap/settings',
    'Secret/password',
    'ServiceAccount/elector',
    'Role/leader',
    'RoleBinding/leads',
    'PodDisruptionBudget/copy',
    'PersistentVolumeClaim/data-copy-0',
    'PersistentVolumeClaim/data-copy-12',
    'PersistentVolumeClaim/copy-shared',
  ]);
  const [copy, headless, read, primary] = renamed as [StatefulSet, Service, Service, Service];
  expect(copy.spec).toMatchObject({
    serviceName: 'copy-nginx',
    selector: { matchLabels: { app: 'copy' } },
    template: {
      metadata: { labels: { app: 'copy', tier: 'copy-data' } },
      spec: { volumes: [{}, { persistentVolumeClaim: { claimName: 'copy-shared' } }] },
    },
  });
  expect(JSON.stringify(copy.spec?.template.spec?.affinity)).toContain('"values":["copy"]');
  expect(headless.spec?.selector).toEqual({ app: 'copy' });
  expect(primary.spec?.selector).toEqual({ app: 'copy', role: 'primary' });
  expect(read.spec).toMatchObject({ selector: { tier: 'copy-data' }, ports: [{ port: 80 }] });
  expect(JSON.stringify([renamed, inNamespace(belonging, 'new')])).not.toContain('nodePort');
});

it('a restore into another namespace keeps all names, and moves the subjects of RoleBindings', () => {
  const moved = inNamespace([object('v1/Namespace', 'x', { metadata: {} }), ...belonging], 'new');
  expect(names(moved)).toEqual(names(belonging));
  expect(new Set(moved.map((one) => one.metadata.namespace))).toEqual(new Set(['new']));
  expect(moved.find(({ kind }) => kind === 'RoleBinding')).toMatchObject({
    subjects: [{ namespace: 'new' }],
  });
});

it('objects that controllers recreate are omitted, and those of users and operators are kept', () => {
  const ownedBy = (apiVersion: string, kind = 'StatefulSet') => ({
    metadata: { name: 'x', ownerReferences: [{ apiVersion, kind, controller: true }] },
  });
  const kept = [
    set,
    object('v1/Secret', 'x', ownedBy('postgresql.cnpg.io/v1')),
    object('v1/PersistentVolumeClaim', 'x', ownedBy('apps/v1')),
    object('example.com/v1/Event', 'x'),
    object('v1/Secret', 'x', { type: 'kubernetes.io/service-account-token' }),
    object('v1/Service', 'x', ownedBy('apps/v1')),
    object('rbac.authorization.k8s.io/v1/ClusterRole', 'system:metrics-server'),
  ];
  const left = [
    object('v1/Event', 'x'),
    object('v1/Pod', 'x', ownedBy('apps/v1')),
    object('v1/ConfigMap', 'kube-root-ca.crt'),
    object('v1/Secret', 'x', { metadata: { name: 'x', labels: { 'ordinal.dev/link': 'two' } } }),
    object('v1/PersistentVolumeClaim', 'x', ownedBy('v1', 'Pod')),
    object('rbac.authorization.k8s.io/v1/ClusterRole', 'admin', {
      metadata: { name: 'admin', labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } },
    }),
    object('v1/Pod', 'x', { metadata: { name: 'x', deletionTimestamp: 'now' } }),
    object('v1/Pod', 'x', { status: { phase: 'Succeeded' } }),
    object('batch/v1/Job', 'x', { status: { conditions: [{ type: 'Failed', status: 'True' }] } }),
    object('v1/PersistentVolumeClaim', 'x', {
      metadata: { name: 'x', ownerReferences: [{ kind: 'Job', name: 'ordinal-backup-x' }] },
    }),
  ];
  expect([...kept, ...left].filter(isBackedUp)).toEqual(kept);
});

it('fields that are specific to the source cluster are removed from stored objects', () => {
  const claim = object('v1/PersistentVolumeClaim', 'data', {
    metadata: {
      name: 'data',
      uid: '1',
      resourceVersion: '2',
      finalizers: ['kubernetes.io/pvc-protection'],
      annotations: {
        mine: 'yes',
        'pv.kubernetes.io/bind-completed': 'yes',
        'break.ordinal.dev/full': 'asked',
      },
    },
    spec: { volumeName: 'pvc-1', accessModes: ['ReadWriteOnce'] },
    status: { phase: 'Bound' },
  });
  expect(withoutClusterFields(claim)).toEqual({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', uid: '1', annotations: { mine: 'yes' } },
    spec: { accessModes: ['ReadWriteOnce'] },
  });
  const [headless, plain] = belonging.map(withoutClusterFields) as Service[];
  expect(headless?.spec).toHaveProperty('clusterIP', 'None');
  expect(plain?.spec).not.toHaveProperty('clusterIP');
});

it('objects that would create PVCs or pods are restored after the data', () => {
  const { before, claims, after } = restoreSteps([
    object('admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration', 'gate'),
    object('apps/v1/StatefulSet', 'web'),
    object('acme.example.com/v1/Database', 'db'),
    object('v1/PersistentVolumeClaim', 'data-web-0'),
    object('v1/Service', 'nginx'),
    object('apiextensions.k8s.io/v1/CustomResourceDefinition', 'databases'),
    object('v1/Namespace', 'shop'),
  ]);
  expect(names(before)).toEqual([
    'Namespace/shop',
    'CustomResourceDefinition/databases',
    'Service/nginx',
  ]);
  expect(names(claims)).toEqual(['PersistentVolumeClaim/data-web-0']);
  expect(names(after)).toEqual([
    'Database/db',
    'StatefulSet/web',
    'ValidatingWebhookConfiguration/gate',
  ]);
});

it("a member's own Service and the NetworkPolicies belong to the set, and follow its name", () => {
  const ofMember = (name: string) => ({ 'statefulset.kubernetes.io/pod-name': name });
  const policy = (name: string, matchLabels: object) =>
    object('networking.k8s.io/v1/NetworkPolicy', name, { spec: { podSelector: { matchLabels } } });
  const own = [
    object('v1/Service', 'web-0', { spec: { selector: ofMember('web-0') } }),
    policy('web', { app: 'web' }),
    policy('deny-all', {}),
  ];
  const foreign = [
    object('v1/Service', 'web-2-0', { spec: { selector: ofMember('web-2-0') } }),
    policy('other', { app: 'other' }),
  ];
  const found = setObjects([set, ...own, ...foreign], {
    kind: 'StatefulSet',
    namespace,
    name: 'web',
  });
  expect(found).toEqual([set, ...own]);
  expect(renameSet(found, { set, name: 'copy' }).slice(1)).toMatchObject([
    { metadata: { name: 'copy-0' }, spec: { selector: ofMember('copy-0') } },
    { metadata: { name: 'copy' }, spec: { podSelector: { matchLabels: { app: 'copy' } } } },
    { metadata: { name: 'deny-all' } },
  ]);
});

it('a copy in another namespace gets that namespace in its Helm release annotation', () => {
  const annotations = { 'meta.helm.sh/release-namespace': namespace };
  const [copy] = inNamespace([{ ...set, metadata: { ...set.metadata, annotations } }], 'new');
  expect(copy?.metadata.annotations).toEqual({ 'meta.helm.sh/release-namespace': 'new' });
});
