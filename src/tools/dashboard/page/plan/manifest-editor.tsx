// A manifest editor with a live forecast of its effect and a button that applies it.
import { useEffect, useState } from 'preact/hooks';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import type { DashboardAction } from '../../action-protocol.ts';
import type { PlannedObject, StepView, StatusTone } from '../../protocol.ts';
import { runAfterDelay } from '../browser/browser-clock.ts';
import { useTopic } from '../connection.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { lazyComponent } from '../parts/lazy-component.tsx';
import { Failure, MessageText, StatusBadge } from '../parts/marks.tsx';
import { Steps } from '../parts/reasons.tsx';
import { capitalize } from '../words.ts';
import { PlannedBars } from './planned-bars.tsx';

const Editor = lazyComponent(async () => (await import('./editor.tsx')).Editor);

/** The debounce delay after the last keystroke. */
const CHECK_AFTER_MS = 400;

interface Props {
  readonly initial: string;
  /** Undefined: there is nothing to check. */
  readonly actionOf: (text: string) => DashboardAction | undefined;
  readonly onChange: (text: string) => void;
  readonly hint: string;
  readonly verb: string;
  readonly onDone: (planned: readonly PlannedObject[]) => void;
}

export function ManifestEditor({ initial, actionOf, onChange, hint, verb, onDone }: Props) {
  const [text, setText] = useState(initial);
  const [settled, setSettled] = useState(initial);
  useEffect(() => runAfterDelay(CHECK_AFTER_MS, () => setSettled(text)), [text]);
  const action = actionOf(settled);
  const { data, error, isStale } = useTopic('check', action);
  const planned = data?.objects ?? [];
  const changes = planned.map(({ change }) => change);
  const isChecked = action && !isStale && text === settled && !changes.includes('refused');
  const edit = (edited: string) => {
    setText(edited);
    onChange(edited);
  };
  return (
    <div class="two even">
      <Editor initial={initial} onChange={edit} />
      <section class="stack" aria-label="What would happen" aria-live="polite">
        {!action && <p class="card soft">{hint}</p>}
        <Failure error={error ?? data?.failure} />
        {planned.map((object, at) => (
          <Planned key={at} planned={object} />
        ))}
        {isChecked && changes.some((change) => change !== 'none') && (
          <p>
            <ActionButton
              action={action}
              verb={verb}
              title={`${verb} the changes`}
              onDone={() => onDone(planned)}
              isMain
            />
          </p>
        )}
      </section>
    </div>
  );
}

const CHANGES: Readonly<Record<PlannedObject['change'], readonly [StatusTone, string]>> = {
  none: ['rest', 'is unchanged'],
  create: ['ok', 'will be created'],
  update: ['wait', 'will be changed'],
  refused: ['bad', 'would be rejected'],
  stalls: ['bad', 'is invalid, and would stall the set'],
};

function Planned({ planned }: { planned: PlannedObject }) {
  const { object, namespace, change, fields, steps, refusal, notes, losses, warnings, advice } =
    planned;
  const [tone, words] = CHANGES[change];
  return (
    <article class="card stack">
      <div class="heading">
        <h2>
          {object} <span class="soft">{namespace}</span>
        </h2>
        <StatusBadge tone={tone}>{words}</StatusBadge>
      </div>
      {refusal !== undefined && <p class="failure">{refusal}</p>}
      {losses.map((loss) => (
        <p key={loss} class="failure">
          {loss}
        </p>
      ))}
      {fields.map(({ field, from, to, isImmutable }) => (
        <div key={field} class="diff">
          <div>
            {field} {isImmutable && <b>(immutable)</b>}
          </div>
          <div class="removed">- {from}</div>
          <div class="added">+ {to}</div>
        </div>
      ))}
      <Steps advice={advice} />
      {steps.length > 0 && <Order steps={steps} />}
      {notes.length > 0 && <p>{notes.map((note) => `${capitalize(note)}.`).join(' ')}</p>}
      {warnings.map((warning) => (
        <div key={warning.message} class="warning">
          <MessageText text={capitalize(warning.message)} />
          <Steps advice={warning.advice} />
        </div>
      ))}
    </article>
  );
}

const STEPS_MAX = 20;
const VERBS = { start: 'starts', restart: 'restarts', resize: 'is resized', end: 'is deleted' };

function Order({ steps: all }: { steps: readonly StepView[] }) {
  const steps = all.slice(0, STEPS_MAX);
  const time = ({ does, takesMs }: StepView) =>
    takesMs === undefined || takesMs < 1000
      ? ''
      : `${does === 'restart' ? ', down for' : ' in'} ${humanDuration(takesMs)}`;
  return (
    <>
      <div class="film">
        {steps.map((step, at) => [
          <span key={at}>
            {at + 1}. {step.pod}
          </span>,
          <span key={`${at} lane`} class="lane">
            <PlannedBars steps={steps} pod={step.pod} from={0} />
          </span>,
          <span key={`${at} does`}>
            {VERBS[step.does]}
            {time(step)}
          </span>,
        ])}
      </div>
      {all.length > steps.length && <p class="soft">And {all.length - steps.length} more steps.</p>}
    </>
  );
}
