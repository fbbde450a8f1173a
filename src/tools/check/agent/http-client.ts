// HTTP requests to one server over connections that are kept open, for the protocols on top of
// HTTP.
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { hostAndPortOf, onClose, tlsOptionsOf, type ConnectionTarget } from './driver.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

export function httpClient(target: ConnectionTarget) {
  const protocol = target.tls ? https : http;
  const agent = new protocol.Agent({ keepAlive: true, ...tlsOptionsOf(target) });
  onClose(target, () => agent.destroy());
  const origin = `${target.tls ? 'https' : 'http'}://${hostAndPortOf(target)}`;
  return {
    urlOf: (path: string) => new URL(path, origin),
    async send({ method, url, headers, body }: HttpRequest): Promise<HttpAnswer> {
      target.signal.throwIfAborted();
      const options = { method, agent, headers: { ...headers, 'content-length': body.length } };
      const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
        protocol.request(url, options, resolve).on('error', reject).end(body);
      });
      return {
        status: response.statusCode ?? 0,
        headers: response.headers,
        body: await text(response),
      };
    },
  };
}
