import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { request as requestHttps } from 'node:https';
import { expect, it } from 'vitest';
import type { ApiResponse, UserInfo } from '../api-request.ts';
import { startTestHttpsServer } from '../testing/test-https-server.ts';

it('API-1107: repeated Impersonate-Group headers are not split at commas in their values', async () => {
  const users: UserInfo[] = [];
  const plain: ApiResponse = { kind: 'plain', code: 200, contentType: '', body: '' };
  const { server, port, certificates } = await startTestHttpsServer(async ({ user }) => {
    users.push(user);
    return plain;
  });
  const { adminToken, ca } = certificates;
  const url = `https://127.0.0.1:${port}`;
  const headers = {
    authorization: `Bearer ${adminToken}`,
    'impersonate-user': Buffer.from('jäne').toString('latin1'),
    'impersonate-group': ['cn=a,ou=b', 'c'],
    'impersonate-extra-scopes': ['x, y', 'z'],
  };
  const request = requestHttps(`${url}/api/v1/pods`, { ca, headers, agent: false });
  request.end();
  await once(request, 'response');
  const session = connectHttp2(url, { ca });
  await once(session.request({ ':path': '/api/v1/pods', ...headers }), 'response');
  session.close();
  await server.stop();
  const groups = ['cn=a,ou=b', 'c', 'system:authenticated'];
  const jane = { name: 'jäne', groups, extra: { scopes: ['x, y', 'z'] } };
  expect(users).toMatchObject([jane, jane]);
});
