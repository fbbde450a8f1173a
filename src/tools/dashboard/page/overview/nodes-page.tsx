// The nodes, with their state and why they take no pods.
import type { NodeRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { refOf, searchQuery } from '../navigation.ts';
import { Failure, StatusBadge, TruncatedListNote } from '../parts/marks.tsx';
import { Reason } from '../parts/reasons.tsx';
import { bytesText, coresText, countWithNoun } from '../words.ts';

export function NodesPage() {
  const { data, error } = useTopic('nodes', { search: searchQuery.value });
  const { rows = [], bad = 0 } = data ?? {};
  return (
    <>
      <h1>
        {bad === 0
          ? 'Nodes'
          : `${countWithNoun(bad, 'node')} ${bad === 1 ? 'needs' : 'need'} attention`}
        <TruncatedListNote list={data} />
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
        <StatusBadge tone={tone}>{summary}</StatusBadge>
        {waits.map((wait) => (
          <Reason key={wait.message} wait={wait} target={refOf(row)} />
        ))}
      </div>
    </li>
  );
}
