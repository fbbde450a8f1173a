// A server that exchanges roles and web identity tokens for the keys of the S3 test server.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { S3Server } from './s3-server.ts';

export type StsServer = Awaited<ReturnType<typeof startStsServer>>;

/** Starts the server. It accepts every web identity token except `expired`. */
export async function startStsServer(s3: S3Server) {
  const state = { requests: [] as URLSearchParams[], lifetimeMs: 3_600_000 };
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const query = new URLSearchParams(body);
      state.requests.push(query);
      if (query.get('WebIdentityToken') === 'expired') {
        const error = '<Error><Code>AccessDenied</Code><Message>token expired</Message></Error>';
        return response.writeHead(403).end(`<ErrorResponse>${error}</ErrorResponse>`);
      }
      const action = query.get('Action');
      return response.end(`<${action}Response><${action}Result><Credentials>
        <AccessKeyId>me</AccessKeyId><SessionToken>session</SessionToken>
        <SecretAccessKey>${s3.environment['AWS_SECRET_ACCESS_KEY']}</SecretAccessKey>
        <Expiration>${new Date(Date.now() + state.lifetimeMs).toISOString()}</Expiration>
        </Credentials></${action}Result></${action}Response>`);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(state, {
    /**
     * Environment variables that point a client to the STS and S3 test servers. They contain no
     * keys.
     */
    environment: {
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      AWS_ENDPOINT_URL_S3: s3.environment['AWS_ENDPOINT_URL'] ?? '',
    },
    async stop() {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  });
}
