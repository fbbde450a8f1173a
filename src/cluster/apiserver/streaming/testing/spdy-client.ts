// The client's side of SPDY, as little as the tests need.
import type { Duplex } from 'node:stream';
import { controlFrame, dataFrame, FLAG_FIN, readFrames, SYN_STREAM } from '../spdy-frames.ts';
import { createHeaderCodec } from '../spdy-headers.ts';

/** A client on a connection that has been switched to SPDY. */
export function spdyClient(transport: Duplex) {
  const codec = createHeaderCodec();
  const received = new Map<number, { text: string; ended: boolean }>();
  const stateOf = (id: number) => {
    const state = received.get(id) ?? { text: '', ended: false };
    received.set(id, state);
    return state;
  };
  const reading = (async () => {
    for await (const frame of readFrames(transport)) {
      if (frame.kind !== 'data') continue;
      const state = stateOf(frame.stream);
      state.text += frame.payload.toString();
      state.ended ||= (frame.flags & FLAG_FIN) !== 0;
    }
  })().catch(() => {});
  const id32 = (value: number) => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return bytes;
  };
  return {
    reading,
    stateOf,
    async open(id: number, headers: Record<string, string>, flags = 0) {
      const block = await codec.encode(new Map(Object.entries(headers)));
      const payload = Buffer.concat([id32(id), Buffer.alloc(6), block]);
      transport.write(controlFrame(SYN_STREAM, flags, payload));
    },
    send: (id: number, text: string) => transport.write(dataFrame(id, 0, Buffer.from(text))),
    end: (id: number) => transport.write(dataFrame(id, FLAG_FIN, Buffer.alloc(0))),
    close: () => transport.destroy(),
  };
}
