// Finds out whether a connection on loopback comes from the owner of the cluster. Call it only in
// the host's namespaces: the server has another network, and without root also other user IDs.
import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';
import { sudoCallerIds } from '../directory/sudo-caller.ts';

/** Is set for a cluster in its own container, whose users are not those of the machine. */
export const IN_OWN_CONTAINER = 'ORDINAL_IN_OWN_CONTAINER';

/** An accepted IPv4 connection, as the server sees it. */
export interface ConnectionEnds {
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

/** A client that is not the owner. It has no UID if its socket was not found. */
export interface Stranger {
  readonly uid?: number | undefined;
}

/** The kernel can skip a row while other connections come and go. */
const READS_MAX = 3;
/** A client with an IPv6 socket reaches an IPv4 port through a mapped address, and is in `tcp6`. */
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6'];
const MAPPED_PREFIX = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255];

/** Undefined for root, for the user who started the cluster, and for the user behind `sudo`. */
export async function findStranger(ends: ConnectionEnds): Promise<Stranger | undefined> {
  if (process.env[IN_OWN_CONTAINER] === 'true') return undefined;
  const owners = [0, process.geteuid?.(), sudoCallerIds()?.uid];
  for (let reads = 0; reads < READS_MAX; reads++) {
    for (const path of TABLES) {
      const uid = clientUidIn(await readFile(path, 'latin1').catch(() => ''), ends);
      if (uid !== undefined) return owners.includes(uid) ? undefined : { uid };
    }
  }
  return {};
}

/** Finds the UID of the client's socket in the text of one of the kernel's tables. */
export function clientUidIn(table: string, ends: ConnectionEnds): number | undefined {
  const clients = formsOf(ends.remoteAddress, ends.remotePort);
  const servers = formsOf(ends.localAddress, ends.localPort);
  for (const row of table.split('\n')) {
    const [, local = '', remote = '', , , , , uid, , inode] = row.trim().split(/ +/);
    // A socket that its process has closed has no inode, and shows UID 0 whoever opened it.
    if (clients.includes(local) && servers.includes(remote) && inode !== '0') return Number(uid);
  }
  return undefined;
}

/** An IPv4 address with its port as each table prints it: in words of the machine's byte order. */
function formsOf(address = '', port = 0): string[] {
  const bytes = address.split('.').map(Number);
  if (bytes.length !== 4) return [];
  return [Buffer.from(bytes), Buffer.from([...MAPPED_PREFIX, ...bytes])].map((form) => {
    const words = endianness() === 'LE' ? form.swap32() : form;
    return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
  });
}
