// The history of a workload, its pods and its PVCs, as sentences and as Kubernetes Events.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Ref } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { Failure, StatusBadge } from '../parts/marks.tsx';
import { clockText } from '../words.ts';

export function Events({ target }: { target: Ref }) {
  const { data: events, error } = useTopic('events', target);
  return (
    <section class="card">
      <h2>Events, newest first</h2>
      <Failure error={error} />
      {events?.length === 0 && (
        <p class="soft">There are no events. A cluster keeps them for an hour.</p>
      )}
      <table class="events">
        <tbody>
          {events?.map(({ atMs, object, isWarning, reason, message, count }, at) => (
            <tr key={at}>
              <td class="soft">{clockText(atMs)}</td>
              <th scope="row">{object}</th>
              <td>{isWarning ? <StatusBadge tone="bad">{reason}</StatusBadge> : reason}</td>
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

/** The latest events, worded as in `ordinal watch`. */
export function RecentEvents({ target, count }: { target: Ref; count: number }) {
  const { data: clusterEvents } = useTopic('happenings', target);
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [clusterEvents]);
  return (
    <section class="card stack" aria-label="Activity">
      <h2>Activity</h2>
      {clusterEvents?.length === 0 && (
        <p class="soft">Nothing has happened since the dashboard started.</p>
      )}
      <div ref={box} class="log" role="log" tabIndex={0} aria-label="Activity log" aria-live="off">
        {clusterEvents?.slice(-count).map(({ atMs, message, isTrouble }, at) => (
          <div key={at}>
            <span class="soft">{clockText(atMs)}</span>
            <span class="told">
              {isTrouble && <StatusBadge tone="bad">problem</StatusBadge>} {message}
            </span>
          </div>
        ))}
      </div>
    </section>
  );
}
