// 64-bit integers round-trip exactly on every path through the server.
import { beforeEach, expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';
import { createWidgetCrd, widget, WIDGETS, type Widget } from './definitions.fixture.ts';

const ID = 1146873210987654321n;
const MAX = 2n ** 63n - 1n;
const PODS = '/api/v1/namespaces/default/pods';

let api: TestApi;

beforeEach(async () => {
  api = await createTestApi();
  await createWidgetCrd(api, {
    id: {
      type: 'integer',
      format: 'int64',
      maximum: MAX,
      'x-kubernetes-validations': [{ rule: `self != ${MAX - 1n}` }],
    },
    ids: { type: 'array', items: { type: 'integer' }, 'x-kubernetes-list-type': 'set' },
    share: { type: 'number' },
    seed: { type: 'integer', default: MAX },
    items: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['id'],
      items: {
        type: 'object',
        required: ['id'],
        properties: {
          id: { type: 'integer' },
          size: { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self >= oldSelf' }] },
        },
      },
    },
  });
});

const specOf = async (line: string, body?: object) => (await api.ok<Widget>(line, body)).spec;

test('API-102: 64-bit integers keep every digit through create, get, list and watch', async () => {
  const watch = await api.watch(`${WIDGETS}?watch=true`);
  const spec = { id: ID, ids: [MAX, -MAX], share: ID, seed: MAX };
  expect(
    await specOf(`POST ${WIDGETS}`, widget('a', { id: ID, ids: [MAX, -MAX], share: ID })),
  ).toEqual(spec);
  expect(await specOf(`GET ${WIDGETS}/a`)).toEqual(spec);
  const { items } = await api.ok<{ items: Widget[] }>(`GET ${WIDGETS}`);
  expect(items[0]?.spec).toEqual(spec);
  expect(watch.events[0]?.object).toMatchObject({ spec });
});

test('API-601: 64-bit integers keep every digit through each type of patch, apply and replace', async () => {
  await api.ok(`POST ${WIDGETS}`, widget('a', { id: ID }));
  const patch = async (type: string, body: object, query = '') => {
    const contentType = `application/${type}`;
    const reply = await api.call<Widget>(`PATCH ${WIDGETS}/a${query}`, { body, contentType });
    expect(reply).toMatchObject({ code: 200 });
    return reply.body;
  };
  const steps = [
    { op: 'test', path: '/spec/id', value: ID },
    { op: 'copy', from: '/spec', path: '/status' },
    { op: 'replace', path: '/spec/id', value: ID + 1n },
  ];
  expect(await patch('json-patch+json', steps)).toMatchObject({
    spec: { id: ID + 1n },
    status: { id: ID, seed: MAX },
  });
  const merged = await patch('merge-patch+json', { spec: { ids: [ID, ID + 1n] } });
  expect(merged.spec).toEqual({ id: ID + 1n, ids: [ID, ID + 1n], seed: MAX });
  const applied = await patch(
    'apply-patch+yaml',
    widget('a', { ids: [ID + 2n] }),
    '?fieldManager=me',
  );
  expect(applied.spec?.['ids']).toEqual([ID, ID + 1n, ID + 2n]);
  expect(applied.metadata.managedFields?.[0]?.fieldsV1).toMatchObject({
    'f:spec': { 'f:ids': { [`v:${ID + 2n}`]: {} } },
  });
  const replaced = { ...applied, spec: { ...applied.spec, id: ID + 3n } };
  expect(await specOf(`PUT ${WIDGETS}/a`, replaced)).toMatchObject({ id: ID + 3n });
});

test('API-305: writing the same large integer again changes nothing', async () => {
  const { metadata } = await api.ok(`POST ${WIDGETS}`, widget('a', { id: ID }));
  const body = { spec: { id: ID } };
  const again = await api.ok(`PATCH ${WIDGETS}/a`, body);
  expect(again.metadata.resourceVersion).toBe(metadata.resourceVersion);
});

test('API-1005: validation rules see every digit of a 64-bit integer', async () => {
  const { details } = await api.fails(`POST ${WIDGETS}`, widget('a', { id: MAX - 1n }));
  expect(details?.causes?.[0]).toMatchObject({ field: 'spec.id' });
  expect((await api.call(`POST ${WIDGETS}`, { body: widget('a', { id: MAX - 2n }) })).code).toBe(
    201,
  );
});

test('SS-614: a pod accepts the largest 64-bit terminationGracePeriodSeconds', async () => {
  const spec = {
    nodeName: 'n',
    terminationGracePeriodSeconds: MAX,
    tolerations: [{ key: 'a', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: MAX }],
    containers: [{ name: 'c', image: 'i' }],
  };
  const made = await api.ok<Pod & KubernetesObject>(`POST ${PODS}`, {
    metadata: { name: 'p' },
    spec,
  });
  expect(made.spec).toMatchObject({ terminationGracePeriodSeconds: MAX });
  expect(made.spec?.tolerations?.[0]).toMatchObject({ tolerationSeconds: MAX });
  const { metadata } = await api.ok(`DELETE ${PODS}/p`);
  expect(metadata).toMatchObject({
    deletionGracePeriodSeconds: MAX,
    deletionTimestamp: '9999-12-31T23:59:59Z',
  });
  const sooner = await api.ok(`DELETE ${PODS}/p?gracePeriodSeconds=60`);
  expect(sooner.metadata.deletionGracePeriodSeconds).toBe(60);
});

test('API-1005: items of a map list are told apart by every digit of their keys', async () => {
  const items = (...sizes: number[]) => ({
    items: sizes.map((size, index) => ({ id: ID + BigInt(index), size })),
  });
  await api.ok(`POST ${WIDGETS}`, widget('a', items(5, 1)));
  await api.ok(`PATCH ${WIDGETS}/a`, { spec: items(5, 2) });
  await api.fails(`PATCH ${WIDGETS}/a`, { spec: items(5, 1) });
});
