// Wraps a kubelet connection, so that its open streams close when the node disconnects.
import { addAbortSignal, type Stream } from 'node:stream';
import type { NodeConnection, RemoteProcess } from '../../core/base/node-connection.ts';
import { unlessAborted } from '../../core/client/abort.ts';

export function abortableConnection(
  broken: AbortSignal,
  connection: NodeConnection,
): NodeConnection {
  const carried = <T extends Stream>(stream: T): T => {
    stream.on('error', () => {}); // its reader may already be gone
    return addAbortSignal(broken, stream);
  };
  const carriedProcess = (process: RemoteProcess): RemoteProcess => {
    carried(process.stdout);
    if (process.stderr) carried(process.stderr);
    const exitCode = unlessAborted(process.exitCode, broken);
    exitCode.catch(() => {}); // nobody may be waiting for it
    return { ...process, exitCode };
  };
  return {
    ...connection,
    containerLogs: async (...words) => carried(await connection.containerLogs(...words)),
    exec: async (...words) => carriedProcess(await connection.exec(...words)),
    attach: async (...words) => carriedProcess(await connection.attach(...words)),
    dial: async (...words) => carried(await connection.dial(...words)),
  };
}
