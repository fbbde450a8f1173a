// The admission policy for OrdinalSets gives the verdict that the API server gives a StatefulSet.
import { expect, test } from 'vitest';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../src/core/api/ordinal/mistakes-policy.ts';
import { editedSet } from '../scenarios/mistaken-edits.ts';
import { admissionSuite } from './admission-suite.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: '*' });
const namespace = 'default';

admissionSuite(cluster);

test('OS-111: a stored invalid set can be scaled, but further invalid changes are refused', async () => {
  const api = cluster.client.resource(ordinalSets);
  const set = editedSet(namespace, ({ main, spec }) => {
    main.resources = { limits: { memory: '2GB' } };
    spec.updateStrategy = { type: 'OnDelete', rollingUpdate: { partition: 0 } };
  });
  await api.create({
    ...set,
    metadata: { ...set.metadata, annotations: { [RESTORED_INVALID]: 'true' } },
  });
  const name = { namespace, name: 'db' };
  const patch = (spec: object) => api.patch(name, { type: 'merge', body: { spec } });
  await patch({ replicas: 5 });
  await expect(patch({ template: { metadata: { labels: { chart: 'a+b' } } } })).rejects.toThrow(
    /denied request: spec.template.metadata.labels.chart: Invalid value: "a\+b"/,
  );
  await patch({ updateStrategy: { rollingUpdate: null } });
  await expect(patch({ updateStrategy: { rollingUpdate: { partition: 0 } } })).rejects.toThrow(
    'spec.updateStrategy.rollingUpdate',
  );
  await api.delete(name);
});
