// The ports that are forwarded, as links, on every page until they are stopped.
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { PortForward, Ref } from '../../protocol.ts';
import { subscribeToTopic } from '../connection.ts';
import { ActionButton } from './action-dialog.tsx';

export function PortForwardList() {
  const [forwards, setForwards] = useState<readonly PortForward[]>([]);
  const topic = useMemo(() => subscribeToTopic('forwards', {}, { data: setForwards }), []);
  useEffect(() => () => topic.close(), [topic]);
  return (
    <>
      {forwards.map(({ name, port, url }) => (
        <p key={url} class="banner">
          Port {port} of <b>{name}</b> is forwarded to{' '}
          <a href={url} target="_blank" rel="noreferrer">
            {url}
          </a>
          <button class="quiet" onClick={() => topic.input({ stop: url })}>
            Stop
          </button>
        </p>
      ))}
    </>
  );
}

export function ForwardButton({ target, port }: { target: Ref; port: number | undefined }) {
  return (
    <ActionButton
      action={{ type: 'forward', target, value: `${port ?? 80}` }}
      title={`Forward a port of ${target.name}`}
      verb="Forward"
      label="Forward a port"
      fields={{ value: 'Port' }}
    />
  );
}
