// A set with pods and claims, as the views and actions get it.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { controllerReference } from '../../../core/api/meta/object.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { plannerOptions } from '../../../statefulset/controller/engine-options.ts';
import { withSetDefaults } from '../../../statefulset/controller/plan/observed-set.ts';
import type { Usage } from '../cluster/usage-history.ts';
import { refOf, type Workload } from '../cluster/workloads.ts';

export const noUsage: Usage = { timesMs: [], fills: new Map(), values: () => [] };

export const claimNamed = (name: string, labels = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, namespace: 'shop', labels },
  status: { phase: 'Bound', capacity: { storage: '1Gi' } },
});

const labels = { app: 'db' };
const containers = [{ name: 'main', image: 'db:1' }];

/** The OrdinalSet `db`, with ready pods and with claims of these ordinals. */
export function workloadOf(
  spec: Partial<AnySetSpec>,
  ordinals: { pods: readonly number[]; claims: readonly number[] },
): Workload & { readonly set: AnySet } {
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const set = withSetDefaults({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db', namespace: 'shop', uid: 'db', generation: 1 },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }],
      ...spec,
    },
    status: { replicas: 0, observedGeneration: 1 },
  });
  const pods = ordinals.pods.map((ordinal): Pod => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-db-${ordinal}` } }];
    const ownerReferences = [controllerReference(set)];
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `db-${ordinal}`,
        namespace: 'shop',
        uid: `${ordinal}`,
        labels,
        ownerReferences,
      },
      spec: { containers, volumes, nodeName: 'one' },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    };
  });
  const claims = ordinals.claims.map((ordinal) => claimNamed(`data-db-${ordinal}`));
  const options = plannerOptions({ featureGates: new Map(), emulatedVersion: '1.36' });
  const facts = { nowMs: 0, options, pods, claims };
  return { ref: refOf(set), object: set, set, pods, claims, facts };
}
