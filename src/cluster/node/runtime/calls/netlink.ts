// Messages to the kernel's networking (netlink), as `ip` sends them, for lists of system calls.
import type { SyscallList, Word } from './call-list.ts';

/** From linux/netlink.h, rtnetlink.h, if_link.h, if_addr.h and sockios.h. */
const NETLINK = { family: 16, raw: 3 } as const;
export const PROTOCOL = { route: 0, netfilter: 12 } as const;
const REQUEST = { plain: 1, acknowledged: 5, new: 0x605 } as const;
const SIOCGIFINDEX = 0x8933;
const HEADER_BYTES = 16;
const ACKNOWLEDGEMENT_BYTES = 4096;
/** An `ifreq`: a name, then its value. */
const DEVICE = { bytes: 40, value: 16 } as const;
const LOW_HALF = 0xffff_ffff;

export const ROUTE_MESSAGE = {
  newLink: 16,
  deleteLink: 17,
  newAddress: 20,
  newRoute: 24,
  deleteNeighbour: 29,
} as const;

export interface NetlinkMessage {
  readonly type: number;
  /** Creates an object, which must not exist yet. */
  readonly isNew?: boolean;
  /** `ifinfomsg`, `ifaddrmsg`, `rtmsg` … */
  readonly header: Buffer;
  readonly attributes: readonly Buffer[];
  /**
   * A device index known only at run time. It fills the last four bytes, or offset `at` of the
   * header.
   */
  readonly device?: { readonly index: Word; readonly at?: number };
}

/** Attribute `type` with its value: bytes, a number of 32 bits, a text, or further attributes. */
export function attribute(
  type: number,
  value: Buffer | number | string | readonly Buffer[],
): Buffer {
  const content = contentOf(value);
  const length = 4 + content.length;
  const bytes = Buffer.alloc(Math.ceil(length / 4) * 4);
  bytes.writeUInt16LE(length, 0);
  bytes.writeUInt16LE(type, 2);
  content.copy(bytes, 4);
  return bytes;
}

function contentOf(value: Buffer | number | string | readonly Buffer[]): Buffer {
  if (Buffer.isBuffer(value)) return value;
  if (typeof value === 'string') return Buffer.from(`${value}\0`);
  if (typeof value !== 'number') return Buffer.concat(value);
  const number = Buffer.alloc(4);
  number.writeUInt32LE(value);
  return number;
}

/** Opens a netlink socket for the current network namespace. */
export function openNetlink(list: SyscallList, protocol: number): Word {
  const socket = list.word();
  list.call('socket', [NETLINK.family, NETLINK.raw, protocol], { result: socket });
  return socket;
}

/** The index of a network device, in the low half of a word. */
export function deviceIndex(list: SyscallList, socket: Word, name: string): Word {
  const request = Buffer.alloc(DEVICE.bytes);
  request.write(name);
  const address = list.bytes(request);
  list.call('ioctl', [socket, SIOCGIFINDEX, address], { failure: `no device ${name}` });
  return { word: address + DEVICE.value };
}

/** Sends a message and waits for its acknowledgement. */
export function sendMessage(
  list: SyscallList,
  socket: Word,
  { failure, ...message }: NetlinkMessage & { readonly failure: string },
): void {
  const kind = message.isNew ? 'new' : 'acknowledged';
  list.call('write', [socket, ...encode(list, message, REQUEST[kind])], { failure });
  const answer = list.bytes(Buffer.alloc(ACKNOWLEDGEMENT_BYTES));
  list.call('read', [socket, answer, ACKNOWLEDGEMENT_BYTES], { failure });
  list.check({ word: answer + HEADER_BYTES }, failure);
}

/** Sends a message and ignores failure. */
export function tryMessage(list: SyscallList, socket: Word, message: NetlinkMessage): void {
  list.call('write', [socket, ...encode(list, message, REQUEST.plain)], { onError: 'continue' });
}

/** Stores the message and returns its address and length. */
function encode(
  list: SyscallList,
  { type, header, attributes, device }: NetlinkMessage,
  flags: number,
): [address: number, length: number] {
  const start = Buffer.alloc(HEADER_BYTES);
  const bytes = Buffer.concat([start, header, ...attributes]);
  bytes.writeUInt32LE(bytes.length, 0);
  bytes.writeUInt16LE(type, 4);
  bytes.writeUInt16LE(flags, 6);
  const room = Buffer.concat([bytes, Buffer.alloc(4)]);
  const address = list.bytes(room);
  if (device) {
    const at = device.at === undefined ? bytes.length - 4 : HEADER_BYTES + device.at;
    // The index has four bytes but a word has eight, so `add` restores the four bytes that follow
    // it.
    const add = room.readUInt32LE(at + 4) * 2 ** 32;
    list.compute({ word: address + at }, device.index, { mask: LOW_HALF, add });
  }
  return [address, bytes.length];
}
