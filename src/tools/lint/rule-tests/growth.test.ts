import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { annotated, claim, linesOf, set, clusterScopedObject } from '../manifests.fixture.ts';

const found = linesOf('upgrade-rejected');
const sized = (storage: string, spec: object) => ({
  ...spec,
  resources: { requests: { storage } },
});
const growing = (spec: object, others: KubernetesObject[] = [], later = others) =>
  found({
    previous: [claim('db', sized('1Gi', spec)), ...others],
    current: [claim('db', sized('5Gi', spec)), ...later],
  });
const disk = (allowVolumeExpansion?: boolean) => ({
  ...clusterScopedObject('storage.k8s.io/v1 StorageClass', 'disk'),
  provisioner: 'disks.example',
  ...(allowVolumeExpansion !== undefined && { allowVolumeExpansion }),
});
const ON_DISK = { storageClassName: 'disk' };

test('expanding a PVC is an error if it has no StorageClass that allows expansion', () => {
  expect(growing(ON_DISK, [disk(false)])).toMatch(/^error: .*1Gi to 5Gi.*class disk does not/);
  expect(growing(ON_DISK, [disk()])).toMatch(/^error: /);
  expect(growing({ storageClassName: '' })).toMatch(/^error: .*no storage class/);
});

test('expanding a PVC is not reported if its class allows expansion, even only from this upgrade on', () => {
  expect(growing(ON_DISK, [disk(true)])).toBe('');
  expect(growing(ON_DISK, [disk(false)], [disk(true)])).toBe('');
  expect(growing({ ...ON_DISK, volumeName: 'nas' }, [disk(true)])).toBe('');
});

test('expanding a PVC of an unknown class gives a warning only if the volume is unlikely to be expandable', () => {
  expect(growing(ON_DISK)).toBe('');
  expect(growing({ storageClassName: 'local-path' })).toMatch(/^warning: .*local-path usually/);
  expect(growing({ ...ON_DISK, volumeName: 'nas' })).toMatch(/^warning: .*static volume nas/);
  expect(growing({})).toMatch(/^warning: .*default storage class/);
});

test("a PVC without a class is checked against the manifests' default class, which gives at most a warning", () => {
  const asDefault = (object: KubernetesObject) =>
    annotated(object, { 'storageclass.kubernetes.io/is-default-class': 'true' });
  expect(growing({}, [asDefault(disk(true))])).toBe('');
  expect(growing({}, [asDefault(disk(false))])).toMatch(/^warning: .*class disk does not/);
});

test('the same PVC size in other units is not treated as an expansion', () => {
  const of = (size: string) => [claim('db', sized(size, ON_DISK)), disk(false)];
  expect(found({ previous: of('1Gi'), current: of('1024Mi') })).toBe('');
});

test('the steps for a larger claim template do not expand PVCs that cannot grow', () => {
  const of = (size: string, allows: boolean) => {
    const spec = sized(size, { ...ON_DISK, accessModes: ['ReadWriteOnce'] });
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec }];
    return [set('db', { spec: { volumeClaimTemplates } }), disk(allows)];
  };
  expect(found({ previous: of('1Gi', true), current: of('5Gi', true) })).toMatch(
    /expand statefulset\/db 5Gi(?!.*delete)/,
  );
  expect(found({ previous: of('1Gi', false), current: of('5Gi', false) })).not.toMatch(
    /expand statefulset/,
  );
});
