// The read-only topics. Each is a pure function of the cluster state, and is resent when it
// changes.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { sum } from '../cluster/usage-history.ts';
import type { VolumeUse } from '../cluster/volume-use.ts';
import { OWNER_KINDS, type Workload } from '../cluster/workloads.ts';
import type { ClusterView, MetersView, Ref } from '../protocol.ts';
import { eventViews } from '../views/event-views.ts';
import { allocatableOf } from '../views/node-rows.ts';
import { timelineView } from '../views/timeline-view.ts';
import { usageChartsView } from '../views/usage-charts-view.ts';
import { unusedAmong, volumeRows } from '../views/volume-rows.ts';
import { byName, workloadView } from '../views/workload-view.ts';
import { Overview } from './overview.ts';
import { sendOnChange, type Channel, type Handlers } from './topic.ts';

type Names = 'cluster' | 'rows' | 'meters' | 'workload' | 'film' | 'figures' | 'events';

/**
 * The kinds whose unreadability is not reported, because many clusters lack them and so grant no
 * permission for them.
 */
const OPTIONAL_KINDS = ['OrdinalSet', 'VolumeSnapshot'];

interface ViewOptions extends Pick<ClusterView, 'context' | 'contexts' | 'hasLesson'> {
  readonly write: WriteStep;
  readonly volumeUse: VolumeUse;
}

export function viewTopics(
  state: ClusterState,
  { write, volumeUse, ...about }: ViewOptions,
): Handlers<Names | 'happenings'> {
  const { cache, usage } = state;
  const overview = new Overview(state);
  const show = <Data>(channel: Channel<Data>, view: () => Data) =>
    sendOnChange(state, channel, () => (cache.hasSynced ? view() : undefined));
  const showOf = <Data>(ref: Ref, channel: Channel<Data | null>, view: (of: Workload) => Data) =>
    show(channel, () => {
      const workload = state.workload(ref);
      if (!workload) assertIsWatched(state, ref);
      return workload ? view(workload) : null;
    });
  return {
    cluster: (_, channel) =>
      sendOnChange(state, channel, () => ({
        ...about,
        namespace: cache.kinds.pods.namespace,
        namespaces: namespacesIn(state),
        lost: cache.lost,
        unread: cache.all
          .filter(
            ({ access, resource }) =>
              access === 'refused' && !OPTIONAL_KINDS.includes(resource.kind),
          )
          .map(({ resource }) => resource.resource),
      })),
    rows: (_, channel) => overview.tell(channel),
    meters: (_, channel) => show(channel, () => meters(state, volumeUse)),
    workload: ({ from, member, ...ref }, channel) =>
      showOf(ref, channel, (workload) => workloadView(workload, { usage, write }, from ?? member)),
    film: (ref, channel) =>
      showOf(ref, channel, (workload) => timelineView(workload, state.film.lanesOf(ref))),
    figures: (ref, channel) => showOf(ref, channel, (workload) => usageChartsView(workload, usage)),
    events: (ref, channel) => show(channel, () => eventViews(eventsOf(state, ref))),
    happenings: (ref, channel) => show(channel, () => state.eventHistory.of(ref)),
  };
}

/** An object that the dashboard cannot see may well exist. */
function assertIsWatched({ cache }: ClusterState, { kind, namespace }: Ref): void {
  const watched = cache.kindOf(kind);
  if (watched?.access === 'refused')
    throw new Error(`You have no permission to list ${watched.resource.resource}.`);
  const only = watched?.namespace;
  if (only === undefined || only === namespace) return;
  throw new Error(
    `This dashboard shows only the namespace ${only}, because of -n or because you have no permission to list all namespaces. It cannot tell what exists in ${namespace}.`,
  );
}

function namespacesIn({ cache }: ClusterState): string[] {
  const names = new Set<string>();
  for (const kind of [...OWNER_KINDS, 'Pod', 'Service', 'PersistentVolumeClaim', 'VolumeSnapshot'])
    for (const object of cache.kindOf(kind)?.list() ?? []) names.add(namespaceOf(object));
  return [...names].sort(byName);
}

function eventsOf(state: ClusterState, ref: Ref) {
  const { pods = [], claims = [] } = state.workload(ref) ?? {};
  const names = new Set([ref.name, ...[...pods, ...claims].map(nameOf)]);
  for (const name of state.film.lanesOf(ref).keys()) names.add(name);
  const { lister } = state.cache.kinds.events;
  return [...names].flatMap((name) => lister.byIndex('about', `${ref.namespace}/${name}`));
}

function meters(state: ClusterState, volumeUse: VolumeUse): MetersView {
  const nodes = state.cache.kinds.nodes.list();
  const meter = (resource: 'cpu' | 'memory') => ({
    values: state.usage.totals[resource],
    capacity: allocatableOf(nodes, resource),
  });
  const facts = volumeUse.read();
  const rows = volumeRows(facts, state.usage);
  const used = rows.filter(({ use }) => use === 'used');
  const measured = used.filter(({ usedBytes }) => usedBytes !== undefined);
  return {
    cpu: meter('cpu'),
    memory: meter('memory'),
    volumes: {
      usedBytes: sum(measured.map(({ usedBytes = 0 }) => usedBytes)),
      capacityBytes: sum((measured.length > 0 ? measured : used).map((row) => row.capacityBytes)),
      shared: used.filter(({ sharedFreeBytes }) => sharedFreeBytes !== undefined).length,
    },
    fullest: used.find(({ full }) => full !== undefined),
    left: facts.unknown === undefined ? unusedAmong(rows) : undefined,
  };
}
