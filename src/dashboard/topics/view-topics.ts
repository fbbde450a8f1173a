// The topics that only look: each is a pure view of what is known, sent again when it differs.
import { keyOf, nameOf, namespaceOf } from '../../api/meta/object.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { amountOf, sum } from '../cluster/usage-history.ts';
import { factsIn, setsIn, type Workload } from '../cluster/workloads.ts';
import type { ClusterView, Listed, MetersView, Ref, VolumeRow } from '../protocol.ts';
import { eventViews } from '../views/event-views.ts';
import { figuresView } from '../views/figures-view.ts';
import { filmView } from '../views/film-view.ts';
import { serviceRow } from '../views/service-rows.ts';
import { volumeRows } from '../views/volume-rows.ts';
import { workloadView } from '../views/workload-view.ts';
import { Overview } from './overview.ts';
import { keepFresh, type Channel, type Handlers } from './topic.ts';

/** Of more, search finds the rest. */
const LISTED_MAX = 200;

type Names = 'cluster' | 'rows' | 'meters' | 'workload' | 'film' | 'figures' | 'events';

export function viewTopics(
  state: ClusterState,
  { write, ...about }: Pick<ClusterView, 'context' | 'hasLesson'> & { write: WriteStep },
): Handlers<Names | 'happenings' | 'volumes' | 'services'> {
  const { cache, usage } = state;
  const overview = new Overview(state);
  const show = <Data>(channel: Channel<Data>, view: () => Data) =>
    keepFresh(state, channel, () => (cache.hasSynced ? view() : undefined));
  const showOf = <Data>(ref: Ref, channel: Channel<Data | null>, view: (of: Workload) => Data) =>
    show(channel, () => {
      const workload = state.workload(ref);
      return workload ? view(workload) : null;
    });
  return {
    cluster: (_, channel) =>
      keepFresh(state, channel, () => ({
        ...about,
        namespace: cache.kinds.pods.namespace,
        lost: cache.lost,
        unread: cache.all
          // Most clusters have no OrdinalSets, and then no right to them either.
          .filter(({ access, resource }) => access === 'refused' && resource.kind !== 'OrdinalSet')
          .map(({ resource }) => resource.resource),
      })),
    rows: (_, channel) => overview.tell(channel),
    meters: (_, channel) => show(channel, () => meters(state)),
    workload: ({ from, ...ref }, channel) =>
      showOf(ref, channel, (workload) => workloadView(workload, { usage, write }, from)),
    film: (ref, channel) =>
      showOf(ref, channel, (workload) => filmView(workload, state.film.lanesOf(ref))),
    figures: (ref, channel) => showOf(ref, channel, (workload) => figuresView(workload, usage)),
    events: (ref, channel) => show(channel, () => eventViews(eventsOf(state, ref))),
    happenings: (ref, channel) => show(channel, () => state.chronicle.of(ref)),
    volumes: ({ search }, channel) =>
      show(channel, () =>
        listed(allVolumes(state).filter((row) => has(`${row.namespace}/${row.name}`, search))),
      ),
    services: ({ search }, channel) =>
      show(channel, () => {
        const rows = cache.kinds.services
          .list()
          .filter((service) => has(keyOf(service), search))
          .toSorted((left, right) => (keyOf(left) < keyOf(right) ? -1 : 1))
          .map((one) =>
            serviceRow(one, factsIn(cache, namespaceOf(one), state.circumstances()), write),
          );
        const isBad = ({ tone }: (typeof rows)[number]) => Number(tone === 'bad');
        return listed(rows.toSorted((left, right) => isBad(right) - isBad(left)));
      }),
  };
}

const has = (text: string, search: string) => text.includes(search.trim().toLowerCase());

const listed = <T>(rows: readonly T[]): Listed<T> => ({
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
    capacity: sum(nodes.map(({ status }) => amountOf(status?.allocatable?.[resource]))),
  });
  const rows = allVolumes(state);
  const left = rows.filter(({ isLeft }) => isLeft);
  const used = rows.filter(({ isLeft }) => !isLeft);
  return {
    cpu: meter('cpu'),
    memory: meter('memory'),
    volumes: {
      usedBytes: sum(used.map(({ usedBytes = 0 }) => usedBytes)),
      capacityBytes: sum(used.map(({ capacityBytes }) => capacityBytes)),
    },
    fullest: used.find(({ full }) => full !== undefined),
    left: { count: left.length, bytes: sum(left.map(({ capacityBytes }) => capacityBytes)) },
  };
}
