// One call of grpc.health.v1.Health/Check.
import { connect } from 'node:net';
import { tls } from '../../../core/base/late-builtins.ts';
import { protoIntegerField, protoMessageCodec, protoStringField } from '../grpc/message-codec.ts';
import { callUnary, GRPC, GrpcError } from '../grpc/unary-call.ts';
import { sourceAddressOption, type HttpRequestOptions } from './http-request.ts';
import { failedProbe, SUCCEEDED, type ProbeOutcome } from './probe-outcome.ts';

const CHECK = {
  path: '/grpc.health.v1.Health/Check',
  request: protoMessageCodec({ service: protoStringField(1) }),
  reply: protoMessageCodec({ status: protoIntegerField(1) }),
};
const SERVING = 1;
const STATUS_NAMES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];

/** Checks the health of `service` at `host`:`port`. Never throws. */
export async function grpcHealth(
  { host, port, service, isTls }: { host: string; port: number; service: string; isTls: boolean },
  { clock, timeoutMs, localAddress }: HttpRequestOptions,
): Promise<ProbeOutcome> {
  const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  const place = { host, port, ...sourceAddressOption(localAddress) };
  // As upstream, the probe verifies no certificate.
  const secure = { rejectUnauthorized: false, ALPNProtocols: ['h2'] };
  try {
    const { status = 0 } = await callUnary(
      CHECK,
      { service },
      {
        address,
        connection: isTls ? tls().connect({ ...place, ...secure }) : connect(place),
        clock,
        timeoutMs,
      },
    );
    if (status === SERVING) return SUCCEEDED;
    const name = STATUS_NAMES[status] ?? String(status);
    return failedProbe(`service unhealthy (responded with "${name}")`);
  } catch (error) {
    const code = error instanceof GrpcError ? error.code : GRPC.UNKNOWN;
    if (code === GRPC.DEADLINE_EXCEEDED) {
      const limit = `within ${timeoutMs / 1000}s`;
      return failedProbe(`timeout: failed to connect service "${address}" ${limit}`);
    }
    if (code !== GRPC.UNAVAILABLE) return failedProbe('error: health rpc probe failed');
    return failedProbe(`error: failed to connect service at "${address}"`);
  }
}
