// The nodes, with their state and why they take no pods.
import type { NodeRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { Failure, State, Total } from '../parts/marks.tsx';
import { Reason } from '../parts/reasons.tsx';
import { refOf, search } from '../place.ts';
import { bytesText, coresText, counted } from '../words.ts';

export function NodesPage() {
  const { data, error } = useTopic('nodes', { search: search.value });
  const { rows = [] } = data ?? {};
  const bad = rows.filter(({ tone }) => tone === 'bad').length;
  return (
    <>
      <h1>
        {bad === 0 ? 'Nodes' : `${counted(bad, 'node')} ${bad === 1 ? 'needs' : 'need'} attention`}
        <Total list={data} />
      </h1>
      <Failure error={error} />
      {rows.length > 0 && (
        <ul class="card services">
          {rows.map((row) => (
            <Node key={row.name} row={row} />
          ))}
        </ul>
      )}
    </>
  );
}

function Node({ row }: { row: NodeRow }) {
  const { name, zone, version, cores, memoryBytes, tone, summary, waits } = row;
  const facts = [zone, version, `${coresText(cores)} CPU`, bytesText(memoryBytes)];
  return (
    <li>
      <span class="who">
        <b>{name}</b>
        <span class="soft">{facts.filter(Boolean).join(' · ')}</span>
      </span>
      <div class="stack">
        <State tone={tone}>{summary}</State>
        {waits.map((wait) => (
          <Reason key={wait.message} wait={wait} target={refOf(row)} />
        ))}
      </div>
    </li>
  );
}
