// The read-only topics. Each is a pure function of the cluster state, and is resent when it
// changes.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { sum } from '../cluster/usage-history.ts';
import { factsIn, OWNER_KINDS, refOf, setsIn, type Workload } from '../cluster/workloads.ts';
import type {
  ClusterView,
  Filter,
  TruncatedList,
  MetersView,
  Ref,
  StatusTone,
  VolumeRow,
} from '../protocol.ts';
import { eventViews } from '../views/event-views.ts';
import { allocatableOf, nodeRow } from '../views/node-rows.ts';
import { serviceRow } from '../views/service-rows.ts';
import { snapshotRows } from '../views/snapshot-rows.ts';
import { timelineView } from '../views/timeline-view.ts';
import { usageChartsView } from '../views/usage-charts-view.ts';
import { volumeRows } from '../views/volume-rows.ts';
import { workloadView } from '../views/workload-view.ts';
import { Overview } from './overview.ts';
import { sendOnChange, type Channel, type Handlers } from './topic.ts';

/** The maximum number of listed rows. Search finds the rest. */
const LISTED_MAX = 200;

type Names = 'cluster' | 'rows' | 'meters' | 'workload' | 'film' | 'figures' | 'events';
type Lists = 'volumes' | 'snapshots' | 'services' | 'nodes';

/**
 * The kinds whose unreadability is not reported, because many clusters lack them and so grant no
 * permission for them.
 */
const OPTIONAL_KINDS = ['OrdinalSet', 'VolumeSnapshot'];

export function viewTopics(
  state: ClusterState,
  {
    write,
    ...about
  }: Pick<ClusterView, 'context' | 'contexts' | 'hasLesson'> & { write: WriteStep },
): Handlers<Names | 'happenings' | Lists> {
  const { cache, usage } = state;
  const overview = new Overview(state);
  const show = <Data>(channel: Channel<Data>, view: () => Data) =>
    sendOnChange(state, channel, () => (cache.hasSynced ? view() : undefined));
  const showOf = <Data>(ref: Ref, channel: Channel<Data | null>, view: (of: Workload) => Data) =>
    show(channel, () => {
      const workload = state.workload(ref);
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
    meters: (_, channel) => show(channel, () => meters(state)),
    workload: ({ from, ...ref }, channel) =>
      showOf(ref, channel, (workload) => workloadView(workload, { usage, write }, from)),
    film: (ref, channel) =>
      showOf(ref, channel, (workload) => timelineView(workload, state.film.lanesOf(ref))),
    figures: (ref, channel) => showOf(ref, channel, (workload) => usageChartsView(workload, usage)),
    events: (ref, channel) => show(channel, () => eventViews(eventsOf(state, ref))),
    happenings: (ref, channel) => show(channel, () => state.eventHistory.of(ref)),
    ...listTopics(state, write),
  };
}

function listTopics(state: ClusterState, write: WriteStep): Handlers<Lists> {
  const { cache } = state;
  const { snapshots, services, nodes } = cache.kinds;
  const show = <Row>(channel: Channel<TruncatedList<Row>>, rows: () => Row[]) =>
    sendOnChange(state, channel, () => (cache.hasSynced ? listed(rows()) : undefined));
  const factsOf = (object: KubernetesObject) =>
    factsIn(cache, namespaceOf(object), state.circumstances());
  return {
    volumes: (filter, channel) =>
      show(channel, () => allVolumes(state).filter((row) => passes(row, filter))),
    snapshots: (filter, channel) =>
      show(channel, () => snapshotRows(found(snapshots.list(), filter))),
    services: (filter, channel) =>
      show(channel, () =>
        badFirst(
          found(services.list(), filter).map((service) =>
            serviceRow(service, factsOf(service), write),
          ),
        ),
      ),
    nodes: (filter, channel) =>
      show(channel, () =>
        badFirst(found(nodes.list(), filter).map((node) => nodeRow(node, factsOf(node), write))),
      ),
  };
}

const passes = (ref: Ref, { search, namespace = '' }: Filter) =>
  (namespace === '' || namespace === ref.namespace) &&
  `${ref.namespace}/${ref.name}`.includes(search.trim().toLowerCase());

const found = <T extends KubernetesObject>(objects: readonly T[], filter: Filter): T[] =>
  objects
    .filter((object) => passes(refOf(object), filter))
    .sort((left, right) => (keyOf(left) < keyOf(right) ? -1 : 1));

const badFirst = <T extends { readonly tone: StatusTone }>(rows: T[]): T[] =>
  rows.sort((left, right) => Number(right.tone === 'bad') - Number(left.tone === 'bad'));

function namespacesIn({ cache }: ClusterState): string[] {
  const names = new Set<string>();
  for (const kind of [...OWNER_KINDS, 'Pod', 'Service', 'PersistentVolumeClaim', 'VolumeSnapshot'])
    for (const object of cache.kindOf(kind)?.list() ?? []) names.add(namespaceOf(object));
  return [...names].sort();
}

const listed = <T>(rows: readonly T[]): TruncatedList<T> => ({
  rows: rows.slice(0, LISTED_MAX),
  total: rows.length,
});

function eventsOf(state: ClusterState, ref: Ref) {
  const { pods = [], claims = [] } = state.workload(ref) ?? {};
  const names = new Set([ref.name, ...[...pods, ...claims].map(nameOf)]);
  for (const name of state.film.lanesOf(ref).keys()) names.add(name);
  const { lister } = state.cache.kinds.events;
  return [...names].flatMap((name) => lister.byIndex('about', `${ref.namespace}/${name}`));
}

function allVolumes({ cache, usage }: ClusterState): VolumeRow[] {
  const { claims, volumes, pods } = cache.kinds;
  const released = pods.namespace === undefined ? volumes.list() : [];
  const facts = { claims: claims.list(), volumes: released, pods: pods.list() };
  return volumeRows({ ...facts, sets: setsIn(cache, '') }, usage);
}

function meters(state: ClusterState): MetersView {
  const nodes = state.cache.kinds.nodes.list();
  const meter = (resource: 'cpu' | 'memory') => ({
    values: state.usage.totals[resource],
    capacity: allocatableOf(nodes, resource),
  });
  const rows = allVolumes(state);
  const left = rows.filter(({ isLeft }) => isLeft);
  const used = rows.filter(({ isLeft }) => !isLeft);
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
    left: { count: left.length, bytes: sum(left.map(({ capacityBytes }) => capacityBytes)) },
  };
}
