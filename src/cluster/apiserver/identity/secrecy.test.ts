// Plants a marker wherever secrets enter the API, and searches for it in the server's log, audit
// log, errors and metrics.
import { request } from 'node:https';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Logger } from '../../../core/base/logger.ts';
import { readAuditPolicy } from '../audit/audit-policy.ts';
import { createTestApi } from '../testing/test-api.ts';
import { startTestHttpsServer, type TestHttpsServer } from '../testing/test-https-server.ts';

/** Long enough that no part of it is found by chance, short enough for the start of a text. */
const MARK = 'geheim7';
const ENCODED = Buffer.from(MARK).toString('base64').slice(0, 8);
const HEX = Buffer.from(MARK).toString('hex');

const SECRETS = '/api/v1/namespaces/default/secrets';
const JSON_TYPE = 'application/json';
const written: string[] = [];
const keep = (text: string, fields?: object) => void written.push(text + JSON.stringify(fields));
const logger: Logger = {
  debug: keep,
  info: keep,
  warn: keep,
  error: keep,
  child: () => logger,
};
let edge: TestHttpsServer;

beforeAll(async () => {
  const { handler } = await createTestApi({ logger });
  const auditPolicy = readAuditPolicy({
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    rules: [{ level: 'Metadata' }],
  });
  const audit = (event: object) => void written.push(JSON.stringify(event));
  edge = await startTestHttpsServer(handler, { audit, auditPolicy, logger });
});
afterAll(() => edge.server.stop());

interface Call {
  readonly type?: string;
  readonly headers?: Record<string, string>;
  readonly body?: object | string;
}

async function call(line: string, { type = JSON_TYPE, headers = {}, body }: Call) {
  const [method, path] = line.split(' ');
  const { port, certificates } = edge;
  const own = { authorization: `Bearer ${certificates.adminToken}`, 'content-type': type };
  const options = { host: '127.0.0.1', port, path, method, ca: certificates.ca, agent: false };
  return await new Promise<{ code: number; text: string }>((resolve, reject) => {
    const outgoing = request({ ...options, headers: { ...own, ...headers } }, (reply) => {
      let text = '';
      reply.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
      reply.on('end', () => resolve({ code: reply.statusCode ?? 0, text }));
    });
    outgoing.on('error', reject);
    outgoing.end(typeof body === 'string' ? body : JSON.stringify(body));
  });
}

const secret = (rest: object) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 's' },
  ...rest,
});
const data = { password: Buffer.from(MARK).toString('base64') };

function expectNoMark(texts: readonly string[]): void {
  const found = texts.filter((text) => [MARK, ENCODED, HEX].some((mark) => text.includes(mark)));
  expect(found).toEqual([]);
}

test('API-117: no secret value or token of a successful request appears in the logs', async () => {
  const created = await call(`POST ${SECRETS}`, { body: secret({ data, immutable: true }) });
  expect(created.code).toBe(201);
  const login = { token: MARK };
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: login };
  await call('POST /apis/authentication.k8s.io/v1/tokenreviews', { body: review });
  await call('GET /api/v1/secrets', {});
  const token = await call('POST /api/v1/namespaces/default/serviceaccounts/default/token', {
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  await expect.poll(() => written.length).toBeGreaterThan(3);
  expectNoMark(written);
  const { status } = JSON.parse(token.text) as { status?: { token?: string } };
  if (status?.token) expect(written.join()).not.toContain(status.token);
  expect(written.join()).not.toContain(edge.certificates.adminToken);
});

test.each<readonly [what: string, line: string, call: Call]>([
  ['a bad token', 'GET /api', { headers: { authorization: `Bearer ${MARK}` } }],
  ['a login', 'GET /api', { headers: { authorization: `Basic ${data.password}` } }],
  ['no JSON', `POST ${SECRETS}`, { body: `{"data":{"a":"${MARK}"` }],
  ['text that is no object', `POST ${SECRETS}`, { body: `"${MARK}"` }],
  ['no YAML', `POST ${SECRETS}`, { type: 'application/yaml', body: `${MARK}: [` }],
  [
    'a review that is no JSON',
    'POST /apis/authentication.k8s.io/v1/tokenreviews',
    { body: `{"token":"${MARK}"` },
  ],
  ['another encoding', `POST ${SECRETS}`, { type: 'application/yaml', body: `a: ${MARK}\xff` }],
  ['no base64', `POST ${SECRETS}`, { body: secret({ data: { a: `${MARK}!` } }) }],
  ['a text for a map', `POST ${SECRETS}`, { body: secret({ data: MARK }) }],
  ['another kind', `POST ${SECRETS}`, { body: { ...secret({ data }), kind: 'Pod' } }],
  [
    'an unknown field',
    `POST ${SECRETS}?fieldValidation=Strict`,
    { body: secret({ dta: { a: MARK } }) },
  ],
  [
    'a bad registry login',
    `POST ${SECRETS}`,
    {
      body: secret({
        type: 'kubernetes.io/dockerconfigjson',
        stringData: { '.dockerconfigjson': `{"auths": ${MARK}` },
      }),
    },
  ],
  ['a change of a fixed one', `PUT ${SECRETS}/s`, { body: secret({ stringData: { a: MARK } }) }],
  [
    'a patch that does not fit',
    `PATCH ${SECRETS}/s`,
    {
      type: 'application/json-patch+json',
      body: [{ op: 'test', path: '/data/password', value: MARK }],
    },
  ],
  [
    'a patch of the wrong type',
    `PATCH ${SECRETS}/s`,
    { type: 'application/merge-patch+json', body: { data: { a: { b: MARK } } } },
  ],
  [
    'a strategic patch of the wrong type',
    `PATCH ${SECRETS}/s`,
    { type: 'application/strategic-merge-patch+json', body: { data: MARK } },
  ],
  [
    'an apply that is no object',
    `PATCH ${SECRETS}/s?fieldManager=m`,
    { type: 'application/apply-patch+yaml', body: MARK },
  ],
  [
    'an apply against another owner',
    `PATCH ${SECRETS}/s?fieldManager=m`,
    {
      type: 'application/apply-patch+yaml',
      body: secret({ data: { password: btoa(`${MARK}!`) } }),
    },
  ],
])('API-117: no secret appears in the response or the logs for %s', async (_, line, options) => {
  written.length = 0;
  const { code, text } = await call(line, options);
  expect(code).toBeGreaterThanOrEqual(400);
  await expect.poll(() => written.length).toBeGreaterThan(0);
  expectNoMark([text, ...written]);
});
