// Lets the OrdinalSet controller run hooks and measure volume usage through the embedded kubelets.
// Part of the composition root.
import type { Readable } from 'node:stream';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import { HOOK_OUTPUT_CHARS_MAX, type RunInPod } from '../../core/workload/run-hook.ts';
import { fullerLevelOf } from '../../statefulset/controller/plan/volumes/fill-level.ts';
import type { MeasureVolumes } from '../../statefulset/controller/volumes/volume-watcher.ts';

export function runInPodViaNodes(connections: ReadonlyMap<string, NodeConnection>): RunInPod {
  return async (pod, { command, container = pod.spec?.containers[0]?.name ?? '' }, signal) => {
    const connection = connections.get(pod.spec?.nodeName ?? '');
    if (!connection) throw new Error(`the agent of node "${pod.spec?.nodeName}" is not connected`);
    const address = { namespace: namespaceOf(pod), pod: nameOf(pod), container };
    const process = await connection.exec(address, { command, stdin: false, tty: false });
    const kill = () => process.kill();
    if (signal.aborted) kill();
    signal.addEventListener('abort', kill, { once: true });
    let output = '';
    const keep = (stream: Readable | undefined) =>
      stream?.setEncoding('utf8').on('data', (text: string) => {
        output = (output + text).slice(-HOOK_OUTPUT_CHARS_MAX);
      });
    keep(process.stdout);
    keep(process.stderr);
    try {
      // Rejects when the connection to the node breaks.
      const exitCode = await process.exitCode;
      signal.throwIfAborted();
      return { exitCode, output };
    } finally {
      signal.removeEventListener('abort', kill);
    }
  };
}

export function measureVolumesViaNodes(
  connections: ReadonlyMap<string, NodeConnection>,
): MeasureVolumes {
  return async (pod) => {
    const usage = await connections.get(pod.spec?.nodeName ?? '')?.usage();
    const own = usage?.pods.find(
      ({ namespace, name }) => namespace === namespaceOf(pod) && name === nameOf(pod),
    );
    const levels = (own?.volumes ?? []).map((volume) => {
      const { claim, capacityBytes, usedBytes, availableBytes, inodes, inodesFree } = volume;
      const ofInodes = { used: inodes - inodesFree, free: inodesFree };
      const ofBytes = { used: usedBytes, free: availableBytes, capacityBytes };
      return [claim, fullerLevelOf(ofBytes, ofInodes)] as const;
    });
    return new Map(levels);
  };
}
