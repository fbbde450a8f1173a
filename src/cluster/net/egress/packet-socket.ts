// Whole packets of pods, in and out, by way of a UDP socket: its other end is a vxlan device of the
// kernel, to which the first packets of connections and all datagrams are led (RFC 7348).
import type { Socket } from 'node:dgram';
import { Fragments } from './fragments.ts';
import { readPacket, type Packet } from './packet.ts';

export interface WireAddresses {
  /** Where the device's side listens. */
  readonly address: string;
  readonly port: number;
  /** Number of the virtual network. */
  readonly network: number;
  /** Hardware address of the device. */
  readonly mac: string;
}

export interface Wire {
  /** Gives the kernel a packet in parts, as if it came from outside. */
  send(...packet: readonly Buffer[]): void;
  close(): void;
}

const VXLAN_BYTES = 8;
const ETHERNET_BYTES = 14;
const HEADER_BYTES = VXLAN_BYTES + ETHERNET_BYTES;
const HAS_NETWORK = 0x08;
const IPV4 = 0x0800;
/** Room for some thousand packets that come at once; the kernel may allow less. */
const BUFFER_BYTES = 4 * 1024 * 1024;

/** Reads from `socket`, which is bound, until closed. */
export function openWire(
  socket: Socket,
  { address, port, network, mac }: WireAddresses,
  onPacket: (packet: Packet) => void,
): Wire {
  const fragments = new Fragments();
  const header = Buffer.alloc(HEADER_BYTES);
  header[0] = HAS_NETWORK;
  header.writeUIntBE(network, 4, 3);
  Buffer.from(mac.replaceAll(':', ''), 'hex').copy(header, VXLAN_BYTES);
  header[VXLAN_BYTES + 6] = 0x02; // the sender: any address of our own making
  header.writeUInt16BE(IPV4, HEADER_BYTES - 2);

  socket.setRecvBufferSize(BUFFER_BYTES);
  socket.on('message', (frame: Buffer) => {
    if (frame.length < HEADER_BYTES || frame.readUIntBE(4, 3) !== network) return;
    if (frame.readUInt16BE(HEADER_BYTES - 2) !== IPV4) return;
    const whole = fragments.add(frame.subarray(HEADER_BYTES));
    const packet = whole && readPacket(whole);
    if (packet) onPacket(packet);
  });
  socket.on('error', () => {}); // a packet that is lost is sent again
  return {
    send: (...packet) => socket.send([header, ...packet], port, address, () => {}),
    close: () => socket.close(),
  };
}
