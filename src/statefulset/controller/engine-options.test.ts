import { describe, expect, it } from 'vitest';
import { templateDefaults } from '../../core/api/core/pod/pod-defaults.ts';
import { statusError } from '../../core/api/meta/status-error.ts';
import { controllerRevisions } from '../../core/api/resources.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { plannerOptions } from './engine-options.ts';
import { buildSet } from './plan/testing/set-builder.ts';
import { namespace, useController } from './testing/controller-test-kit.ts';

const gates = (set: Record<string, boolean>) => new Map(Object.entries(set));

describe('options', () => {
  const usual = { recreate: false, waitsForOwnWrites: true, comparesRebuilt: true };

  it('default to those of the emulated Kubernetes version', () => {
    const none = gates({});
    const version = '1.36' as const;
    const of = (emulatedVersion: '1.36' | '1.37') =>
      plannerOptions({ featureGates: none, emulatedVersion });
    expect(of(version)).toEqual({ ...usual, maxUnavailable: false, emulatedVersion: '1.36' });
    expect(of('1.37')).toEqual({ ...usual, maxUnavailable: true, emulatedVersion: '1.37' });
  });

  it('follow the feature gates that exist in the emulated version', () => {
    const all = {
      MaxUnavailableStatefulSet: true,
      StaleControllerConsistencyStatefulSet: false,
      StatefulSetRecreateStrategy: true,
      StatefulSetSemanticRevisionComparison: false,
    };
    const switched = { maxUnavailable: true, waitsForOwnWrites: false, comparesRebuilt: false };
    const of = (emulatedVersion: '1.36' | '1.37') =>
      plannerOptions({ featureGates: gates(all), emulatedVersion });
    expect(of('1.36')).toMatchObject({ ...switched, recreate: false });
    expect(of('1.37')).toMatchObject({ ...switched, recreate: true });
  });
});

describe('StatefulSetSemanticRevisionComparison', () => {
  const options = { maxUnavailable: false, emulatedVersion: '1.36' } as const;
  const withGate = useController(options);
  const without = useController({ ...options, comparesRebuilt: false });

  const revisionsAfterOrphan = async (kit: typeof withGate) => {
    await kit.client.resource(controllerRevisions).create({
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata: { name: 'web-orphan', namespace, labels: { app: 'web' } },
      data: { spec: {} },
      revision: 1,
    });
    const template = structuredClone(assertDefined(buildSet().spec, 'spec').template);
    templateDefaults(template);
    await kit.create({ replicas: 1, template });
    const { items } = await kit.client.resource(controllerRevisions).list({ namespace });
    return items.length;
  };

  it('SS-522: with the gate off, an equivalent template with different revision data creates a new revision', async () => {
    expect(await revisionsAfterOrphan(withGate)).toBe(1);
    expect(await revisionsAfterOrphan(without)).toBe(2);
  });
});

describe('StaleControllerConsistencyStatefulSet', () => {
  const options = { maxUnavailable: false, emulatedVersion: '1.36' } as const;
  const withGate = useController(options);
  const without = useController({ ...options, waitsForOwnWrites: false });

  /** Creations of a pod that the API refuses, after the caches have stopped. */
  const triesOnOldCaches = async (kit: typeof withGate) => {
    kit.refuse(/^POST pods\/web-1/, () => statusError('InternalError', 'boom'));
    kit.api.beforeReply = ({ method, path }) => {
      if (method === 'POST' && path.endsWith('/pods')) kit.api.pauseWatches();
    };
    await kit.create({ podManagementPolicy: 'Parallel', replicas: 2 });
    await kit.pass(1000);
    return kit.writes().filter((text) => text === 'POST pods/web-1').length;
  };

  it("SS-801: with the gate off, a sync runs even if the caches lag behind the controller's own writes", async () => {
    expect(await triesOnOldCaches(withGate)).toBe(1);
    expect(await triesOnOldCaches(without)).toBeGreaterThan(1);
    expect(without.metrics.render()).not.toContain('stale_sync_skips_total{');
  });
});
