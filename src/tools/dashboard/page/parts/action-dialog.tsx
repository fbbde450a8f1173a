// Every button that changes something asks first, and shows the command that it is going to run.
import { signal } from '@preact/signals';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ActionPreview, DashboardAction, RestoreChoices } from '../../action-protocol.ts';
import { runAfterDelay } from '../browser/browser-clock.ts';
import { subscribeToTopic, useTopic } from '../connection.ts';
import { capitalize } from '../words.ts';
import { CommandLine, Failure } from './marks.tsx';
import { Modal } from './modal.tsx';
import { TextDiff } from './text-diff.tsx';

export interface ActionRequest {
  readonly action: DashboardAction;
  readonly title: string;
  /** The label of the confirming button. */
  readonly verb: string;
  /** The input fields, keyed by their property in the action. */
  readonly fields?: { readonly value?: string; readonly other?: string };
  /** For an action that destroys data: the name that the user must type to confirm. */
  readonly confirm?: string;
  /** Further inputs, with their labels. */
  readonly choices?: Readonly<Partial<Record<keyof RestoreChoices, string>>>;
  readonly onDone?: () => void;
}

const requested = signal<ActionRequest | undefined>(undefined);
const outcome = signal<{ text: string; stays: boolean } | undefined>(undefined);
const OUTCOME_MS = 8000;
let forgetOutcome = () => {};

function tell(text: string, { stays = false } = {}): void {
  outcome.value = { text, stays };
  forgetOutcome();
  if (!stays) forgetOutcome = runAfterDelay(OUTCOME_MS, () => (outcome.value = undefined));
}

/** The button is disabled, with the reason, if the user lacks permission. */
export function ActionButton(props: ActionRequest & { label?: string; isMain?: boolean }) {
  const { type, target } = props.action;
  // The value is sent only for a suggested fix, whose permissions depend on it. For other actions,
  // it would trigger a new check on each keystroke.
  const asked = type === 'advice' ? props.action : { type, target };
  const refusal = useTopic('refusal', asked).data ?? undefined;
  return (
    <button
      class={props.isMain ? 'main' : undefined}
      aria-disabled={refusal !== undefined}
      title={refusal}
      onClick={() => (refusal === undefined ? (requested.value = props) : tell(refusal))}
    >
      {props.label ?? props.verb}
    </button>
  );
}

export function ActionDialog() {
  const request = requested.value;
  const close = () => (requested.value = undefined);
  return (
    <>
      {request && (
        <Modal title={request.title} onClose={close}>
          <ActionForm request={request} close={close} />
        </Modal>
      )}
      <div role="status">
        {outcome.value && (
          <p class="toast">
            {outcome.value.text}{' '}
            {outcome.value.stays && (
              <button onClick={() => (outcome.value = undefined)}>Dismiss</button>
            )}
          </p>
        )}
      </div>
    </>
  );
}

/** Longer output keeps the dialog open instead of appearing in a toast. */
const TOAST_LINES_MAX = 5;

interface RunState {
  readonly output: string;
  readonly isRunning?: boolean;
  readonly error?: string;
  /** Set if the action was refused for its outdated preview. */
  readonly unconfirmed?: readonly string[];
}

function useRun(request: ActionRequest, close: () => void) {
  const [state, set] = useState<RunState>({ output: '' });
  const [round, setRound] = useState(0);
  const run = (action: DashboardAction) => {
    let now: RunState = { output: '' };
    let isJob = false;
    set({ ...now, isRunning: true });
    subscribeToTopic('run', action, {
      data(event) {
        isJob ||= 'job' in event;
        if ('output' in event) now = { ...now, output: now.output + event.output };
        if ('unconfirmed' in event) now = { ...now, ...event };
        set({ ...now, isRunning: true });
      },
      end(error) {
        set({
          ...now,
          ...(now.unconfirmed && { output: '' }),
          ...(error !== undefined && { error }),
        });
        if (now.unconfirmed) setRound(round + 1);
        const isOpen = requested.peek() === request;
        if (error === undefined) request.onDone?.();
        const output = now.output.trim();
        const isLong = output.split('\n').length > TOAST_LINES_MAX;
        if (isOpen && (error !== undefined || isLong)) return;
        if (isJob) scrollTo(0, 0);
        else
          tell(`${output} ${error ?? ''}`.trim() || 'Done.', {
            stays: error !== undefined || isLong,
          });
        if (isOpen) close();
      },
    });
  };
  const isDone = !state.isRunning && state.output !== '' && !state.error;
  /** A refusal is about the values with which the action was run. */
  const forget = () => state.error !== undefined && set({ output: '' });
  return { ...state, run, round, isDone, forget };
}

const NOT_ANSWERED = { data: undefined, error: undefined };

