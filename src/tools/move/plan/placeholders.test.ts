import { expect, test } from 'vitest';
import { hasMovedGate } from '../../../core/api/ordinal/move-record.ts';
import { schedulingGatePatch, isPlaceholder, placeholderPodFor } from './placeholders.ts';
import { setWith } from './views.fixture.ts';

const withGates = (...names: string[]) =>
  setWith({
    template: { spec: { containers: [], schedulingGates: names.map((name) => ({ name })) } },
  });

test("a placeholder has the member's name, but never runs, mounts nothing and joins no Service", () => {
  const container = {
    name: 'db',
    image: 'db:1',
    volumeMounts: [{ name: 'data', mountPath: '/d' }],
  };
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [container] } };
  const placeholder = placeholderPodFor(setWith({ template }), 2);
  expect(placeholder.metadata.name).toBe('web-2');
  expect([isPlaceholder(placeholder), hasMovedGate(placeholder.spec)]).toEqual([true, true]);
  expect(placeholder.metadata.labels).not.toHaveProperty('app');
  expect(placeholder.spec?.containers).toEqual([{ name: 'db', image: 'db:1' }]);
});

test("the move's scheduling gate is added and removed without changing the user's gates", () => {
  const gatesIn = (patch: object) => (patch as { template?: { spec: object } }).template?.spec;
  expect(gatesIn(schedulingGatePatch(withGates('own'), true))).toEqual({
    schedulingGates: [{ name: 'own' }, { name: 'ordinal.dev/moved' }],
  });
  expect(gatesIn(schedulingGatePatch(withGates('own', 'ordinal.dev/moved'), false))).toEqual({
    schedulingGates: [{ name: 'own' }],
  });
  expect(schedulingGatePatch(withGates('own'), false)).toEqual({});
});
