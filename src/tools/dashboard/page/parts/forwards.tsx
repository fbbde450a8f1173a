// The ports that are forwarded, as links, on every page until they are stopped.
import type { Ref } from '../../protocol.ts';
import { useTopicWithInput } from '../connection.ts';
import { ActionButton } from './action-dialog.tsx';
import { Failure } from './marks.tsx';

export function PortForwardList() {
  const { data: forwards = [], input } = useTopicWithInput('forwards');
  return (
    <>
      {forwards.map(({ name, port, url, problem, hasEnded }) => (
        <div key={url} class="banner">
          {hasEnded ? 'The forwarding of port' : 'Port'} {port} of <b>{name}</b>{' '}
          {hasEnded ? 'has ended.' : 'is forwarded to '}
          {!hasEnded && (
            <a href={url} target="_blank" rel="noreferrer">
              {url}
            </a>
          )}
          <button class="quiet" onClick={() => input({ stop: url })}>
            {hasEnded ? 'Dismiss' : 'Stop'}
          </button>
          <Failure error={problem?.trim()} />
        </div>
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
