// The topics that are streams from containers: logs, and a shell.
import type { HttpConnection } from '../../../core/client/connection/http-transport.ts';
import { openTerminal, readLogLines, type PodTerminal } from '../../../core/client/pod-streams.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { ShellInput } from '../protocol.ts';
import { streamLogs } from './log-stream.ts';
import type { Handlers } from './topic.ts';

const SHELL = [
  'sh',
  '-c',
  'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh',
];

export function streamTopics(
  state: ClusterState,
  connection: HttpConnection,
): Handlers<'logs' | 'shell'> {
  return {
    logs: (query, channel) =>
      streamLogs(
        {
          clock: state.clock,
          onChange: (listener) => state.onChange(listener),
          pods: () => state.workload(query)?.pods ?? [],
          read: (reading) => readLogLines(connection, reading),
          query,
        },
        channel,
      ),
    async shell({ namespace, name, container }, channel) {
      const opening = openTerminal(connection, {
        namespace,
        pod: name,
        container,
        command: SHELL,
        signal: channel.signal,
        onOutput: (bytes) => channel.send(bytes.toString('base64')),
      });
      // Input that arrives before the shell opens is queued in order.
      channel.onInput(
        (input) => void opening.then((terminal) => pass(input, terminal)).catch(() => {}),
      );
      const exitCode = await (await opening).ended;
      if (exitCode !== 0) throw new Error(`the shell ended with exit code ${exitCode}`);
    },
  };
}

function pass(input: ShellInput, terminal: PodTerminal): void {
  if ('keys' in input) terminal.type(input.keys);
  else terminal.resize(input);
}
