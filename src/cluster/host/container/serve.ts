// The main process of a cluster's container. It outlives server restarts, because the pods would
// die with the container.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Duplex } from 'node:stream';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError, errorMessage } from '../../../core/base/errors.ts';
import { ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';
import { dataDirectory, defaultDataDirectory } from '../directory/data-directory.ts';
import { readServerRecord, type ServerRecord } from '../directory/server-record.ts';
import { IN_OWN_CONTAINER } from '../network/connection-owner.ts';
import { exitCodeOf } from './engine.ts';
import { createApiForwarder, createTcpForwarder } from './gate.ts';
import { loopbackListeners, servePortTunnel } from './port-tunnel.ts';
import { prepareContainer } from './prepare-container.ts';
import {
  CONTAINER_API_PORT,
  PUBLISHES_REGISTRY,
  CONTAINER_REGISTRY_PORT,
} from './run-arguments.ts';

const RESTART_MS = 500;
/** The address of Docker's embedded DNS server. */
const DOCKER_DNS = '127.0.0.11:';

/** The data directory, resolved as every command in the container resolves it. */
const ownDirectory = () =>
  dataDirectory(process.env['ORDINAL_DATA_DIR'] || defaultDataDirectory(process.env));

const portOf = ({ server }: ServerRecord) => Number(new URL(server).port);

const publishesRegistry = () => process.env[PUBLISHES_REGISTRY] === 'true';

/**
 * Runs the server in the container, with `words` as the options of `up`. Resolves with the exit
 * code.
 */
export async function serveInContainer(
  words: readonly string[],
  handsOut: boolean,
): Promise<number> {
  const directory = ownDirectory();
  prepareContainer();
  let apiPort: number | undefined;
  const kubeconfig = handsOut ? () => readFileSync(directory.kubeconfig, 'utf8') : undefined;
  const gate = createApiForwarder({ apiPort: () => apiPort, kubeconfig });
  if (publishesRegistry()) {
    const registryPort = () => readServerRecord(directory)?.record.registryPort;
    await once(createTcpForwarder(registryPort).listen(CONTAINER_REGISTRY_PORT), 'listening');
  }
  let up: ChildProcess | undefined;
  const asked = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      asked.abort();
      up?.kill(signal);
    });
  }
  while (!asked.signal.aborted) {
    const place = [`--data-dir=${directory.root}`, '--port=0'];
    const own = { ORDINAL_DETACH: undefined, ORDINAL_IN: undefined, [IN_OWN_CONTAINER]: 'true' };
    up = spawn(process.execPath, [ENTRY_SCRIPT_PATH, 'up', ...words, ...place], {
      env: { ...process.env, ...own },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const ended = exitCodeOf(up);
    // The ready line of `up` is not printed, because its internal address is useless outside the
    // container.
    const isReady = await Promise.race([
      up.stdout && once(up.stdout, 'data'),
      ended.then(() => false),
    ]);
    if (!isReady) return await ended;
    const record = readServerRecord(directory)?.record;
    apiPort = record && portOf(record);
    // Listens only now, because some tools treat an open port as readiness.
    if (!gate.listening)
      await once(gate.listen(CONTAINER_API_PORT), 'listening').catch(cannotListen);
    process.stdout.write(
      `ordinal is ready: Kubernetes API at port ${CONTAINER_API_PORT} of the container\n`,
    );
    const code = await ended;
    apiPort = undefined;
    if (asked.signal.aborted) return code;
    // Stays alive after `ordinal down`, because the container engine would restart an exited
    // container.
    if (code === 0) await once(asked.signal, 'abort');
    else await sleep(systemClock, RESTART_MS);
  }
  return 0;
}

function cannotListen(cause: unknown): never {
  throw new OrdinalError(
    'ORD_LISTEN',
    `cannot listen on port ${CONTAINER_API_PORT}: ${errorMessage(cause)}`,
    {
      cause,
    },
  );
}

/** Serves the port tunnel to the host over stdio. Resolves when the host disconnects. */
export function servePortTunnelOnStdio(): Promise<void> {
  const directory = ownDirectory();
  let inner: readonly string[] = [];
  const ports = () => {
    const record = readServerRecord(directory)?.record;
    if (record) {
      const published = publishesRegistry() ? [record.registryPort] : [];
      inner = [portOf(record), record.dnsPort, ...published].map((port) => `127.0.0.1:${port}`);
    }
    const all = loopbackListeners(readFileSync('/proc/net/tcp', 'latin1'));
    return all.filter((address) => !inner.includes(address) && !address.startsWith(DOCKER_DNS));
  };
  const wire = Duplex.from({ readable: process.stdin, writable: process.stdout });
  return servePortTunnel(wire, { ports, clock: systemClock });
}
