// The timeline of a rollout: its past, its present and its plan, which the user can step through.
import { useEffect, useState } from 'preact/hooks';
import type { TimelineView, TimelinePhase, Ref, TimelineEntry } from '../../protocol.ts';
import { runAfterDelay, currentTimeSignal } from '../browser/browser-clock.ts';
import { useTopic } from '../connection.ts';
import { Failure } from '../parts/marks.tsx';
import { PlannedBars } from '../plan/planned-bars.tsx';
import { clockText } from '../words.ts';
import { RevisionDiff } from './revision-diff.tsx';

const MOMENTS_MAX = 150;
const FRAME_MS = 600;
/** The percentage of the timeline's width that shows the past when a forecast follows. */
const PAST_SHARE = 72;

export function Timeline({ target }: { target: Ref }) {
  const { data: film, error } = useTopic('film', target);
  if (!film) return <Failure error={error} />;
  return (
    <div class={film.revisions.length > 1 ? 'two' : undefined}>
      <Projector film={film} />
      {film.revisions.length > 1 && <RevisionDiff target={target} revisions={film.revisions} />}
    </div>
  );
}

/**
 * Positions moments in percent. Gaps are logarithmic, so a one-second rollout is visible next to an
 * idle week.
 */
function placesOf(moments: readonly number[], share: number): Map<number, number> {
  let sum = 0;
  const sums = moments.map((ms, at) => (sum += Math.log2(1 + (ms - (moments[at - 1] ?? ms)) / 40)));
  return new Map(moments.map((ms, at) => [ms, (share * (sums[at] ?? 0)) / (sum || 1)]));
}

function Projector({ film }: { film: TimelineView }) {
  const { lanes, planned, leastAvailable, more } = film;
  const [heldMs, setHeld] = useState<number>();
  const changes = [...new Set(lanes.flatMap(({ scenes }) => scenes.map(({ atMs }) => atMs)))];
  const past = changes.sort((a, b) => a - b).slice(-MOMENTS_MAX);
  const nowMs = Math.max(currentTimeSignal.value, (past.at(-1) ?? 0) + 100);
  const moments = [...past, nowMs];
  const at = heldMs === undefined ? past.length : Math.max(past.indexOf(heldMs), 0);
  const atMs = moments[at] ?? nowMs;
  const share = planned.length > 0 ? PAST_SHARE : 100;
  const places = placesOf(moments, share);
  return (
    <section class="card stack" aria-label="Rollout timeline">
      <div class="heading">
        <h2>Rollout timeline</h2>
        <Controls at={at} last={past.length} goTo={(to) => setHeld(past[Math.max(to, 0)])} />
      </div>
      <div class="film" style={{ '--head': `${places.get(atMs)}%` }}>
        {lanes.map(({ pod, scenes }) => [
          <span key={pod}>{pod}</span>,
          <span key={`${pod} lane`} class="lane head">
            {scenes.map((scene, index) => {
              const left = places.get(scene.atMs) ?? 0;
              const right = places.get(scenes[index + 1]?.atMs ?? nowMs) ?? 0;
              const style = { left: `${left}%`, width: `${right - left}%` };
              return <i key={index} class={lookOf(scene, film)} style={style} />;
            })}
            <PlannedBars steps={planned} pod={pod} from={share} />
          </span>,
          <span key={`${pod} then`} class="then">
            {sceneText(
              scenes.findLast((scene) => scene.atMs <= atMs),
              film,
            )}
          </span>,
        ])}
      </div>
      <input
        type="range"
        aria-label="Point in time"
        aria-valuetext={momentText(film, atMs)}
        {...{ min: 0, max: past.length, value: at }}
        onInput={({ currentTarget }) => setHeld(past[currentTarget.valueAsNumber])}
      />
      <p>{momentText(film, atMs)}</p>
      <p class="soft key">
        <i class="new" /> new revision <i class="old" /> earlier revision <i class="down" /> not
        ready. Long pauses are shortened. For the time before the dashboard started, only current
        pods are shown.
        {leastAvailable !== undefined &&
          ' Pale bars are the forecast, assuming that all pods become ready.'}
        {!!leastAvailable && ` The number of available pods stays at ${leastAvailable} or more.`}
        {more > 0 && ` ${more} members are not shown.`}
      </p>
    </section>
  );
}

function Controls({ at, last, goTo }: { at: number; last: number; goTo: (at: number) => void }) {
  const [isPlaying, setPlaying] = useState(false);
  useEffect(() => {
    if (isPlaying && at < last) return runAfterDelay(FRAME_MS, () => goTo(at + 1));
    return setPlaying(false);
  }, [isPlaying, at]);
  const play = () => {
    if (!isPlaying && at === last) goTo(0);
    setPlaying(!isPlaying);
  };
  return (
    <span class="tools">
      <button onClick={() => goTo(at - 1)}>Back</button>
      <button onClick={play}>{isPlaying ? 'Pause' : 'Play'}</button>
      <button onClick={() => goTo(at + 1)}>Forward</button>
    </span>
  );
}

const revisionOf = ({ revision }: TimelineEntry, { revisions }: TimelineView) =>
  revisions.find(({ name }) => name === revision);

function lookOf(scene: TimelineEntry, film: TimelineView): string {
  if (scene.phase === 'absent') return 'absent';
  if (scene.phase !== 'ready') return 'down';
  return revisionOf(scene, film)?.isNew ? 'new' : 'old';
}

function sceneText(scene: TimelineEntry | undefined, film: TimelineView): string {
  if (!scene || scene.phase === 'absent') return 'absent';
  return `${scene.phase} ${revisionOf(scene, film)?.label ?? ''}`;
}

const VERBS: Readonly<Record<TimelinePhase, string>> = {
  absent: 'was deleted',
  starting: 'starts',
  ready: 'is ready',
  'not ready': 'is not ready',
  ending: 'is terminating',
  ended: 'has ended',
};

function momentText({ lanes }: TimelineView, atMs: number): string {
  const changes = lanes.flatMap(({ pod, scenes }) =>
    scenes.filter((scene) => scene.atMs === atMs).map(({ phase }) => `${pod} ${VERBS[phase]}`),
  );
  if (changes.length === 0) return 'Now.';
  return `${clockText(atMs)}.${`${atMs % 1000}`.padStart(3, '0')}: ${changes.join(', ')}.`;
}
