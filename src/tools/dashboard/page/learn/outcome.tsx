// What an experiment has shown, and whether the guess was right.
import { useEffect, useRef } from 'preact/hooks';
import type { AttemptView, ExperimentView } from '../../protocol.ts';
import { linkTo } from '../navigation.ts';
import { Failure, StatusBadge } from '../parts/marks.tsx';

const MISTAKES = { belief: 'A common misconception', habit: 'A common mistake' };

export const isUnderWay = (attempt: AttemptView | undefined) =>
  attempt?.state === 'resetting' || attempt?.state === 'running';

interface Props {
  readonly experiment: ExperimentView;
  readonly attempt: AttemptView;
  readonly next: string;
}

export function Outcome({ experiment, attempt, next }: Props) {
  const { choices, answer, mistake, moral } = experiment;
  const { guess, state, findings, error } = attempt;
  const isObserved = findings?.every(({ holds }) => holds) === true;
  const card = useRef<HTMLDivElement>(null);
  const wasUnderWay = useRef(false);
  useEffect(() => {
    if (wasUnderWay.current) card.current?.scrollIntoView({ block: 'nearest' });
    wasUnderWay.current = isUnderWay(attempt);
  }, [state]);
  if (isUnderWay(attempt)) return null;
  return (
    <div ref={card} class={`verdict ${isObserved && guess === answer ? 'ok' : 'wait'}`}>
      {isObserved ? (
        <p class="says">
          <b>{guess === answer ? 'Right.' : 'Not quite.'}</b> The answer: {choices[answer]}
        </p>
      ) : (
        <p class="says">
          <b>{state === 'cancelled' ? 'Cancelled.' : 'No result.'}</b> This run does not count for
          or against your guess.{' '}
          {findings && 'It did not go as it should, perhaps because the cluster was changed.'}
        </p>
      )}
      <Failure error={error} />
      {findings?.map(({ claim, holds }) => (
        <p key={claim}>
          <StatusBadge tone={holds ? 'ok' : 'bad'}>{holds ? 'seen' : 'not observed'}</StatusBadge>{' '}
          {claim}
        </p>
      ))}
      {isObserved && mistake && (
        <p>
          <b>{MISTAKES[mistake.kind]}:</b> {mistake.text}.
        </p>
      )}
      {isObserved && <p>{moral}</p>}
      <p class="buttons">
        <a class={isObserved ? 'button main' : 'button'} href={linkTo('learn', next)} data-stop>
          Next
        </a>
      </p>
    </div>
  );
}
