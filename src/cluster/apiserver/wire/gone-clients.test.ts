// Clients that disconnect before their response: no work continues for them.
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { request as requestHttps } from 'node:https';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pods } from '../../../core/api/resources.ts';
import type { ApiRequest, ApiResponse } from '../api-request.ts';
import { startTestHttpsServer, type TestHttpsServer } from '../testing/test-https-server.ts';

let edge: TestHttpsServer;
let asked: () => void;
/** Whether work continued after the client had disconnected. */
let goesOn: boolean | undefined;

/** Answers when the caller has gone. */
async function handler({ path, signal }: ApiRequest): Promise<ApiResponse> {
  const gone = once(signal(), 'abort');
  asked();
  await gone;
  if (path.endsWith('/log')) {
    const stream = new PassThrough();
    goesOn = true;
    stream.once('close', () => (goesOn = false));
    return { kind: 'stream', code: 200, contentType: '', stream };
  }
  goesOn = false;
  const open = () => {
    goesOn = true;
    return { stop: () => void (goesOn = false) };
  };
  return { kind: 'watch', resource: pods, open };
}

beforeAll(async () => void (edge = await startTestHttpsServer(handler)));
afterAll(() => edge.server.stop());

/** Sends a request and disconnects once the handler has started. */
async function askAndGo(path: string, version: string): Promise<void> {
  const { adminToken, ca } = edge.certificates;
  const headers = { authorization: `Bearer ${adminToken}` };
  const isAsked = new Promise<void>((resolve) => (asked = resolve));
  const url = `https://127.0.0.1:${edge.port}`;
  if (version === '2') {
    const session = connectHttp2(url, { ca });
    const stream = session.request({ ':path': path, ...headers });
    stream.on('error', () => {});
    await isAsked;
    stream.close();
    await once(stream, 'close');
    session.close();
  } else {
    const request = requestHttps(url + path, { ca, headers, agent: false });
    request.on('error', () => {}).end();
    await isAsked;
    request.destroy();
  }
}

describe.each(['1.1', '2'])('HTTP/%s', (version) => {
  it.each([
    ['watch', '/api/v1/pods?watch=true'],
    ['log', '/api/v1/namespaces/default/pods/p/log?follow=true'],
  ])('API-508: the server stops a %s stream after its client disconnects', async (_what, path) => {
    goesOn = undefined;
    await askAndGo(path, version);
    await expect.poll(() => goesOn).toBe(false);
  });
});
