// Which data is at risk: the rows and findings of `ordinal audit`.
import { useMemo, useState } from 'preact/hooks';
import type { AuditResultView } from '../../protocol.ts';
import { nowMs } from '../browser/browser-clock.ts';
import { useTopic } from '../connection.ts';
import { currentFilter } from '../navigation.ts';
import { Failure, MessageText, StatusBadge } from '../parts/marks.tsx';
import { Steps } from '../parts/reasons.tsx';
import { clockText } from '../words.ts';

/** The audit is repeated when the cluster returns. */
export function AuditPage({ isReachable }: { isReachable: boolean }) {
  const [askedMs, setAskedMs] = useState(nowMs);
  const { namespace } = currentFilter();
  const startedMs = useMemo(nowMs, [askedMs, isReachable, namespace]);
  const round = `${startedMs} ${isReachable}`;
  const { data, error, isStale } = useTopic('audit', { ...currentFilter(), round });
  return (
    <>
      <h1>{data?.summary ?? 'Audit'}</h1>
      <Failure error={error} />
      <p>
        <button disabled={isStale} onClick={() => setAskedMs(nowMs())}>
          {isStale ? 'Reading the cluster' : 'Audit again'}
        </button>{' '}
        {data && <span class="soft">This is the cluster as it was at {clockText(startedMs)}.</span>}
      </p>
      {data && data.table.length > 0 && <Table view={data} />}
      {data?.groups.map((group) => (
        <Finding key={`${group.rule} ${group.objects}`} group={group} />
      ))}
      {data?.notes.map((note) => (
        <p key={note} class="soft">
          <MessageText text={note} />
        </p>
      ))}
    </>
  );
}

function Table({ view: { table, severities } }: { view: AuditResultView }) {
  const [capitals = [], ...rows] = table;
  const head = capitals.map((text) => text.charAt(0) + text.slice(1).toLowerCase());
  return (
    <section class="card">
      <table class="labelled">
        <thead>
          <tr>
            <th>Finding</th>
            {head.map((text) => (
              <th key={text}>{text}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, row) => (
            <tr key={cells.slice(0, 2).join('/')}>
              <td data-label="Finding">
                {severities[row] ? <Severity of={severities[row]} /> : '-'}
              </td>
              {cells.map((text, column) => (
                <td key={head[column]} data-label={head[column]}>
                  {text}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Finding({ group }: { group: AuditResultView['groups'][number] }) {
  const { severity, objects, rule, message, steps } = group;
  const advice = steps.map(({ how, commands }) => ({
    how,
    commands: commands.map((text) => ({ text, canRun: false })),
  }));
  return (
    <section class={`card finding ${severity}`}>
      <h2>
        <Severity of={severity} /> {objects} <span class="soft">{rule}</span>
      </h2>
      <p>
        <MessageText text={message} />
      </p>
      <Steps advice={advice} />
    </section>
  );
}

function Severity({ of }: { of: 'error' | 'warning' }) {
  return of === 'error' ? (
    <StatusBadge tone="bad">Error</StatusBadge>
  ) : (
    <StatusBadge tone="wait">Warning</StatusBadge>
  );
}
