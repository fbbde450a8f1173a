// Custom resources through the whole core of the API server.
import { beforeEach, describe, expect, test } from 'vitest';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';
import {
  crdVersion,
  createWidgetCrd,
  DEFINITIONS,
  widget,
  widgets,
  WIDGETS,
  type Widget,
} from './definitions.fixture.ts';

let api: TestApi;

beforeEach(async () => {
  api = await createTestApi();
});

const definition = (name = 'widgets.example.com') =>
  api.ok<CustomResourceDefinition>(`GET ${DEFINITIONS}/${name}`);
const merge = (name: string, body: object) =>
  api.call<Widget>(`PATCH ${WIDGETS}/${name}`, { body });
const messages = async (line: string, body: object) => {
  const { details } = await api.fails(line, body);
  return (details?.causes ?? []).map(({ field, message }) => `${field}: ${message}`);
};

describe('CRDs', () => {
  test('API-1006: a CRD is established when its creation returns, and its objects can be created at once', async () => {
    await createWidgetCrd(api, { size: { type: 'integer' } });
    const { status, spec } = await definition();
    expect(status?.conditions?.map(({ type, status: is }) => [type, is])).toEqual([
      ['NamesAccepted', 'True'],
      ['Established', 'True'],
    ]);
    expect(status?.acceptedNames).toMatchObject({ kind: 'Widget', listKind: 'WidgetList' });
    expect(status?.storedVersions).toEqual(['v1']);
    expect(spec.conversion).toEqual({ strategy: 'None' });
    const made = await api.ok<Widget>(`POST ${WIDGETS}`, widget('a', { size: 1 }));
    expect(made.metadata.generation).toBe(1);
  });

  test('API-1006: a CRD whose names conflict with another is accepted only after that one is deleted', async () => {
    await createWidgetCrd(api, {});
    const other = widgets([crdVersion({ type: 'object' })], {
      names: { plural: 'wodgets', kind: 'Widget' },
    });
    await api.ok(`POST ${DEFINITIONS}`, { ...other, metadata: { name: 'wodgets.example.com' } });
    const { status } = await definition('wodgets.example.com');
    expect(status?.conditions?.[0]).toMatchObject({ status: 'False', reason: 'ListKindConflict' });
    expect((await api.call(WODGETS_LIST)).code).toBe(404);
    await api.ok(`DELETE ${DEFINITIONS}/widgets.example.com`);
    expect((await api.call(WODGETS_LIST)).code).toBe(200);
  });
  const WODGETS_LIST = 'GET /apis/example.com/v1/wodgets';

  test('API-1006: a CRD in a k8s.io group needs the api-approved annotation', async () => {
    const own = widgets([crdVersion({ type: 'object' })], { group: 'x.k8s.io' });
    const metadata = { name: 'widgets.x.k8s.io' };
    const [cause] = await messages(`POST ${DEFINITIONS}`, { ...own, metadata });
    expect(cause).toContain('protected groups must have approval annotation');
    const annotations = { 'api-approved.kubernetes.io': 'unapproved, a test' };
    await api.ok(`POST ${DEFINITIONS}`, { ...own, metadata: { ...metadata, annotations } });
    const { status } = await definition('widgets.x.k8s.io');
    expect(status?.conditions?.[2]).toMatchObject({
      type: 'KubernetesAPIApprovalPolicyConformant',
      status: 'False',
      reason: 'UnapprovedAnnotation',
    });
  });

  test('API-1007: deleting a CRD deletes its objects and stops serving its paths', async () => {
    await createWidgetCrd(api, {});
    await api.ok(`POST ${WIDGETS}`, widget('a'));
    const ended = await api.ok<CustomResourceDefinition>(
      `DELETE ${DEFINITIONS}/widgets.example.com`,
    );
    expect(ended.metadata.finalizers).toEqual(['customresourcecleanup.apiextensions.k8s.io']);
    expect((await api.call(`GET ${DEFINITIONS}/widgets.example.com`)).code).toBe(404);
    expect((await api.call(`GET ${WIDGETS}`)).code).toBe(404);
    await createWidgetCrd(api, {});
    expect((await api.ok<{ items: object[] }>(`GET ${WIDGETS}`)).items).toEqual([]);
  });

  test('API-1007: deleting a CRD deletes its objects even if none of its versions is served', async () => {
    await createWidgetCrd(api, {});
    await api.ok(`POST ${WIDGETS}`, widget('a'));
    const versions = [crdVersion({ type: 'object' }, { served: false })];
    await api.ok(`PATCH ${DEFINITIONS}/widgets.example.com`, { spec: { versions } });
    expect((await api.call(`GET ${WIDGETS}`)).code).toBe(404);
    await api.ok(`DELETE ${DEFINITIONS}/widgets.example.com`);
    expect((await api.call(`GET ${DEFINITIONS}/widgets.example.com`)).code).toBe(404);
    await createWidgetCrd(api, {});
    expect((await api.ok<{ items: object[] }>(`GET ${WIDGETS}`)).items).toEqual([]);
  });

  test('API-1007: an object with a finalizer delays the deletion of its CRD, and no new one is accepted', async () => {
    await createWidgetCrd(api, {});
    const held = widget('a') as Widget;
    held.metadata.finalizers = ['example.com/hold'];
    await api.ok(`POST ${WIDGETS}`, held);
    await api.ok(`DELETE ${DEFINITIONS}/widgets.example.com`);
    const { status } = await definition();
    expect(status?.conditions?.at(-1)).toMatchObject({ type: 'Terminating', status: 'True' });
    expect((await api.call(`POST ${WIDGETS}`, { body: widget('b') })).code).toBe(405);
    await merge('a', { metadata: { finalizers: null } });
    await expect
      .poll(async () => (await api.call(`GET ${DEFINITIONS}/widgets.example.com`)).code)
      .toBe(404);
  });

  test('API-1006: storedVersions keeps the old storage version after it is changed', async () => {
    const both = [
      crdVersion({ type: 'object' }, { storage: false }),
      crdVersion({ type: 'object', properties: {} }, { name: 'v2' }),
    ];
    await createWidgetCrd(api, {});
    await api.ok(`PATCH ${DEFINITIONS}/widgets.example.com`, { spec: { versions: both } });
    expect((await definition()).status?.storedVersions).toEqual(['v1', 'v2']);
  });
});

