// A gRPC server on a Unix socket, for test CSI drivers.
import { createServer, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import { errorMessage } from '../../../../core/base/errors.ts';
import { withGrpcFrameHeader, withoutGrpcFrameHeader, type Method } from '../../grpc/unary-call.ts';

export interface Handler {
  readonly path: string;
  answer(request: Buffer): Promise<Buffer>;
}

export function handler<Request, Reply>(
  { path, request, reply }: Method<Request, Reply>,
  handle: (message: Request) => Reply | Promise<Reply>,
): Handler {
  return {
    path,
    answer: async (bytes) => reply.encode(await handle(request.decode(bytes))),
  };
}

const INTERNAL = 13;

/** Resolves with a function that closes the server. A handler's error becomes the call's status. */
export async function serveGrpc(path: string, handlers: readonly Handler[]): Promise<() => void> {
  const sessions = new Set<ServerHttp2Session>();
  const server = createServer();
  server.on('session', (session) => {
    sessions.add(session);
    session.on('close', () => sessions.delete(session));
  });
  server.on('stream', (stream, headers) => {
    const called = handlers.find((candidate) => candidate.path === headers[':path']);
    void answer(stream, called);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(path, resolve);
  });
  return () => {
    for (const session of sessions) session.destroy();
    server.close();
  };
}

async function answer(stream: ServerHttp2Stream, called: Handler | undefined): Promise<void> {
  stream.on('error', () => {}); // the caller has gone
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  const head = { ':status': 200, 'content-type': 'application/grpc+proto' };
  try {
    if (!called) throw new Error('unknown method');
    const reply = await called.answer(withoutGrpcFrameHeader(Buffer.concat(chunks)));
    stream.respond(head, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
    stream.end(withGrpcFrameHeader(reply));
  } catch (error) {
    const message = encodeURIComponent(errorMessage(error));
    // Like Go's servers, reports an error with only a status and no reply message.
    stream.respond(
      { ...head, 'grpc-status': `${INTERNAL}`, 'grpc-message': message },
      { endStream: true },
    );
  }
}