function ActionForm({ request, close }: { request: ActionRequest; close: () => void }) {
  const [action, setAction] = useState(request.action);
  const { unconfirmed = [], round, run, forget, ...state } = useRun(request, close);
  const { output, error, isRunning, isDone } = state;
  const question = { ...action, round };
  const asked = useTopic('preview', question);
  // The answer for earlier values would be wrong for these.
  const { data: preview, error: fault } = asked.isStale ? NOT_ANSWERED : asked;
  const { doubts = [] } = preview ?? {};
  const losses = [...new Set([...(preview?.losses ?? []), ...unconfirmed])];
  const confirm = request.confirm ?? (losses.length > 0 ? 'lose data' : undefined);
  // What was typed for one list of losses does not confirm another.
  const subject = JSON.stringify([round, losses]);
  const [answer, setAnswer] = useState({ subject, text: '' });
  const typed = answer.subject === subject ? answer.text : '';
  const isSound = preview && !preview.refusal && !preview.isPending;
  const isReady = isSound && (!confirm || typed === confirm);
  const canRun = isReady === true && !isRunning && !isDone;
  const submit = (event: Event) => {
    event.preventDefault();
    if (canRun) run({ ...action, shown: preview, confirmed: [...losses, ...doubts] });
  };
  const change = (changed: DashboardAction) => {
    forget();
    setAction(changed);
  };
  return (
    <form onSubmit={submit}>
      <Inputs request={request} action={action} onChange={change} />
      {(!preview || preview.isPending) && fault === undefined && (
        <p class="soft">Checking what this would do…</p>
      )}
      {preview && <Consequences preview={{ ...preview, losses }} />}
      {output !== '' && (
        <pre class="output" tabIndex={0}>
          {output}
        </pre>
      )}
      <Failure error={fault ?? preview?.refusal ?? error} />
      <footer>
        {confirm && isSound && (
          <Field
            takesFocus
            label={`Type ${confirm} to confirm`}
            value={typed}
            onInput={(text) => setAnswer({ subject, text })}
          />
        )}
        <p class="buttons">
          <button type="button" onClick={close}>
            {isRunning || isDone ? 'Close' : 'Cancel'}
          </button>
          <button class={confirm ? 'danger' : 'main'} aria-disabled={!canRun}>
            {isRunning ? 'Running…' : request.verb}
          </button>
        </p>
      </footer>
    </form>
  );
}

function Consequences({ preview }: { preview: ActionPreview }) {
  const { note, diff, plan, warnings, doubts = [], losses, commands } = preview;
  return (
    <>
      {note && <p>{note}</p>}
      {diff && <TextDiff {...diff} />}
      {plan && (
        <pre class="output" tabIndex={0}>
          {plan}
        </pre>
      )}
      {warnings.map((warning) => (
        <p key={warning} class="warning">
          {capitalize(warning)}
        </p>
      ))}
      {doubts.map((doubt) => (
        <p key={doubt} class="warning">
          <b>Restore although {doubt}?</b>
        </p>
      ))}
      {losses.map((loss) => (
        <Failure key={loss} error={capitalize(loss)} />
      ))}
      {commands.map((text) => (
        <CommandLine key={text} text={text} />
      ))}
    </>
  );
}

const SWITCHES = ['suspend', 'allowFailed', 'mayReachOriginal'];

function Inputs(props: {
  request: ActionRequest;
  action: DashboardAction;
  onChange: (action: DashboardAction) => void;
}) {
  const {
    request: { fields = {}, choices },
    action,
    onChange,
  } = props;
  const choose = (name: string, value: string | boolean) =>
    onChange({ ...action, options: { ...action.options, [name]: value } });
  return (
    <>
      {(['value', 'other'] as const).map(
        (name) =>
          fields[name] && (
            <Field
              key={name}
              label={fields[name]}
              value={action[name] ?? ''}
              onInput={(text) => onChange({ ...action, [name]: text })}
            />
          ),
      )}
      {choices && (
        <details class="choices">
          <summary>More options</summary>
          {Object.entries(choices).map(([name, label]) =>
            SWITCHES.includes(name) ? (
              <label key={name}>
                <input
                  type="checkbox"
                  onChange={({ currentTarget }) => choose(name, currentTarget.checked)}
                />{' '}
                {label}
              </label>
            ) : (
              <Field
                key={name}
                label={label}
                value={`${action.options?.[name as keyof RestoreChoices] ?? ''}`}
                onInput={(text) => choose(name, text)}
              />
            ),
          )}
        </details>
      )}
    </>
  );
}

function Field(props: {
  label: string;
  value: string;
  onInput: (text: string) => void;
  takesFocus?: boolean;
}) {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    // The field appears after the preview, when the user may be typing in another one.
    if (props.takesFocus && !(document.activeElement instanceof HTMLInputElement))
      input.current?.focus({ preventScroll: true });
  }, []);
  return (
    <label class="field">
      {props.label}
      <input
        ref={input}
        type="text"
        value={props.value}
        spellcheck={false}
        autocomplete="off"
        onFocus={({ currentTarget }) => currentTarget.select()}
        onInput={({ currentTarget }) => props.onInput(currentTarget.value)}
      />
    </label>
  );
}
