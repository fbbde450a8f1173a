// The channel protocol over WebSocket (API-730 … API-734): the first byte of a message names the
// channel; in the base64 variants it is a character, from `0` on, and the rest is base64 text.

export interface ChannelProtocol {
  /** As offered in Sec-WebSocket-Protocol. */
  readonly name: string;
  readonly version: number;
  readonly base64: boolean;
}

/** In order of preference. */
const CHANNEL_PROTOCOLS: readonly ChannelProtocol[] = [
  { name: 'v5.channel.k8s.io', version: 5, base64: false },
  { name: 'v4.channel.k8s.io', version: 4, base64: false },
  { name: 'v4.base64.channel.k8s.io', version: 4, base64: true },
  { name: 'v3.channel.k8s.io', version: 3, base64: false },
  { name: 'v2.channel.k8s.io', version: 2, base64: false },
  { name: 'channel.k8s.io', version: 1, base64: false },
  { name: 'base64.channel.k8s.io', version: 1, base64: true },
];

/** The default for clients that offer no subprotocol. */
export const UNNAMED_PROTOCOL: ChannelProtocol = { name: '', version: 1, base64: false };

export const STDIN = 0;
export const STDOUT = 1;
export const STDERR = 2;
export const ERROR = 3;
export const RESIZE = 4;
/**
 * The channel of close messages, whose payload names the channel that the sender has closed
 * (version 5).
 */
export const CLOSE = 255;

const ZERO = '0'.charCodeAt(0);

export interface ChannelMessage {
  readonly channel: number;
  readonly payload: Buffer;
}

/** The best protocol among those offered, undefined when none is known. */
export function chooseProtocol(offered: ReadonlySet<string>): ChannelProtocol | undefined {
  if (offered.size === 0) return UNNAMED_PROTOCOL;
  return CHANNEL_PROTOCOLS.find(({ name }) => offered.has(name));
}

/**
 * Encodes a message as text for the base64 protocols, and otherwise as bytes. The bytes are written
 * into `reused` if they fit.
 */
export function encodeMessage(
  { base64 }: ChannelProtocol,
  { channel, payload }: ChannelMessage,
  reused?: Buffer,
): Buffer | string {
  if (base64) return String.fromCharCode(ZERO + channel) + payload.toString('base64');
  const length = payload.length + 1;
  const bytes =
    reused && length <= reused.length ? reused.subarray(0, length) : Buffer.allocUnsafe(length);
  bytes[0] = channel;
  payload.copy(bytes, 1);
  return bytes;
}

/** Reads a received message; undefined for an empty one. */
export function decodeMessage(
  { base64 }: ChannelProtocol,
  bytes: Buffer,
): ChannelMessage | undefined {
  const [first] = bytes;
  if (first === undefined) return undefined;
  const rest = bytes.subarray(1);
  if (!base64) return { channel: first, payload: rest };
  return { channel: first - ZERO, payload: Buffer.from(rest.toString('latin1'), 'base64') };
}

/** The terminal size in a resize message, undefined when unreadable. */
export function parseResize(payload: Buffer): { width: number; height: number } | undefined {
  try {
    const { Width, Height } = JSON.parse(payload.toString()) as { Width?: number; Height?: number };
    if (!Number.isInteger(Width) || !Number.isInteger(Height)) return undefined;
    return { width: Width as number, height: Height as number };
  } catch {
    return undefined;
  }
}
