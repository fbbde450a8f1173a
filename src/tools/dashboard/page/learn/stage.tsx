// Where an experiment happens: its state, the live cluster, and the commands that it runs.
import { useEffect, useRef } from 'preact/hooks';
import type { AttemptView } from '../../protocol.ts';
import { CommandLine } from '../parts/marks.tsx';
import { LiveCluster } from './live-cluster.tsx';
import { isUnderWay } from './outcome.tsx';

interface Props {
  readonly attempt: AttemptView | undefined;
  /** No other experiment has used the cluster since. */
  readonly isLatest: boolean;
  readonly entrance: string;
  readonly runAgain: () => void;
  readonly cancel: () => void;
}

const STATES: Record<AttemptView['state'], string> = {
  resetting: 'The cluster is being reset…',
  running: 'The experiment is running…',
  ended: 'Another run resets the cluster, and undoes your own changes.',
  cancelled: 'Another run resets the cluster, and undoes your own changes.',
};

export function Stage({ attempt, isLatest, entrance, runAgain, cancel }: Props) {
  const stage = useRef<HTMLDivElement>(null);
  const isRunning = isUnderWay(attempt);
  useEffect(() => {
    // In a narrow window it is below the question.
    const isBelow = stage.current && getComputedStyle(stage.current).position !== 'sticky';
    if (isRunning && isBelow) stage.current?.scrollIntoView({ block: 'start' });
  }, [isRunning]);
  return (
    <div ref={stage} class="stack beside">
      {attempt && (
        <p class="run">
          <span class="soft" role="status">
            {STATES[attempt.state]}
          </span>
          {/* One button for both, so that it keeps the focus. A double click counts once. */}
          <button onClick={({ detail }) => detail < 2 && (isRunning ? cancel : runAgain)()}>
            {isRunning ? 'Cancel' : 'Run it again'}
          </button>
        </p>
      )}
      {attempt && !isLatest ? (
        <p class="card soft">
          Another experiment has used the cluster since. Run this one again to see it live.
        </p>
      ) : (
        <LiveCluster />
      )}
      {attempt && <Transcript lines={attempt.lines} entrance={entrance} />}
    </div>
  );
}

function Transcript({ lines, entrance }: Pick<AttemptView, 'lines'> & Pick<Props, 'entrance'>) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [lines.length]);
  return (
    <section class="card stack" aria-label="Transcript">
      <h2>Commands and events</h2>
      <div
        ref={box}
        class="transcript"
        role="log"
        aria-label="Commands"
        aria-live="off"
        tabIndex={0}
      >
        {lines.map(({ type, text }, at) => (
          <div key={at} class={`is-${type}`}>
            {text}
          </div>
        ))}
      </div>
      <details>
        <summary>Try these commands yourself</summary>
        <p class="soft">Run this in a terminal first.</p>
        <CommandLine text={entrance} />
      </details>
    </section>
  );
}
