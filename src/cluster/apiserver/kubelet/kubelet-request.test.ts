import { expect, test } from 'vitest';
import { kubeletRequest } from './kubelet-request.ts';

function meaning(line: string) {
  const [method = '', path = '', query] = line.split(/[ ?]/);
  return kubeletRequest('n', { method, path, query: new URLSearchParams(query) });
}

test.each([
  ['GET /metrics/cadvisor', 'get metrics'],
  ['GET /stats/summary', 'get stats'],
  ['GET /pods', 'get pods, get proxy'],
  ['GET /healthz', 'get healthz, get proxy'],
  ['GET /containerLogs/a/b/c', 'get proxy'],
  ['GET /metricsx', 'get proxy'],
  ['GET /exec/a/b/c', 'create proxy'],
  ['POST /portForward/a/b', 'create proxy'],
])('the kubelet request %s needs the permission %s', (line, rights) => {
  const { attributes } = meaning(line);
  expect(attributes.map(({ verb, subresource }) => `${verb} ${subresource}`).join(', ')).toBe(
    rights,
  );
});

test("a kubelet exec request becomes the pod's exec, with the API's names for the streams", () => {
  const { path, query, pod } = meaning('POST /exec/shop/db-0/main?command=id&output=1&stdin=1');
  expect([path, pod]).toEqual([
    '/api/v1/namespaces/shop/pods/db-0/exec',
    { namespace: 'shop', name: 'db-0' },
  ]);
  expect(Object.fromEntries(query)).toMatchObject({
    container: 'main',
    command: 'id',
    stdin: '0',
    stdout: '1',
  });
});

test.each(['/metrics/../../../../secrets', '/exec/../secrets/x', '/exec/a/b%2Fc/d'])(
  'the path %s cannot escape from the proxy of the node',
  (path) => expect(meaning(`GET ${path}`).path).toBe(`/api/v1/nodes/n/proxy${path}`),
);