describe('custom objects', () => {
  test('API-1003, API-1004: unknown fields are pruned with a warning, and defaults are applied', async () => {
    await createWidgetCrd(api, {
      color: { type: 'string', default: 'red' },
      open: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    });
    const spec = { odd: 1, open: { any: [1] } };
    const { body, warnings } = await api.call<Widget>(`POST ${WIDGETS}`, {
      body: widget('a', spec),
    });
    expect(body.spec).toEqual({ color: 'red', open: { any: [1] } });
    expect(warnings).toEqual(['unknown field "spec.odd"']);
  });

  test('API-1004: a default that was added later shows when old objects are read', async () => {
    await createWidgetCrd(api, {});
    await api.ok(`POST ${WIDGETS}`, widget('a'));
    const properties = { level: { type: 'integer', default: 3 } };
    const versions = [crdVersion({ type: 'object', properties })];
    await api.ok(`PATCH ${DEFINITIONS}/widgets.example.com`, { spec: { versions } });
    expect((await api.ok<Widget>(`GET ${WIDGETS}/a`)).spec).toEqual({ level: 3 });
    const { items } = await api.ok<{ items: Widget[] }>(`GET ${WIDGETS}`);
    expect(items[0]?.spec).toEqual({ level: 3 });
  });

  test('API-1005: an object that violates the schema is refused with causes', async () => {
    await createWidgetCrd(api, {
      size: { type: 'integer', minimum: 1 },
      names: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    });
    expect(await messages(`POST ${WIDGETS}`, widget('a', { size: 0 }))).toEqual([
      'spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1',
    ]);
    expect(await messages(`POST ${WIDGETS}`, widget('a', { names: ['x', 'x'] }))).toEqual([
      'spec.names[1]: Duplicate value: "x"',
    ]);
  });

  test('API-1005: an update may keep an invalid value, but may not change it to another invalid one', async () => {
    await createWidgetCrd(api, { text: { type: 'string' }, size: { type: 'integer' } });
    await api.ok(`POST ${WIDGETS}`, widget('a', { text: 'long' }));
    const properties = { text: { type: 'string', maxLength: 2 }, size: { type: 'integer' } };
    const versions = [crdVersion({ type: 'object', properties })];
    await api.ok(`PATCH ${DEFINITIONS}/widgets.example.com`, { spec: { versions } });
    expect((await merge('a', { spec: { size: 1 } })).code).toBe(200);
    expect((await merge('a', { spec: { text: 'other' } })).code).toBe(422);
  });

  test('API-302: an unsupported verb is refused with the message that Kubernetes gives', async () => {
    await createWidgetCrd(api, {}, { subresources: { status: {} } });
    await api.ok(`POST ${WIDGETS}`, widget('w'));
    expect((await api.fails(`PUT ${WIDGETS}`, {})).message).toBe('name must be provided');
    expect((await api.fails(`DELETE ${WIDGETS}/w/status`)).message).toBe(
      'delete is not supported on resources of kind "widgets.example.com"',
    );
    const everywhere = WIDGETS.replace('/namespaces/default', '');
    expect((await api.call(`POST ${everywhere}`, { body: widget('x') })).body).toBe(
      '404 page not found\n',
    );
    expect((await api.call(`GET ${everywhere}`)).code).toBe(200);
  });

  test('API-404, API-701: with a status subresource, status and spec are written separately', async () => {
    await createWidgetCrd(api, { size: { type: 'integer' } }, { subresources: { status: {} } });
    const body = { ...widget('a', { size: 1 }), status: { phase: 'x' } };
    expect(await api.ok<Widget>(`POST ${WIDGETS}`, body)).not.toHaveProperty('status');
    const status = { metadata: { labels: { a: 'b' } }, spec: { size: 9 }, status: { phase: 'y' } };
    const written = await api.ok<Widget>(`PATCH ${WIDGETS}/a/status`, status);
    expect(written).toMatchObject({ spec: { size: 1 }, status: { phase: 'y' } });
    expect(written.metadata).not.toHaveProperty('labels');
    expect(written.metadata.generation).toBe(1);
    const changed = await merge('a', { spec: { size: 2 }, status: { phase: 'z' } });
    expect(changed.body).toMatchObject({ metadata: { generation: 2 }, status: { phase: 'y' } });
  });

  test('API-702: the scale subresource reads and writes the paths that the CRD specifies', async () => {
    const scale = {
      specReplicasPath: '.spec.size',
      statusReplicasPath: '.status.ready',
      labelSelectorPath: '.status.selector',
    };
    await createWidgetCrd(
      api,
      { size: { type: 'integer' } },
      { subresources: { status: {}, scale } },
    );
    await api.ok(`POST ${WIDGETS}`, widget('a', { size: 2 }));
    await api.ok(`PATCH ${WIDGETS}/a/status`, { status: { ready: 1, selector: 'app=a' } });
    const read = await api.ok<Widget>(`GET ${WIDGETS}/a/scale`);
    expect(read).toMatchObject({
      spec: { replicas: 2 },
      status: { replicas: 1, selector: 'app=a' },
    });
    await api.ok(`PATCH ${WIDGETS}/a/scale`, { spec: { replicas: 5 } });
    expect((await api.ok<Widget>(`GET ${WIDGETS}/a`)).spec).toEqual({ size: 5 });
    expect((await api.fails(`GET ${WIDGETS}/none/scale`)).code).toBe(404);
  });

  test('API-1009: a PUT without a resourceVersion is 422, and a strategic merge patch is 415', async () => {
    await createWidgetCrd(api, {});
    await api.ok(`POST ${WIDGETS}`, widget('a'));
    expect((await api.fails(`PUT ${WIDGETS}/a`, widget('a'))).code).toBe(422);
    const contentType = 'application/strategic-merge-patch+json';
    expect((await api.call(`PATCH ${WIDGETS}/a`, { body: {}, contentType })).code).toBe(415);
  });

  test('API-1009: server-side apply merges lists by the keys of the schema', async () => {
    const item = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } };
    await createWidgetCrd(api, {
      parts: {
        type: 'array',
        items: item,
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
      },
    });
    const apply = (manager: string, names: string[]) => {
      const body = widget('a', { parts: names.map((name) => ({ name })) });
      const contentType = 'application/apply-patch+yaml';
      return api.call<Widget>(`PATCH ${WIDGETS}/a?fieldManager=${manager}`, { body, contentType });
    };
    await apply('one', ['x', 'y']);
    await apply('two', ['z']);
    const { body } = await apply('one', ['x']);
    expect(body.spec).toEqual({ parts: [{ name: 'x' }, { name: 'z' }] });
  });

  test('API-518: the selectableFields of a CRD work as field selectors in lists and watches', async () => {
    const selectableFields = [{ jsonPath: '.spec.color' }];
    await createWidgetCrd(api, { color: { type: 'string' } }, { selectableFields });
    const watch = await api.watch(`${WIDGETS}?watch=true&fieldSelector=spec.color%3Dred`);
    await api.ok(`POST ${WIDGETS}`, widget('a', { color: 'red' }));
    await api.ok(`POST ${WIDGETS}`, widget('b', { color: 'blue' }));
    const query = 'fieldSelector=spec.color%3Dblue';
    const { items } = await api.ok<{ items: Widget[] }>(`GET ${WIDGETS}?${query}`);
    expect(items.map(({ metadata }) => metadata.name)).toEqual(['b']);
    expect(watch.events.map(({ name }) => name)).toEqual(['a']);
    watch.stop();
  });
});

