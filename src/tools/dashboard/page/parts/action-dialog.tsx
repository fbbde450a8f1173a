// Every button that changes something asks first, and shows the command that it is going to run.
import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { DashboardAction } from '../../protocol.ts';
import { runAfterDelay } from '../browser/browser-clock.ts';
import { subscribeToTopic, useTopic } from '../connection.ts';
import { capitalize } from '../words.ts';
import { CommandLine, Failure } from './marks.tsx';
import { Modal } from './modal.tsx';

export interface ActionRequest {
  readonly action: DashboardAction;
  readonly title: string;
  /** The label of the confirming button. */
  readonly verb: string;
  /** The input fields, keyed by their property in the action. */
  readonly fields?: { readonly value?: string; readonly other?: string };
  /** For an action that destroys data: the name that the user must type to confirm. */
  readonly confirm?: string;
  readonly onDone?: () => void;
}

const requested = signal<ActionRequest | undefined>(undefined);
const outcome = signal('');
const OUTCOME_MS = 8000;
let forgetOutcome = () => {};

function tell(text: string): void {
  outcome.value = text;
  forgetOutcome();
  forgetOutcome = runAfterDelay(OUTCOME_MS, () => (outcome.value = ''));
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
      <div role="status">{outcome.value !== '' && <p class="toast">{outcome.value}</p>}</div>
    </>
  );
}

/** Longer output keeps the dialog open instead of appearing in a toast. */
const TOAST_LINES_MAX = 5;

function useRun(request: ActionRequest, close: () => void) {
  const [state, set] = useState<{ output: string; isRunning?: boolean; error?: string }>({
    output: '',
  });
  const run = (action: DashboardAction) => {
    let output = '';
    set({ output, isRunning: true });
    subscribeToTopic('run', action, {
      data: (text) => set({ output: (output += text), isRunning: true }),
      end(error) {
        set({ output, ...(error === undefined ? {} : { error }) });
        const isOpen = requested.peek() === request;
        if (error === undefined) request.onDone?.();
        const isLong = output.trim().split('\n').length > TOAST_LINES_MAX;
        if (isOpen && (error !== undefined || isLong)) return;
        tell(`${output.trim()} ${error ?? ''}`.trim() || 'Done.');
        if (isOpen) close();
      },
    });
  };
  return { ...state, run, isDone: !state.isRunning && state.output !== '' && !state.error };
}

function ActionForm({ request, close }: { request: ActionRequest; close: () => void }) {
  const { verb, fields = {} } = request;
  const [action, setAction] = useState(request.action);
  const [typed, setTyped] = useState('');
  const { data: preview, error: fault, isStale } = useTopic('preview', action);
  const { output, error, isRunning, isDone, run } = useRun(request, close);
  const { losses = [], warnings = [] } = preview ?? {};
  const confirm = request.confirm ?? (losses.length > 0 ? 'lose data' : undefined);
  const isReady = preview && !preview.refusal && !isStale && (!confirm || typed === confirm);
  const canRun = isReady === true && !isRunning && !isDone;
  const submit = (event: Event) => {
    event.preventDefault();
    if (canRun) run({ ...action, confirmed: losses });
  };
  return (
    <form onSubmit={submit}>
      {(['value', 'other'] as const).map(
        (name) =>
          fields[name] && (
            <Field
              key={name}
              label={fields[name]}
              value={action[name] ?? ''}
              onInput={(text) => setAction({ ...action, [name]: text })}
            />
          ),
      )}
      {preview?.note && <p>{preview.note}</p>}
      {warnings.map((warning) => (
        <p key={warning}>{capitalize(warning)}</p>
      ))}
      {losses.map((loss) => (
        <Failure key={loss} error={capitalize(loss)} />
      ))}
      {preview?.commands.map((text) => (
        <CommandLine key={text} text={text} />
      ))}
      {confirm && <Field label={`Type ${confirm} to confirm`} value={typed} onInput={setTyped} />}
      {output !== '' && (
        <pre class="output" tabIndex={0}>
          {output}
        </pre>
      )}
      <Failure error={fault ?? preview?.refusal ?? error} />
      <p class="buttons">
        <button type="button" onClick={close}>
          {isRunning || isDone ? 'Close' : 'Cancel'}
        </button>
        <button class={confirm ? 'danger' : 'main'} aria-disabled={!canRun}>
          {isRunning ? 'Running…' : verb}
        </button>
      </p>
    </form>
  );
}

function Field(props: { label: string; value: string; onInput: (text: string) => void }) {
  return (
    <label class="field">
      {props.label}
      <input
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
