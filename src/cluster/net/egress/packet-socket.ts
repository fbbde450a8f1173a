// Exchanges raw IP packets with pods over a UDP socket. Its peer is a kernel VXLAN device (RFC
// 7348), to which TCP SYNs and all datagrams are routed.
import type { Socket } from 'node:dgram';
import { FragmentReassembler } from './fragments.ts';
import { readPacket, type Packet } from './packet.ts';

export interface VxlanAddresses {
  /** The address on which the VXLAN device listens. */
  readonly address: string;
  readonly port: number;
  /** The VXLAN network identifier. */
  readonly network: number;
  /** Hardware address of the device. */
  readonly mac: string;
}

export interface VxlanSocket {
  /** Injects one packet, given as several buffers, as if it came from outside. */
  send(...packet: readonly Buffer[]): void;
  close(): void;
}

const VXLAN_BYTES = 8;
const ETHERNET_BYTES = 14;
const HEADER_BYTES = VXLAN_BYTES + ETHERNET_BYTES;
const HAS_NETWORK = 0x08;
const IPV4 = 0x0800;
/**
 * The socket's buffer size, enough for a burst of a few thousand packets. The kernel may allow
 * less.
 */
const BUFFER_BYTES = 4 * 1024 * 1024;

/** Reads from `socket`, which is bound, until closed. */
export function openVxlanSocket(
  socket: Socket,
  { address, port, network, mac }: VxlanAddresses,
  onPacket: (packet: Packet) => void,
): VxlanSocket {
  const fragments = new FragmentReassembler();
  const header = Buffer.alloc(HEADER_BYTES);
  header[0] = HAS_NETWORK;
  header.writeUIntBE(network, 4, 3);
  Buffer.from(mac.replaceAll(':', ''), 'hex').copy(header, VXLAN_BYTES);
  header[VXLAN_BYTES + 6] = 0x02; // the source MAC: any locally administered address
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