describe('versions', () => {
  test('API-1008: an object is served in both versions, each pruned by its own schema', async () => {
    const v1 = { type: 'object', properties: { a: { type: 'string' }, old: { type: 'string' } } };
    const v2 = { type: 'object', properties: { a: { type: 'string' }, fresh: { type: 'string' } } };
    const versions = [crdVersion(v1), crdVersion(v2, { name: 'v2', storage: false })];
    await api.ok(`POST ${DEFINITIONS}`, widgets(versions));
    await api.ok(`POST ${WIDGETS}`, widget('a', { a: 'x', old: 'y' }));
    const other = WIDGETS.replace('/v1/', '/v2/');
    const shown = await api.ok<Widget>(`GET ${other}/a`);
    expect([shown.apiVersion, shown.spec]).toEqual(['example.com/v2', { a: 'x' }]);
    const watch = await api.watch(`${other}?watch=true`);
    await merge('a', { spec: { a: 'z' } });
    expect(watch.events.at(-1)?.object).toMatchObject({ apiVersion: 'example.com/v2' });
    watch.stop();
    const { items } = await api.ok<{ items: Widget[] }>(`GET ${other}`);
    expect(items[0]).toMatchObject({ apiVersion: 'example.com/v2', spec: { a: 'z' } });
  });

  test('API-1008, API-303: an unserved version is 404, and a body with another apiVersion is refused', async () => {
    await createWidgetCrd(api, {});
    expect((await api.call(`GET ${WIDGETS.replace('/v1/', '/v9/')}`)).code).toBe(404);
    const { message } = await api.fails(`POST ${WIDGETS}`, widget('a', {}, 'example.com/v2'));
    expect(message).toContain('does not match the expected API version');
  });
});

