// The logs of all members in one stream, by time, each member in its colour.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { LogBatch, LogLine, LogQuery, Ref } from '../../protocol.ts';
import { subscribeToTopic } from '../connection.ts';
import { changeDetails, currentDetails } from '../navigation.ts';
import { clockText } from '../words.ts';

const KEPT_MAX = 20_000;
/** The maximum number of rendered lines. Search covers all retained lines. */
const DRAWN_MAX = 500;
const SHORT_DRAWN_MAX = 8;
const COLOURS = 8;

type Line = LogLine & { readonly id: number };
let lastId = 0;

const NO_LOGS = { lines: [] as Line[], notes: [], pods: [], containers: [], isLoading: true };

function useLogs(query: LogQuery) {
  const [logs, setLogs] = useState<Omit<LogBatch, 'isFirst' | 'lines'> & { lines: Line[] }>(
    NO_LOGS,
  );
  useEffect(() => {
    setLogs((last) => ({ ...last, lines: [], notes: [], isLoading: true }));
    const take = ({ isFirst, lines, ...about }: LogBatch) =>
      setLogs((last) => ({
        ...about,
        lines: [...(isFirst ? [] : last.lines), ...lines.map((line) => ({ ...line, id: ++lastId }))]
          .sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0))
          .slice(-KEPT_MAX),
      }));
    const end = (error?: string) =>
      setLogs((last) => ({ ...last, isLoading: false, notes: error ? [error] : [] }));
    const topic = subscribeToTopic('logs', query, { data: take, end });
    return () => topic.close();
  }, [JSON.stringify(query)]);
  return logs;
}

function Choice(props: { of: 'pod' | 'container'; names: readonly string[] }) {
  const { of, names } = props;
  const chosen = currentDetails.value[of] ?? '';
  return (
    <select
      aria-label={`Logs of ${of}`}
      value={chosen}
      onChange={({ currentTarget }) =>
        changeDetails({ [of]: currentTarget.value, ...(of === 'pod' && { from: '' }) })
      }
    >
      {[...new Set(['', ...names, chosen])].map((name) => (
        <option key={name} value={name}>
          {name || `All ${of}s`}
        </option>
      ))}
    </select>
  );
}

export function Logs({ target, isShort = false }: { target: Ref; isShort?: boolean }) {
  const { pod = '' } = currentDetails.value;
  const details = isShort ? {} : currentDetails.value;
  const { container = '', find: text = '' } = details;
  const previous = details.previous !== undefined;
  const logs = useLogs({ ...target, previous, pod, container });
  const { lines, notes, pods, containers } = logs;
  const wanted = text.toLowerCase();
  const found = lines.filter((line) => `${line.pod} ${line.text}`.toLowerCase().includes(wanted));
  return (
    <section class="card stack">
      <div class="heading">
        <h2>Logs of {pod || 'all pods'}</h2>
        {!isShort && (
          <span class="tools">
            <Choice of="pod" names={pods} />
            <Choice of="container" names={containers} />
            <input
              type="search"
              aria-label="Search the logs"
              placeholder="Search the logs"
              value={text}
              onInput={({ currentTarget }) => changeDetails({ find: currentTarget.value })}
            />
            <label>
              <input
                type="checkbox"
                checked={previous}
                onChange={({ currentTarget }) =>
                  changeDetails({ previous: currentTarget.checked ? 'true' : '' })
                }
              />{' '}
              Previous containers
            </label>
          </span>
        )}
      </div>
      {notes.map((note) => (
        <p key={note} class="soft">
          {note}
        </p>
      ))}
      {found.length === 0 ? (
        <p class="soft">
          {lines.length === 0 ? whyNoLines(logs, pod) : 'No line matches the search.'}
        </p>
      ) : (
        <Lines lines={found.slice(isShort ? -SHORT_DRAWN_MAX : -DRAWN_MAX)} wanted={wanted} />
      )}
      {!isShort && found.length > DRAWN_MAX && (
        <p class="soft">
          The last {DRAWN_MAX} of {found.length} lines are shown; search to find the others.
        </p>
      )}
    </section>
  );
}

/** A note has the reason, if there is one. */
function whyNoLines({ isLoading, notes, pods }: ReturnType<typeof useLogs>, pod: string): string {
  if (notes.length > 0) return '';
  if (isLoading) return 'The logs are loading…';
  return pod === '' || pods.includes(pod)
    ? 'There are no log lines yet.'
    : `${pod} has no pod now.`;
}

/** Follows new lines while scrolled to the end, and freezes when the user scrolls up. */
function Lines({ lines, wanted }: { lines: readonly Line[]; wanted: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [held, setHeld] = useState<{ lines: readonly Line[]; wanted: string }>();
  const isHeld = held?.wanted === wanted;
  useLayoutEffect(() => {
    if (!isHeld) box.current?.scrollTo({ top: box.current.scrollHeight });
  });
  const onScroll = () => {
    const { scrollTop = 0, clientHeight = 0, scrollHeight = 0 } = box.current ?? {};
    if (scrollTop + clientHeight > scrollHeight - 20) setHeld(undefined);
    else if (!isHeld) setHeld({ lines, wanted });
  };
  const hasMany = new Set(lines.map(({ container }) => container)).size > 1;
  return (
    <div
      ref={box}
      class="log"
      role="log"
      aria-label="Lines"
      aria-live="off"
      tabIndex={0}
      onScroll={onScroll}
    >
      {(isHeld ? held.lines : lines).flatMap(({ id, time, pod, container, text, isOfNewPod }) => [
        isOfNewPod && (
          <p key={-id} class="divider">
            A new pod has replaced {pod}.
          </p>
        ),
        <div key={id}>
          <span class="soft">{time && clockText(Date.parse(time))}</span>
          <b style={{ '--member': `var(--member-${colourOf(pod)})` }}>
            {hasMany ? `${pod}/${container}` : pod}
          </b>
          <span>{marked(text, wanted)}</span>
        </div>,
      ])}
    </div>
  );
}

/** Picks a pod's colour by its ordinal, or else by its name. */
export function colourOf(pod: string): number {
  const ordinal = /-(\d{1,9})$/.exec(pod)?.[1];
  const sum = () => Array.from(pod).reduce((all, letter) => all + letter.charCodeAt(0), 0);
  return (ordinal === undefined ? sum() : Number(ordinal)) % COLOURS;
}

function marked(text: string, wanted: string) {
  const at = wanted === '' ? -1 : text.toLowerCase().indexOf(wanted);
  if (at < 0) return text;
  const end = at + wanted.length;
  return [text.slice(0, at), <mark key="found">{text.slice(at, end)}</mark>, text.slice(end)];
}
