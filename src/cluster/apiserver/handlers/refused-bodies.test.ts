// Errors for bodies that do not match the request path.
import { beforeEach, expect, test } from 'vitest';
import type { LimitRange, Status } from '../../../core/api/generated/types.ts';
import {
  createWidgetCrd,
  crdVersion,
  WIDGETS,
  widgets,
  DEFINITIONS,
} from '../custom-resources/definitions.fixture.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

let api: TestApi;
beforeEach(async () => {
  api = await createTestApi();
});

const messages = ({ details }: Status) =>
  (details?.causes ?? []).map(({ field, message }) => `${field}: ${message}`);

test('API-607: a Status that is posted as a ConfigMap is refused as an unknown conversion', async () => {
  const { message } = await api.fails(`POST ${CONFIG_MAPS}`, { apiVersion: 'v1', kind: 'Status' });
  expect(message).toBe(
    'Status in version "v1" cannot be handled as a ConfigMap: ' +
      'converting (v1.Status) to (core.ConfigMap): unknown conversion',
  );
});

test('API-1008: the error for a custom object with the wrong kind also lists its failed validation rules', async () => {
  const rule = { rule: 'self > 3' };
  await createWidgetCrd(api, { size: { type: 'integer', 'x-kubernetes-validations': [rule] } });
  const body = { apiVersion: 'example.com/v1', kind: 'Wodget', metadata: { name: 'a' } };
  const status = await api.fails(`POST ${WIDGETS}`, { ...body, spec: { size: 1 } });
  expect(messages(status)).toEqual([
    'kind: Invalid value: "Wodget": must be Widget',
    'spec.size: Invalid value: 1: failed rule: self > 3',
  ]);
});

test('API-1006: a CRD with two versions of the same name is refused with a storedVersions error', async () => {
  const twice = widgets([crdVersion({ type: 'object' }), crdVersion({ type: 'object' })]);
  const stored = messages(await api.fails(`POST ${DEFINITIONS}`, twice)).at(-1);
  expect(stored).toBe(
    'status.storedVersions: Invalid value: ["v1"]: must have the storage version v1',
  );
});

test('API-114: an invalid access review still gets its warnings about unknown fields', async () => {
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const { code, warnings } = await api.call(`POST ${path}`, { body: { spec: { a: 1 } } });
  expect([code, warnings]).toEqual([422, ['unknown field "spec.a"']]);
});

test('API-314: a validation error shows an empty map as {} and an absent one as null', async () => {
  const shown = async (labels: object | undefined) => {
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    const spec = { selector: { matchLabels: { a: 'b' } }, serviceName: 's', template };
    const path = '/apis/apps/v1/namespaces/default/statefulsets';
    return messages(await api.fails(`POST ${path}`, { metadata: { name: 'a' }, spec }))[0];
  };
  const why = '`selector` does not match template `labels`';
  expect(await shown({})).toBe(`spec.template.metadata.labels: Invalid value: {}: ${why}`);
  expect(await shown(undefined)).toBe(`spec.template.metadata.labels: Invalid value: null: ${why}`);
});

test('API-401: a LimitRange without a name gets a UUID as its name', async () => {
  const path = '/api/v1/namespaces/default/limitranges';
  const { metadata } = await api.ok<LimitRange>(`POST ${path}`, { spec: { limits: [] } });
  expect(metadata?.name).toMatch(/^[0-9a-f-]{36}$/);
});
