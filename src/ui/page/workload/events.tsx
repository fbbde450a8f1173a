// The events of a workload, its pods and its claims.
import type { Ref } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { Failure, State } from '../parts/marks.tsx';
import { clockText } from '../words.ts';

export function Events({ target }: { target: Ref }) {
  const { data: events, error } = useTopic('events', target);
  return (
    <section class="card">
      <h2>Events, the newest first</h2>
      <Failure error={error} />
      {events?.length === 0 && (
        <p class="soft">There are none: a cluster keeps them for an hour.</p>
      )}
      <table class="events">
        <tbody>
          {events?.map(({ atMs, object, isWarning, reason, message, count }, at) => (
            <tr key={at}>
              <td class="soft">{clockText(atMs)}</td>
              <th scope="row">{object}</th>
              <td>{isWarning ? <State tone="bad">{reason}</State> : reason}</td>
              <td>
                {message} {count > 1 && <span class="soft">({count} times)</span>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
