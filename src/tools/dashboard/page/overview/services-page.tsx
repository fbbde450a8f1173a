// Lists Services with their backends, and explains refused connections.
import type { ServiceRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { currentFilter, linkTo, refOf } from '../navigation.ts';
import { ForwardButton } from '../parts/forwards.tsx';
import { Failure, StatusBadge, TruncatedListNote } from '../parts/marks.tsx';
import { Reason } from '../parts/reasons.tsx';
import { countWithNoun } from '../words.ts';

export function ServicesPage() {
  const { data, error } = useTopic('services', currentFilter());
  const { rows = [], bad = 0 } = data ?? {};
  return (
    <>
      <h1>
        {bad === 0
          ? 'Services'
          : `${countWithNoun(bad, 'Service')} ${bad === 1 ? 'needs' : 'need'} attention`}
        <TruncatedListNote list={data} />
      </h1>
      <Failure error={error} />
      {rows.length > 0 && (
        <ul class="card services">
          {rows.map((row) => (
            <Service key={`${row.namespace}/${row.name}`} row={row} />
          ))}
        </ul>
      )}
    </>
  );
}

function Service({ row }: { row: ServiceRow }) {
  const { name, namespace, address, ports, behind, more, waits, summary, tone } = row;
  return (
    <li>
      <span class="who">
        <b>{name}</b>
        <span class="soft">
          {[namespace, address, ports.map(({ text }) => text).join(', ')]
            .filter(Boolean)
            .join(' · ')}
        </span>
      </span>
      <div class="stack">
        <span class="behind">
          {behind.length === 0 && <StatusBadge tone={tone}>{summary}</StatusBadge>}
          {behind.map((pod) => (
            <a key={pod.name} href={linkTo('Pod', namespace, pod.name)}>
              <StatusBadge tone={pod.isReady ? 'ok' : 'wait'}>
                {pod.isReady ? pod.name : `${pod.name}, not ready`}
              </StatusBadge>
            </a>
          ))}
          {more > 0 && <span class="soft">and {more} more</span>}
        </span>
        {waits.map((wait) => (
          <Reason key={wait.message} wait={wait} target={refOf(row)} />
        ))}
        {row.notes.map((note) => (
          <p key={note} class="soft">
            {note}
          </p>
        ))}
      </div>
      {behind.length > 0 && <ForwardButton target={refOf(row)} port={ports[0]?.port} />}
    </li>
  );
}
