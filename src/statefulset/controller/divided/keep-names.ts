// Lets the members in other clusters resolve in this one. Each cluster writes its own
// EndpointSlices, so the names also follow the pods while the home is lost.
import type { EndpointSlice } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { namespacedName, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isForbidden,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import type { ClusterAssignment } from '../../../core/api/ordinal/any-set.ts';
import { endpointSlices, services } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import {
  remoteClustersWithMembers,
  sliceLabelsOf,
  slicesFor,
} from '../plan/divided/member-names.ts';
import type { DividedSync } from './multi-cluster-sync.ts';

/** The longest delay before a change of the Service, or a deleted slice, is noticed. */
const REFRESH_MS = 30_000;

/** Never throws, because members that use other names must keep running. */
export async function syncMemberNames(
  sync: DividedSync,
  division: ClusterAssignment,
): Promise<void> {
  const { observation, engine, memory } = sync;
  if (!engine.writesNames) return;
  const others = observation.set.spec?.serviceName
    ? remoteClustersWithMembers(observation, division)
    : [];
  const links = others.map((context) => engine.links.get(context));
  const state = [memory.pace.version, ...links.map((link) => link?.peerPods)].join();
  const atMs = monotonicMs(engine.clock);
  if (memory.names?.state === state && atMs - memory.names.atMs < REFRESH_MS) return;
  // A link may be missing for a moment while it is renewed.
  const contexts = others.filter((_, at) => (links[at] ?? ADDRESSABLE).peerPods === 'addressable');
  let obstacle = links.flatMap((link) => (link && obstacleOf(link)) ?? [])[0];
  try {
    await writeSlices(sync, division, contexts);
  } catch (error) {
    if (isConflict(error) || isAlreadyExists(error)) return;
    if (contexts.length > 0)
      obstacle = isForbidden(error)
        ? FORBIDDEN
        : { reason: 'WriteFailed', message: errorMessage(error) };
    // Try again with the next sync, unless only an administrator can help.
    if (!isForbidden(error)) return void (memory.names = { state: '', atMs, obstacle });
  }
  memory.names = { state, atMs, obstacle };
}

const ADDRESSABLE = { peerPods: 'addressable' };

const FORBIDDEN = {
  reason: 'Forbidden',
  message:
    'the members in other clusters have no DNS names here, because the controller may not write EndpointSlices; apply the output of `ordinal install` again',
};

function obstacleOf({ name, peerPods }: { name: string; peerPods?: string | undefined }) {
  const start = `the members in ${name} have no DNS names here, because`;
  const command = quotedCommand('ordinal', 'link', name);
  if (peerPods === undefined)
    return {
      reason: 'LinkOutdated',
      message: `${start} the link is from an earlier version; run ${command} again, with the same options`,
    };
  if (peerPods !== 'overlapping') return undefined;
  return {
    reason: 'NetworksOverlap',
    message: `${start} the two pod networks overlap; change one of them, and run ${command} again`,
  };
}

async function writeSlices(
  { observation, engine: { client } }: DividedSync,
  division: ClusterAssignment,
  contexts: readonly string[],
): Promise<void> {
  const { set } = observation;
  const api = client.resource(endpointSlices);
  const namespace = namespaceOf(set);
  const labelSelector = Object.entries(sliceLabelsOf(set))
    .map((label) => label.join('='))
    .join();
  const { items: existing } = await api.list({ namespace, labelSelector });
  const name = set.spec?.serviceName ?? '';
  const service =
    contexts.length > 0 &&
    (await client.resource(services).get({ namespace, name }).catch(ignoring(isNotFound)));
  const wanted = contexts.flatMap((context) =>
    service ? slicesFor(observation, { context, division, service, existing }) : [],
  );
  for (const old of existing.filter(
    (candidate) => !wanted.some((slice) => nameOf(slice) === nameOf(candidate)),
  ))
    await api.delete(namespacedName(old)).catch(ignoring(isNotFound));
  for (const slice of wanted) {
    const old = existing.find((other) => nameOf(other) === nameOf(slice));
    if (!old) await api.create(slice);
    else if (!jsonEqual(contentOf(old), contentOf(slice)))
      await api.update({ ...slice, metadata: { ...old.metadata, ...slice.metadata } });
  }
}

const contentOf = ({ endpoints, ports, metadata }: EndpointSlice) => [
  endpoints,
  ports ?? [],
  metadata.labels?.['kubernetes.io/service-name'],
  metadata.ownerReferences,
];
