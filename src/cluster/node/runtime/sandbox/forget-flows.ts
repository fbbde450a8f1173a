// Deletes UDP conntrack entries by their mark, which `nft` cannot do. Otherwise the packets of a
// socket that keeps sending would go to the same pod even after that pod is gone.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installSyscallRunner } from '../caller-file.ts';
import { SyscallList } from '../calls/call-list.ts';
import { attribute, openNetlink, PROTOCOL, tryMessage } from '../calls/netlink.ts';
import type { CommandRunner } from '../command-runner.ts';

/** From nfnetlink.h and nfnetlink_conntrack.h. */
const DELETE_CONNECTIONS = (1 << 8) | 2;
const IPV4 = 2;
const MARK = 8;
const MARK_MASK = 21;

/** `dir` is for temporary files; `runner` enters the cluster namespace. */
export async function deleteConntrackFlows(
  runner: CommandRunner,
  dir: string,
  marks: Iterable<number>,
): Promise<void> {
  const list = new SyscallList({ errors: 2 });
  const socket = openNetlink(list, PROTOCOL.netfilter);
  for (const mark of marks) {
    tryMessage(list, socket, {
      type: DELETE_CONNECTIONS,
      header: Buffer.from([IPV4, 0, 0, 0]),
      attributes: [attribute(MARK, bigEndian(mark)), attribute(MARK_MASK, bigEndian(~0 >>> 0))],
    });
  }
  list.exit(0);
  const file = join(dir, 'forget-flows');
  writeFileSync(file, list.toBuffer());
  await runner.run([installSyscallRunner(dir), file]);
}

function bigEndian(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
