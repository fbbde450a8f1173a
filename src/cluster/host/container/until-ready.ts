// Waits until the cluster in a container is reachable from the host. A container engine in a
// virtual machine publishes a port only some time after the container has opened it.
import { get } from 'node:http';
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import type { ErrorCode } from '../../../core/base/error-codes.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ContainerRecord } from './container-record.ts';
import { containerState } from './container-state.ts';
import { tryEngineCommand, type ContainerEngine } from './engine.ts';

const READY_MS = 120_000;
const ANSWER_MS = 2000;
const POLL_MS = 100;
/** The container's state is polled less often than the port, because it is slower to query. */
const POLLS_PER_STATE = 10;

/** Throws the OrdinalError of `up` in the container, or `ORD_CONTAINER`. */
export async function untilReady(
  engine: ContainerEngine,
  { name, port }: ContainerRecord,
): Promise<void> {
  const endMs = monotonicMs(systemClock) + READY_MS;
  let restartsBefore: number | undefined;
  for (let look = 0; monotonicMs(systemClock) < endMs; look++) {
    if (await isReady(port)) return;
    if (look % POLLS_PER_STATE === 0) {
      const { status, restarts } = await containerState(engine, name);
      restartsBefore ??= restarts;
      if (status !== 'running' || restarts > restartsBefore) {
        const { stdout, stderr } = await tryEngineCommand(engine, ['logs', '--tail=1', name]);
        const said = `${stdout}${stderr}`.trim().replace(/^ordinal: /, '');
        const [, message = '', code] = /^(.*) \[(ORD_\w+)\]$/.exec(said) ?? [];
        if (code !== undefined) throw new OrdinalError(code as ErrorCode, message);
        throw new OrdinalError(
          'ORD_CONTAINER',
          `the container of the cluster exited before it was ready: ${said}`,
        );
      }
    }
    await sleep(systemClock, POLL_MS);
  }
  throw new OrdinalError(
    'ORD_CONTAINER',
    `the container of the cluster does not respond at 127.0.0.1:${port}`,
    {
      action: `use a local ${engine.command}; a remote engine does not publish ports on this machine`,
    },
  );
}

function isReady(port: number): Promise<boolean> {
  const request = { host: '127.0.0.1', port, path: '/readyz', agent: false };
  return new Promise((resolve) => {
    get({ ...request, signal: AbortSignal.timeout(ANSWER_MS) }, (response) => {
      resolve(response.resume().statusCode === 200);
    }).on('error', () => resolve(false));
  });
}
