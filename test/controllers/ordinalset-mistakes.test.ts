// The admission policy for OrdinalSets gives the verdict that the API server gives a StatefulSet.
import { expect, test } from 'vitest';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../src/core/api/ordinal/mistakes-policy.ts';
import { CORRECT_EDITS, editedSet, MISTAKES, verdictsOn } from '../scenarios/mistaken-edits.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: 'ordinalset' });
const namespace = 'default';

test.each(MISTAKES)(
  'OS-111: %s is refused, and the message names the field',
  async (_title, edit, field) => {
    expect(await verdictsOn(cluster.client, editedSet(namespace, edit))).toEqual({
      StatefulSet: expect.any(String),
      OrdinalSet: expect.stringContaining(field),
    });
  },
);

test.each(CORRECT_EDITS)('OS-111: %s is accepted, as in a StatefulSet', async (_title, edit) => {
  const verdicts = await verdictsOn(cluster.client, editedSet(namespace, edit));
  expect(verdicts).toEqual({ StatefulSet: undefined, OrdinalSet: undefined });
});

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
