// The difference between two revisions of a set, and a rollback to one of them.
import { structuredPatch } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import type { Ref, RevisionView } from '../../protocol.ts';
import { ActionButton } from '../parts/action-dialog.tsx';

export function RevisionDiff(props: { target: Ref; revisions: readonly RevisionView[] }) {
  const { target, revisions } = props;
  const [names, setNames] = useState<{ from?: string; to?: string }>({});
  const from = revisions.find(({ name }) => name === names.from) ?? revisions.at(-2);
  const to = revisions.find(({ name }) => name === names.to) ?? revisions.at(-1);
  const lines = useMemo(() => {
    const { hunks } = structuredPatch('', '', from?.yaml ?? '', to?.yaml ?? '', '', '', {
      context: 2,
    });
    return hunks.flatMap((hunk, at) => (at === 0 ? hunk.lines : [' …', ...hunk.lines]));
  }, [from?.yaml, to?.yaml]);
  const choice = (side: 'from' | 'to', chosen: RevisionView | undefined) => (
    <select
      aria-label={`Compare ${side}`}
      value={chosen?.name}
      onChange={({ currentTarget }) => setNames({ ...names, [side]: currentTarget.value })}
    >
      {revisions.map(({ name, label }) => (
        <option key={name} value={name}>
          {label}
        </option>
      ))}
    </select>
  );
  return (
    <section class="card stack" aria-label="Difference between revisions">
      <div class="heading">
        <h2>What changed</h2>
        <span class="tools">
          {choice('from', from)} → {choice('to', to)}
        </span>
      </div>
      <pre class="diff" tabIndex={0}>
        {lines.length === 0 && 'Both revisions have the same pod template.'}
        {lines.map((line, at) => (
          <div key={at} class={{ '+': 'added', '-': 'removed' }[line.charAt(0)]}>
            {line}
          </div>
        ))}
      </pre>
      {from && !from.isNew && (
        <p>
          <ActionButton
            action={{ type: 'undo', target, value: `${from.number}` }}
            title={`Roll ${target.name} back to ${from.label}`}
            verb={`Roll back to ${from.label}`}
          />
        </p>
      )}
    </section>
  );
}
