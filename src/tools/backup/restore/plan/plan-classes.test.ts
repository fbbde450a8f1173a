import { expect, test } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import type { ClusterStorage } from './cluster-storage.ts';
import { planClasses, type ClassNeeds } from './plan-classes.ts';

const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
const defaultClass = (name: string, provisioner: string): StorageClass => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name, annotations },
  provisioner,
});
const old = defaultClass('old', 'disk.old.example');
const fast = defaultClass('fast', 'disk.new.example');
const claim = (mode: string) =>
  ({
    metadata: { namespace: 'shop', name: 'data' },
    spec: { storageClassName: 'old', accessModes: [mode] },
  }) as PersistentVolumeClaim;

type Changes = Partial<Omit<ClassNeeds, 'claims'> & ClusterStorage> & { mode?: string };

const plan = ({ mode = 'ReadWriteOnce', ...changes }: Changes) =>
  planClasses(
    { stored: [old], chosen: [], trusted: [], ...changes, claims: [claim(mode)] },
    { classes: [fast], volumes: [], drivers: [fast.provisioner], claims: new Set(), ...changes },
  );

test('a StorageClass whose driver is missing is not restored, and the default class is used instead', () => {
  expect(plan({})).toEqual({
    driverless: [old],
    fallbacks: new Map([['old', 'fast']]),
    problems: [],
  });
});

test.each<[string, Changes]>([
  ['no default class', { classes: [] }],
  ['no default class that works', { drivers: [] }],
  ['may not offer ReadWriteMany', { mode: 'ReadWriteMany' }],
  ['needs the driver disk.old.example', { classes: [old, fast] }],
  ['"typo" does not exist', { chosen: ['typo'] }],
])(
  'planClasses() reports a StorageClass problem that prevents the restore: %s',
  (problem, changes) => {
    expect(plan(changes).problems).toEqual([expect.stringContaining(problem)]);
  },
);

const spare = { metadata: {}, spec: { storageClassName: 'old' }, status: { phase: 'Available' } };

test.each<[string, Changes]>([
  ['its driver runs', { drivers: [old.provisioner] }],
  ['the drivers are hidden', { drivers: undefined }],
  ['the user insists', { chosen: ['old'], trusted: ['old'] }],
  ['it has hand-written volumes', { volumes: [spare as PersistentVolume] }],
  ['the PVC exists', { classes: [old], claims: new Set(['shop/data']) }],
  [
    'another class has its provisioner',
    { stored: [defaultClass('old', 'a.io/nfs')], classes: [defaultClass('nfs', 'a.io/nfs')] },
  ],
])('a PVC keeps its StorageClass, and no problem is reported, if %s', (_, changes) => {
  const { fallbacks, problems } = plan(changes);
  expect([...fallbacks, ...problems]).toEqual([]);
});
