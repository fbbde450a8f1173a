// The lesson's cluster as it is at this moment: each workload as a row of replica cards.
import type { Ref } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { linkTo, refOf, routeOf, withDetails } from '../navigation.ts';
import { sortedOverview } from '../overview/rows.ts';
import { ReplicaCards } from '../workload/replica-cards.tsx';

export function LiveCluster() {
  // Sorted by name rather than severity, so that rows do not move.
  const rows = sortedOverview.value.rows.toSorted((a, b) => a.name.localeCompare(b.name));
  const volumes = useTopic('volumes', { search: '' }).data?.rows ?? [];
  const left = volumes.filter(({ use, set }) => use !== 'used' && !set);
  return (
    <section class="stack live" aria-label="Your cluster">
      <h2>Your cluster, live</h2>
      {rows.length === 0 && <p class="card soft">Nothing runs in the lesson's namespace.</p>}
      {rows.map((row) => (
        <Workload key={routeOf(row).join('/')} target={refOf(row)} />
      ))}
      {left.length > 0 && (
        <p class="card">PVCs without a pod: {left.map(({ name }) => name).join(', ')}</p>
      )}
    </section>
  );
}

function Workload({ target }: { target: Ref }) {
  const { data: view } = useTopic('workload', target);
  if (!view) return null;
  return (
    <div>
      <p class="soft">
        {view.kind} <b>{view.name}</b> · {view.summary}
      </p>
      <ReplicaCards
        members={view.members}
        onChoose={(pod) => location.assign(withDetails(linkTo(...routeOf(target)), { pod }))}
      />
    </div>
  );
}
