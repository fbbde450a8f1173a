import { expect, test } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { build, textAbout } from '../objects.fixture.ts';

const claimWith = (spec: object = {}) =>
  build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data', {
    spec: {
      storageClassName: 'disks',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '2Gi' } },
      ...spec,
    },
    status: { phase: 'Pending' },
  });
const volume = (name: string, spec: object, labels = {}) =>
  build<PersistentVolume>('PersistentVolume', name, {
    metadata: { labels },
    spec: {
      storageClassName: 'disks',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '2Gi' },
      ...spec,
    },
    status: { phase: 'Available' },
  });
const classWith = (provisioner: string, volumeBindingMode = 'WaitForFirstConsumer') => [
  { ...build<StorageClass>('StorageClass', 'disks'), provisioner, volumeBindingMode },
];
const storageClasses = classWith('kubernetes.io/no-provisioner');
const pod = build<Pod>('Pod', 'db', {
  spec: {
    containers: [],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
  status: { phase: 'Pending' },
});
const facts = { claims: [claimWith()], pods: [pod], storageClasses };

test.for([
  ['without a provisioner', storageClasses],
  ['without a StorageClass object', []],
] as const)('each available volume gets its reason, in a class %s', ([, classes]) => {
  const volumes = [
    volume('small', { capacity: { storage: '1Gi' } }),
    volume('other', { storageClassName: 'fast' }),
    volume('shared', { accessModes: ['ReadOnlyMany'] }),
    volume('raw', { volumeMode: 'Block' }),
    volume('taken', { claimRef: { namespace: 'shop', name: 'logs' } }),
  ];
  const text = textAbout(pod, { ...facts, volumes, storageClasses: classes });
  expect(text).toContain('no volume of class disks matches PVC data');
  expect(text).toContain(
    'small has only 1Gi; shared offers only ReadOnlyMany; ' +
      'raw has volumeMode: Block; taken is reserved for PVC shop/logs; other has the class fast',
  );
  expect(text).not.toMatch(/\bnode/);
});

test('a volume on a node that does not exist asks for no node', () => {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['worker'] }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  const text = textAbout(pod, { ...facts, volumes: [volume('far', { nodeAffinity })] });
  expect(text).toContain(
    'PVC data of class disks: far has a nodeAffinity that matches no node (worker)',
  );
  expect(text).toContain('→ create a PersistentVolume of class disks');
});

test('a PVC that a volume fits only waits for its pod', () => {
  const text = textAbout(claimWith(), { storageClasses, volumes: [volume('fits', {})] });
  expect(text).toContain('binds it when the first pod uses it');
});

test('a selector is blamed only if the provisioner is known to refuse it', () => {
  const claim = claimWith({ selector: { matchLabels: { holds: 'orders' } } });
  const volumes = [volume('files', { storageClassName: '' }, { holds: 'orders' })];
  const textWith = (provisioner: string) =>
    textAbout(claim, { volumes, storageClasses: classWith(provisioner, 'Immediate') });
  expect(textWith('ordinal.dev/local')).toMatch(/files has the class ""\n.*storageClassName: ""/);
  expect(textWith('example.com/other')).not.toContain('selector');
});
