// An HTTPS webhook for tests, which answers reviews with a callback and records them.
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { systemClock } from '../../../core/base/clock.ts';
import { issueServer, makeAuthority } from '../../../core/pki/certificate-authority.ts';

/** The `request` of a review. */
export interface ReceivedAdmissionRequest {
  readonly uid: string;
  readonly operation: string;
  readonly object: Record<string, unknown> | null;
  readonly oldObject: Record<string, unknown> | null;
  readonly [member: string]: unknown;
}

/**
 * Returns the fields of the review's `response`, to which the server adds the UID. If it returns a
 * number, the server replies with only that HTTP status.
 */
export type WebhookReply = (
  request: ReceivedAdmissionRequest,
  path: string,
) => object | number | undefined;

export interface WebhookServer {
  readonly asked: readonly ReceivedAdmissionRequest[];
  /** The `clientConfig` with which a webhook configuration reaches this server. */
  clientConfig(path?: string): { url: string; caBundle: string };
  readonly port: number;
  readonly caBundle: string;
  /** The server's own certificate, as a bundle. */
  readonly ownBundle: string;
  stop(): Promise<void>;
}

/**
 * Starts the server; its certificate is for `names`. If `reply` returns undefined, the request
 * hangs.
 */
export async function startWebhookServer(
  reply: WebhookReply,
  names: readonly string[] = ['127.0.0.1'],
): Promise<WebhookServer> {
  const nowMs = systemClock.now();
  const authority = makeAuthority(nowMs, 'webhook-ca');
  const { certificate, key } = issueServer(authority, { names, nowMs });
  const asked: ReceivedAdmissionRequest[] = [];
  const server = createServer({ cert: certificate, key }, (request, response) => {
    void bodyOf(request).then((text) => {
      const review = JSON.parse(text) as {
        apiVersion: string;
        kind: string;
        request: ReceivedAdmissionRequest;
      };
      asked.push(review.request);
      const path = (request.url ?? '').split('?')[0] ?? '';
      const answer = reply(review.request, path);
      if (answer === undefined) return;
      if (typeof answer === 'number') {
        response.writeHead(answer).end('no');
        return;
      }
      const { uid } = review.request;
      const body = {
        apiVersion: review.apiVersion,
        kind: review.kind,
        response: { uid, ...answer },
      };
      response.setHeader('content-type', 'application/json');
      response.end(
        JSON.stringify({ ...body, ...('review' in answer ? Object(answer.review) : {}) }),
      );
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const bundleOf = (pem: string) => Buffer.from(pem).toString('base64');
  const caBundle = bundleOf(authority.certificate);
  return {
    asked,
    port,
    caBundle,
    ownBundle: bundleOf(certificate),
    clientConfig: (path = '/') => ({ url: `https://127.0.0.1:${port}${path}`, caBundle }),
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

/** Builds a webhook response that allows the request with a JSON patch. */
export function allowWithPatch(...operations: readonly object[]): object {
  const patch = Buffer.from(JSON.stringify(operations)).toString('base64');
  return { allowed: true, patchType: 'JSONPatch', patch };
}
