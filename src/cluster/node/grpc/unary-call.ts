// A unary gRPC call on its own HTTP/2 connection.
import type { IncomingHttpHeaders } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { http2 } from '../../../core/base/late-builtins.ts';
import type { Codec } from './message-codec.ts';

/** The gRPC status codes that we distinguish. */
export const GRPC = {
  OK: 0,
  UNKNOWN: 2,
  DEADLINE_EXCEEDED: 4,
  UNAVAILABLE: 14,
} as const;

export class GrpcError extends Error {
  override name = 'GrpcError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export interface Method<Request, Reply> {
  /** `/csi.v1.Node/NodeGetInfo`. */
  readonly path: string;
  readonly request: Codec<Request>;
  readonly reply: Codec<Reply>;
}

export interface CallOptions {
  /** To the server; it is closed with the call. */
  readonly connection: Duplex;
  /** The server's name. */
  readonly address?: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

const FRAME_HEADER_BYTES = 5;

/** Throws GrpcError. */
export function callUnary<Request, Reply>(
  { path, request, reply }: Method<Request, Reply>,
  message: Request,
  { address = 'localhost', connection, clock, timeoutMs }: CallOptions,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const session = http2().connect(`http://${address}`, { createConnection: () => connection });
    const end = (settle: () => void) => {
      timer.cancel();
      session.destroy();
      settle();
    };
    const fail = (code: number, why: string) => end(() => reject(new GrpcError(code, why)));
    const timer = clock.schedule(timeoutMs, () =>
      fail(GRPC.DEADLINE_EXCEEDED, `no answer within ${timeoutMs / 1000}s`),
    );
    session.on('error', (error) => fail(GRPC.UNAVAILABLE, errorMessage(error)));
    const stream = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const chunks: Buffer[] = [];
    let status: IncomingHttpHeaders = {};
    stream.on('response', (headers) => {
      if (headers[':status'] !== 200) fail(GRPC.UNKNOWN, `HTTP status ${headers[':status']}`);
      // An immediate failure has its status in the headers instead of the trailers.
      status = headers;
    });
    stream.on('trailers', (headers) => (status = headers));
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('error', (error) => fail(GRPC.UNAVAILABLE, errorMessage(error)));
    stream.on('end', () => {
      const code = Number(status['grpc-status'] ?? GRPC.OK);
      if (code !== GRPC.OK) return fail(code, statusMessage(status));
      try {
        const answer = reply.decode(withoutGrpcFrameHeader(Buffer.concat(chunks)));
        end(() => resolve(answer));
      } catch (error) {
        fail(GRPC.UNKNOWN, errorMessage(error));
      }
    });
    stream.end(withGrpcFrameHeader(request.encode(message)));
  });
}

function statusMessage({ 'grpc-message': message = '' }: IncomingHttpHeaders): string {
  try {
    return decodeURIComponent(String(message));
  } catch {
    return String(message);
  }
}

export function withGrpcFrameHeader(message: Buffer): Buffer {
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

export function withoutGrpcFrameHeader(frame: Buffer): Buffer {
  return frame.subarray(FRAME_HEADER_BYTES);
}
