// The difference between two revisions of a set, and a rollback to one of them.
import { useState } from 'preact/hooks';
import type { Ref, RevisionView } from '../../protocol.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { TextDiff } from '../parts/text-diff.tsx';

export function RevisionDiff(props: { target: Ref; revisions: readonly RevisionView[] }) {
  const { target, revisions } = props;
  const [names, setNames] = useState<{ from?: string; to?: string }>({});
  const from = revisions.find(({ name }) => name === names.from) ?? revisions.at(-2);
  const to = revisions.find(({ name }) => name === names.to) ?? revisions.at(-1);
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
      <TextDiff from={from?.yaml ?? ''} to={to?.yaml ?? ''} />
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
