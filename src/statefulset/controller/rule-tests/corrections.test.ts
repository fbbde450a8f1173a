// An OrdinalSet follows corrections, ignores what is no change, and refuses what is too large.
import { describe, expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import {
  CLAIM_TEMPLATE_ANNOTATION,
  claimTemplateHash,
} from '../../../core/api/ordinal/claim-marks.ts';
import { legacyOverrideMark } from '../../../core/api/ordinal/overrides.ts';
import { persistentVolumeClaims, pods } from '../../../core/api/resources.ts';
import { OVERRIDE_ANNOTATION } from '../plan/identity.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const setting = (fields: Partial<AnySetSpec>) => (set: AnySet) =>
  void Object.assign(set.spec ?? {}, fields);

describe('an OrdinalSet', () => {
  const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates));
  const claims = () => kit.client.resource(persistentVolumeClaims);
  const claim = (name = 'data-web-0') => kit.api.get(persistentVolumeClaims, { namespace, name });
  const data = (spec: PersistentVolumeClaim['spec'] = {}, name = 'data') => {
    const template = claimTemplate(name);
    return { ...template, spec: { ...template.spec, ...spec } };
  };
  const stored = (name: string, spec: PersistentVolumeClaim['spec'], annotations = {}) =>
    claims().create({ ...data(spec), metadata: { namespace, name, annotations } });
  const report = async (phase: string) => {
    await claims().updateStatus({ ...claim()!, status: { phase } });
    await kit.phase('web-0', 'Pending');
  };
  const annotated = (annotations: object) => [
    { ordinals: [0], template: { metadata: { annotations } } },
  ];

  it('OS-205: restarts no member when the keys of an override are reordered, even if an earlier version created it', async () => {
    await kit.create({ replicas: 1, overrides: annotated({ z: '1', a: '2' }) });
    await kit.ready('web-0');
    const uid = uidOf(kit.pod('web-0'));
    const annotations = { [OVERRIDE_ANNOTATION]: legacyOverrideMark(kit.set(), 0) };
    expect(kit.pod('web-0').metadata.annotations).not.toMatchObject(annotations);
    await kit.restart(() => kit.patchPod('web-0', { metadata: { annotations } }));
    await kit.change(setting({ replicas: 2, overrides: annotated({ a: '2', z: '1' }) }));
    await kit.ready('web-1');
    expect(uidOf(kit.pod('web-0'))).toBe(uid);
    await kit.change(setting({ overrides: annotated({ a: '3', z: '1' }) }));
    expect(uidOf(kit.pod('web-0'))).not.toBe(uid);
  });

  it('OS-206: names the unknown fields of an override', async () => {
    const containers = [
      { name: 'c', volumeMount: [] },
      { name: 'd', $patch: 'delete' },
    ];
    await kit.create({ overrides: [{ ordinals: [0], template: { spec: { containers } } }] });
    const message = 'unknown field "spec.overrides[0].template.spec.containers[0].volumeMount"';
    expect(findCondition(kit.set().status?.conditions, 'UnknownFields')?.message).toBe(message);
    expect(await kit.eventTexts()).toContain(`UnknownFields: ${message}`);
    await kit.change(setting({ overrides: [] }));
    expect(findCondition(kit.set().status?.conditions, 'UnknownFields')).toBeUndefined();
  });

  it('OS-207: scales down in parallel while a pod is refused, and updates nothing', async () => {
    await kit.create({ replicas: 4, podManagementPolicy: 'Parallel' });
    await kit.ready('web-0', 'web-1', 'web-2', 'web-3');
    kit.refuse(/^POST pods/, () => statusError('Forbidden', 'exceeded quota'));
    await kit.client.resource(pods).delete({ namespace, name: 'web-1' });
    const template = {
      ...kit.set().spec?.template,
      spec: { containers: [{ name: 'c', image: 'next' }] },
    };
    await kit.change(setting({ replicas: 2, template }));
    expect(kit.podNames()).toEqual(['web-0']);
  });

  it('OS-411: protects new, adopted and retained PVCs from pruning by Argo CD', async () => {
    const key = 'argocd.argoproj.io/sync-options';
    await stored('data-web-0', {}, { [key]: 'Validate=false' });
    await stored('data-web-7', {});
    await stored('data-web-8', {}, { [key]: 'Prune=confirm' });
    await stored('data-other-0', {});
    await kit.create({
      replicas: 2,
      podManagementPolicy: 'Parallel',
      volumeClaimTemplates: [data()],
    });
    const names = ['data-web-0', 'data-web-1', 'data-web-7', 'data-web-8', 'data-other-0'];
    expect(names.map((name) => claim(name)?.metadata.annotations?.[key])).toEqual([
      'Validate=false,Prune=false,Delete=false',
      'Prune=false,Delete=false',
      'Prune=false,Delete=false',
      'Prune=confirm',
      undefined,
    ]);
  });

  describe('OS-412: with a corrected claim template', () => {
    const source = (name: string) => ({ dataSource: { kind: 'PersistentVolumeClaim', name } });

    async function correct(from: object, to: object, phase = 'Pending') {
      await kit.create({ replicas: 1, volumeClaimTemplates: [data(from)] });
      await report(phase);
      await kit.change(setting({ volumeClaimTemplates: [data(to)] }));
      await kit.pass(3000);
      return claim()?.spec;
    }

    it.each([
      [{}, { storageClassName: 'fast' }],
      [{ storageClassName: 'fats' }, { storageClassName: 'fast' }],
      [source('backpu'), source('backup')],
    ])('replaces a PVC that was never bound: %j', async (from, to) => {
      expect(await correct(from, to)).toMatchObject(to);
    });

    it('replaces a PVC without a storage class that an earlier version created', async () => {
      await stored('data-web-0', {});
      expect(await correct({}, { storageClassName: 'fast' })).toMatchObject({
        storageClassName: 'fast',
      });
    });

    it('keeps a PVC that is bound', async () => {
      const slow = { storageClassName: 'slow' };
      expect(await correct(slow, { storageClassName: 'fast' }, 'Bound')).toMatchObject(slow);
    });

    it('keeps a PVC that was restored from a snapshot, even if it has the annotation of an earlier template', async () => {
      await stored('data-web-0', source('backup'), {
        [CLAIM_TEMPLATE_ANNOTATION]: claimTemplateHash(data()),
      });
      expect(await correct({}, { storageClassName: 'fast' })).toMatchObject(source('backup'));
    });

    it('keeps a PVC that a user created with a different data source', async () => {
      await stored('data-web-0', source('backup'));
      expect(await correct({}, { storageClassName: 'fast' })).toMatchObject(source('backup'));
    });
  });

  it.each<[string, Partial<AnySetSpec>]>([
    ['spec.replicas', { replicas: 2_000_000_000, ordinals: { removed: [1] } }],
    ['spec.ordinals.offline', { ordinals: { offline: ['0-999999999'] } }],
    [
      'spec.ordinals.removed',
      { ordinals: { removed: Array.from({ length: 1001 }, (_, at) => at) } },
    ],
    [
      'spec.updateStrategy.rollingUpdate.maxSurge',
      { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '9999999999%' } } },
    ],
  ])('OS-107: is refused if %s is too large', async (path, spec) => {
    await kit.create(spec);
    expect(kit.set().status?.conditions?.[0]).toMatchObject({
      reason: 'InvalidSpec',
      message: expect.stringContaining(path),
    });
    expect(kit.podNames()).toEqual([]);
  });
});

describe('a StatefulSet', () => {
  const kit = useController();

  it('OS-107: is refused while it has too many replicas, and works once that is corrected', async () => {
    await kit.create({ replicas: 2_000_000_000 });
    expect(await kit.eventTexts()).toEqual([
      'InvalidSpec: spec.replicas: Invalid value: 2000000000: must be at most 100000 members',
    ]);
    await kit.change(setting({ replicas: 1 }));
    expect([kit.podNames(), kit.set().status?.conditions]).toEqual([['web-0'], undefined]);
  });
});
