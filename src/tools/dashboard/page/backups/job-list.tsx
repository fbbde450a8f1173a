// The backups and restores, on every page until they are dismissed.
import { useEffect, useRef } from 'preact/hooks';
import type { JobView } from '../../action-protocol.ts';
import type { Ref, StatusTone } from '../../protocol.ts';
import { useTopicWithInput } from '../connection.ts';
import { linkTo, routeOf } from '../navigation.ts';
import { isSet, sortedOverview } from '../overview/rows.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { Age, StatusBadge } from '../parts/marks.tsx';
import { countWithNoun } from '../words.ts';
import { chooseBackupLocation } from './backup-location.ts';

const STATES: Readonly<Record<JobView['state'], readonly [StatusTone, string]>> = {
  running: ['wait', 'is running'],
  cancelling: ['wait', 'is being cancelled'],
  succeeded: ['ok', 'has succeeded'],
  failed: ['bad', 'has failed'],
  cancelled: ['rest', 'was cancelled'],
};

export const isUnderWay = ({ state }: JobView) => state === 'running' || state === 'cancelling';

/** A set that was gone may return with the other kind. */
const liveSet = (subject: Ref): Ref =>
  sortedOverview.value.rows.find(
    (row) => isSet(row) && row.namespace === subject.namespace && row.name === subject.name,
  ) ?? subject;

export function JobList() {
  const { data: jobs = [], input } = useTopicWithInput('jobs');
  useLocationOfLastBackup(jobs);
  const card = (job: JobView) => (
    <Job
      key={job.id}
      job={job}
      onCancel={() => input({ cancel: job.id })}
      onDismiss={() => input({ dismiss: job.id })}
    />
  );
  const all = jobs.toReversed();
  const earlier = all.filter((job) => !isUnderWay(job)).slice(1);
  const failed = earlier.filter(({ state }) => state === 'failed').length;
  return (
    <>
      {all.filter((job) => !earlier.includes(job)).map(card)}
      {earlier.length > 0 && (
        <details class="earlier-jobs">
          <summary class={failed > 0 ? 'bad' : 'soft'}>
            {countWithNoun(earlier.length, 'earlier job')}
            {failed > 0 && `, of which ${failed} failed`}
          </summary>
          {earlier.map(card)}
        </details>
      )}
    </>
  );
}

/** A location becomes the default only when a backup has succeeded there. */
function useLocationOfLastBackup(jobs: readonly JobView[]): void {
  const running = useRef<readonly number[]>([]);
  useEffect(() => {
    for (const { id, state, location } of jobs)
      if (location && state === 'succeeded' && running.current.includes(id))
        chooseBackupLocation(location);
    running.current = jobs.filter(isUnderWay).map(({ id }) => id);
  }, [jobs]);
}

function Job({
  job,
  onCancel,
  onDismiss,
}: {
  job: JobView;
  onCancel: () => void;
  onDismiss: () => void;
}) {
  const { id, title, subject, state, startedMs, progress, output, canUndo } = job;
  const [tone, words] = STATES[state];
  return (
    <section class="card stack job" aria-label={`${title}, job ${id}`}>
      <div class="heading">
        <h2 aria-live="polite">
          {title} <StatusBadge tone={tone}>{words}</StatusBadge>{' '}
          {subject && <span class="soft">in the namespace {subject.namespace}</span>}
        </h2>
        <span class="tools">
          {subject && (
            <a class="button" href={linkTo(...routeOf(liveSet(subject)))}>
              Open {subject.name}
            </a>
          )}
          {canUndo && subject && (
            <ActionButton
              action={{ type: 'undoRestore', target: subject, value: `${id}` }}
              title={`Undo the restore of ${subject.name}`}
              verb="Undo the restore"
              confirm={subject.name}
            />
          )}
          {state === 'running' && <button onClick={onCancel}>Cancel</button>}
          {!isUnderWay(job) && <button onClick={onDismiss}>Dismiss</button>}
        </span>
      </div>
      {isUnderWay(job) && (
        <p class="soft">
          It started <Age sinceMs={startedMs} /> ago. {progress}
        </p>
      )}
      {state === 'cancelling' && (
        <p>It cleans up first. A restore that has begun to delete data finishes writing.</p>
      )}
      {output !== '' && (
        <pre class="output" tabIndex={0}>
          {output}
        </pre>
      )}
    </section>
  );
}
