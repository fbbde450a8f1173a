// exec and attach over SPDY/3.1, as kubectl up to 1.29 speaks (API-730): one stream per channel.
import type { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Status } from '../../../core/api/generated/types.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { ProcessResponse } from '../api-request.ts';
import { parseResize } from './channel-protocol.ts';
import type { ProcessChannels } from './process-bridge.ts';
import { errorChannelText } from './process-status.ts';
import { openSpdyConnection, type SpdyConnection, type SpdyStream } from './spdy-connection.ts';

/**
 * The supported protocols in order of preference. The version number determines the status format
 * and whether resizing is supported.
 */
const PROTOCOLS: ReadonlyMap<string, number> = new Map([
  ['v4.channel.k8s.io', 4],
  ['v3.channel.k8s.io', 3],
  ['v2.channel.k8s.io', 2],
  ['channel.k8s.io', 1],
]);

/** Bounds the buffer for an incomplete resize message. */
const RESIZE_CHARS_MAX = 1024;
/** How long a client may take to open its streams, in milliseconds. */
const STREAMS_MS_MAX = 30_000;

export interface SpdyProtocol {
  readonly name: string;
  readonly version: number;
}

/** The best of the protocols in X-Stream-Protocol-Version, undefined when none is known. */
export function chooseSpdyProtocol(offered: ReadonlySet<string>): SpdyProtocol | undefined {
  for (const [name, version] of PROTOCOLS) if (offered.has(name)) return { name, version };
  return undefined;
}

function expectedTypes(wanted: ProcessResponse['request'], version: number): Set<string> {
  const types = new Set(['error']);
  if (wanted.stdin) types.add('stdin');
  if (wanted.stdout) types.add('stdout');
  if (wanted.stderr && !wanted.tty) types.add('stderr');
  if (wanted.tty && version >= 3) types.add('resize');
  return types;
}

/** Terminal sizes come as one JSON object after another. */
function readResizes(stream: SpdyStream, resize: (width: number, height: number) => void): void {
  let text = '';
  stream.setEncoding('utf8');
  stream.on('data', (chunk: string) => {
    const parts = (text + chunk).split('}');
    text = parts.pop()?.slice(0, RESIZE_CHARS_MAX) ?? '';
    for (const part of parts) {
      const size = parseResize(Buffer.from(`${part.trim()}}`));
      if (size) resize(size.width, size.height);
    }
  });
}

async function endStream(stream: SpdyStream | undefined, text = ''): Promise<void> {
  if (!stream || stream.destroyed) return;
  if (!stream.writableEnded) stream.end(text);
  await finished(stream, { readable: false }).catch(() => {});
}

function channelsOf(
  streams: ReadonlyMap<string, SpdyStream>,
  { connection, version }: { connection: SpdyConnection; version: number },
): ProcessChannels {
  const resizes = streams.get('resize');
  return {
    stdin: streams.get('stdin'),
    stdout: streams.get('stdout'),
    stderr: streams.get('stderr'),
    onResize(resize) {
      if (resizes) readResizes(resizes, resize);
    },
    onGone: (gone) => void connection.ended.then(gone),
    async finish(status: Partial<Status>) {
      await endStream(streams.get('error'), errorChannelText(status, version));
      for (const stream of streams.values()) await endStream(stream);
      connection.close();
    },
  };
}

export interface SpdyProcessOptions {
  readonly wanted: ProcessResponse['request'];
  readonly version: number;
  readonly clock: Clock;
}

/** Waits for the client's streams. Throws when they don't come in time. */
export function spdyChannels(
  transport: Duplex,
  { wanted, version, clock }: SpdyProcessOptions,
): Promise<ProcessChannels> {
  const missing = expectedTypes(wanted, version);
  const streams = new Map<string, SpdyStream>();
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(STREAMS_MS_MAX, () => transport.destroy());
    const connection = openSpdyConnection(transport, (stream) => {
      const type = stream.headers.get('streamtype') ?? '';
      if (!missing.delete(type)) return stream.destroy();
      streams.set(type, stream);
      stream.outlivesClient = type === 'stdin';
      if (missing.size > 0) return;
      timer.cancel();
      resolve(channelsOf(streams, { connection, version }));
    });
    void connection.ended.then(() => {
      timer.cancel();
      reject(new Error('the client has opened too few streams'));
    });
  });
}
