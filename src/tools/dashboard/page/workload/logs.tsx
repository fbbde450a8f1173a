// The logs of all members in one stream, by time, each member in its colour.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { LogBatch, LogLine, Ref } from '../../protocol.ts';
import { subscribeToTopic } from '../connection.ts';
import { clockText } from '../words.ts';

const KEPT_MAX = 20_000;
/** The maximum number of rendered lines. Search covers all retained lines. */
const DRAWN_MAX = 500;
const SHORT_DRAWN_MAX = 8;
const COLOURS = 8;

type Line = LogLine & { readonly id: number };
let lastId = 0;

function useLogs(target: Ref, previous: boolean) {
  const [logs, setLogs] = useState({ lines: [] as Line[], notes: [] as readonly string[] });
  useEffect(() => {
    const take = ({ isFirst, lines, notes }: LogBatch) =>
      setLogs((last) => ({
        lines: [...(isFirst ? [] : last.lines), ...lines.map((line) => ({ ...line, id: ++lastId }))]
          .sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0))
          .slice(-KEPT_MAX),
        notes,
      }));
    const end = (error?: string) => setLogs((last) => ({ ...last, notes: error ? [error] : [] }));
    const topic = subscribeToTopic('logs', { ...target, previous }, { data: take, end });
    return () => topic.close();
  }, [previous]);
  return logs;
}

export function Logs({ target, isShort = false }: { target: Ref; isShort?: boolean }) {
  const [previous, setPrevious] = useState(false);
  const [text, setText] = useState('');
  const { lines, notes } = useLogs(target, previous);
  const wanted = text.toLowerCase();
  const found = lines.filter((line) => `${line.pod} ${line.text}`.toLowerCase().includes(wanted));
  const nothing = previous ? 'No container has restarted.' : 'There are no log lines yet.';
  return (
    <section class="card stack">
      <div class="heading">
        <h2>Logs of all pods</h2>
        {!isShort && (
          <span class="tools">
            <input
              type="search"
              aria-label="Search the logs"
              placeholder="Search the logs"
              onInput={({ currentTarget }) => setText(currentTarget.value)}
            />
            <label>
              <input
                type="checkbox"
                onChange={({ currentTarget }) => setPrevious(currentTarget.checked)}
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
        <p class="soft">{lines.length === 0 ? nothing : 'No line matches the search.'}</p>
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
      {(isHeld ? held.lines : lines).map(({ id, time, pod, container, text }) => (
        <div key={id}>
          <span class="soft">{time && clockText(Date.parse(time))}</span>
          <b style={{ '--member': `var(--member-${colourOf(pod)})` }}>
            {hasMany ? `${pod}/${container}` : pod}
          </b>
          <span>{marked(text, wanted)}</span>
        </div>
      ))}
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
