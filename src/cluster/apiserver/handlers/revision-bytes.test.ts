// The expected answers are those of Kubernetes 1.34 to the same requests.
import { expect, test } from 'vitest';
import { createTestApi } from '../testing/test-api.ts';

const REVISIONS = '/apis/apps/v1/namespaces/default/controllerrevisions';
const revision = (data: string, metadata = '{"name":"r"}') =>
  `{"metadata":${metadata},"revision":1,"data":${data}}`;
const PATCHES = {
  'strategic-merge': '{"revision":2}',
  merge: '{"revision":3}',
  json: '[{"op":"replace","path":"/revision","value":4}]',
};

test.each([
  [String.raw`{"a":"x\u0026y"}`, [200, 200, 200]],
  ['{"a":"x&y"}', [422, 422, 422]],
  ['{"a": 1}', [422, 422, 422]],
  ['{"b":1,"a":2}', [422, 200, 200]],
])(
  'API-927: patching a ControllerRevision with the data %s succeeds only if its bytes stay the same',
  async (data, expected) => {
    const api = await createTestApi();
    await api.call(`POST ${REVISIONS}`, { body: revision(data) });
    const codes: number[] = [];
    for (const [type, body] of Object.entries(PATCHES)) {
      const contentType = `application/${type}-patch+json`;
      codes.push((await api.call(`PATCH ${REVISIONS}/r`, { body, contentType })).code);
    }
    expect(codes).toEqual(expected);
  },
);

test('API-927: updating a ControllerRevision fails if its data has a different JSON encoding than at creation', async () => {
  const api = await createTestApi();
  await api.call(`POST ${REVISIONS}`, { body: revision('{"a":"&"}') });
  const put = (data: string) => api.call(`PUT ${REVISIONS}/r`, { body: revision(data) });
  expect((await put('{"a":"&"}')).code).toBe(200);
  expect((await put(String.raw`{"a":"\u0026"}`)).body).toMatchObject({
    message: expect.stringContaining(String.raw`{"a":"\u0026"}: field is immutable`),
  });
});

test("API-927: a ControllerRevision in Go's JSON encoding can be patched, even with copied annotations", async () => {
  const api = await createTestApi();
  const { body } = await api.call(`POST ${REVISIONS}`, { body: revision('{"a":"&"}') });
  const metadata = JSON.stringify({ name: 'copy', annotations: body.metadata.annotations });
  await api.call(`POST ${REVISIONS}`, { body: revision(String.raw`{"a":"\u0026"}`, metadata) });
  const patch = { body: '{"revision":2}', contentType: 'application/strategic-merge-patch+json' };
  expect((await api.call(`PATCH ${REVISIONS}/copy`, patch)).code).toBe(200);
});
