// Finds out how containers end when their pods are deleted. A poll would miss that last status.
import { containerStatusOf } from '../../../../core/api/core/pod/container-status.ts';
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { pods } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';
import type { WatchEvent } from '../../../../core/client/transport.ts';

interface PodContainer {
  readonly pod: Pod;
  readonly container: Container;
}

/** How far a watch may lag behind the request which has shown that a pod is gone. */
const LAG_MS_MAX = 5000;

/** Runs `stop`, which returns when the pods are gone. An unreported code is undefined. */
export async function exitCodesDuring(
  client: Client,
  containers: readonly PodContainer[],
  stop: () => Promise<void>,
): Promise<(number | undefined)[]> {
  const ended = new AbortController();
  try {
    const exits = await Promise.all(containers.map((one) => watchExit(client, one, ended.signal)));
    await stop();
    const isOver = async () => exits.every((exit) => exit.isOver);
    await poll(isOver, Boolean, { timeoutMs: LAG_MS_MAX, isEager: true });
    return exits.map(({ code }) => code);
  } finally {
    ended.abort();
  }
}

async function watchExit(client: Client, { pod, container }: PodContainer, signal: AbortSignal) {
  const exit: { code?: number; isOver: boolean } = { isOver: false };
  const end = () => void (exit.isOver = true);
  const event = ({ type, object }: WatchEvent) => {
    const live = object as unknown as Pod;
    if (type === 'ERROR' || uidOf(live) !== uidOf(pod)) return;
    const terminated = containerStatusOf(live, container)?.state?.terminated;
    // With this reason, the kubelet has made the code up.
    if (terminated && terminated.reason !== 'ContainerStatusUnknown')
      exit.code = terminated.exitCode;
    if (type === 'DELETED') end();
  };
  const selection = { namespace: namespaceOf(pod), fieldSelector: `metadata.name=${nameOf(pod)}` };
  // Schedules from earlier versions may not watch pods.
  await client.resource(pods).watch(selection, { event, end }, { signal }).catch(end);
  return exit;
}
