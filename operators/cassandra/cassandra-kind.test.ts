import { admit } from 'ordinalset/testing';
import { expect, test } from 'vitest';
import { cassandras } from './cassandra-kind.ts';
import { forecastObjects } from './foresee.ts';
import { specError } from './validate.ts';

const spec = { version: '5.0.9', racks: ['a', 'b', 'c'], nodes: 3, storage: '100Gi' };
const shop = (more: object, name = 'shop') =>
  admit(cassandras, { metadata: { name }, spec: { ...spec, ...more } });

test('a minimal Cassandra produces one OrdinalSet per rack, in one rollout group, with the official image', async () => {
  const sets = forecastObjects(await shop({ nodes: 4, zones: { b: 'west' } }), undefined).sets;
  const told = sets.map(({ metadata, spec: set }) => [
    metadata.name,
    set?.replicas,
    set?.updateStrategy?.rollingUpdate?.group,
    Object.values(set?.template.spec?.nodeSelector ?? {}),
  ]);
  expect(told).toEqual([
    ['shop-a', 2, { name: 'shop', order: 0 }, []],
    ['shop-b', 1, { name: 'shop', order: 1 }, ['west']],
    ['shop-c', 1, { name: 'shop', order: 2 }, []],
  ]);
  expect(sets[0]?.spec?.template.spec?.containers[0]?.image).toBe(
    'docker.io/library/cassandra:5.0.9',
  );
});

test('forecastObjects() starts the sets of a stopped Cassandra', async () => {
  const { sets } = forecastObjects(await shop({}), await shop({ stopped: true }));
  expect(sets.map((set) => set.spec?.stopped)).toEqual([false, false, false]);
});

test('changing nodes, snapshots, replace or repairSchedule leaves the pod template unchanged', async () => {
  const more = { nodes: 9, snapshots: ['x'], replace: ['0'.repeat(36)], repairSchedule: '' };
  const templateOf = async (given: object) =>
    forecastObjects(await shop(given), undefined).sets[0]?.spec?.template;
  expect(await templateOf(more)).toEqual(await templateOf({}));
});

test('a Cassandra of an earlier release gets new pod defaults only with another template change', async () => {
  const live = await shop({});
  const templateAfter = async (change: object) =>
    JSON.stringify(forecastObjects(await shop(change), live).sets[0]?.spec?.template);
  expect(await templateAfter({ nodes: 6 })).not.toMatch(/disk_failure|HEAP_NEWSIZE|docker\.io/);
  const changed = await templateAfter({ jvmOptions: ['-Da=b'] });
  expect(changed).toMatch(/disk_failure_policy.*docker\.io.*HEAP_NEWSIZE/);
});

test.each([
  [{ racks: ['b', 'a', 'c'] }, "racks can't be changed"],
  [{ datacenter: 'west' }, "datacenter can't be changed"],
  [{ storage: '99Gi' }, 'storage can only grow'],
  [{ zones: { d: 'west' } }, 'zones names a rack'],
  [{ version: '4.1.3' }, 'spec.version'],
  [{ snapshots: ['a; reboot'] }, 'spec.snapshots'],
])('the server refuses the change %j', async (change, words) => {
  await expect(admit(cassandras, { spec: { ...spec, ...change } }, { spec })).rejects.toThrow(
    words,
  );
});

test.each([
  [{ config: { listen_address: 'x' } }, 'config.listen_address is set by the operator'],
  [{ resources: { limits: { memory: '8GB' } } }, '"8GB" is not a quantity'],
  [{ resources: { limits: { memory: '1.2.3Gi' } } }, 'is not a quantity'],
  [{ resources: { limits: { memory: '256Mi' } } }, 'at least 512Mi'],
  [{ repairSchedule: 'weekly' }, 'repairSchedule: '],
])('the operator refuses the spec %j, and names the field', async (given, words) => {
  expect(specError(await shop(given))).toContain(words);
});