describe('watches of custom objects', () => {
  const DEFINITION = `${DEFINITIONS}/widgets.example.com`;

  test('API-1006: end when the schema of the CRD changes, but not when its labels change', async () => {
    await createWidgetCrd(api, { a: { type: 'string' } });
    const watch = await api.watch(`${WIDGETS}?watch=true`);
    await api.ok(`PATCH ${DEFINITION}`, { metadata: { labels: { x: 'y' } } });
    expect(watch.ended).toBe(false);
    const both = { type: 'object', properties: { a: { type: 'string' }, b: { type: 'string' } } };
    await api.ok(`PATCH ${DEFINITION}`, { spec: { versions: [crdVersion(both)] } });
    await api.ok(`POST ${WIDGETS}`, widget('w', { b: 'x' }));
    // The watch ends because it serves objects by the old schema.
    expect([watch.ended, watch.events]).toEqual([true, []]);
  });

  test('API-1007: end when the CRD is deleted', async () => {
    await createWidgetCrd(api, {});
    await api.ok(`POST ${WIDGETS}`, widget('w'));
    const watch = await api.watch(`${WIDGETS}?watch=true&resourceVersion=0`);
    await api.ok(`DELETE ${DEFINITION}`);
    await expect.poll(() => watch.ended).toBe(true);
    expect(watch.events.map(({ type }) => type)).toEqual(['ADDED', 'DELETED']);
  });
});
