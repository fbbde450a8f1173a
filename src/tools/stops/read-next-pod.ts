// Reads what shows whether the pod that replaces a running one would work.
import { requiredObjects, type RequiredObject } from '../../core/api/core/pod/required-objects.ts';
import type {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../core/api/generated/types.ts';
import {
  controllerOf,
  isObserved,
  nameOf,
  namespacedName,
  namespaceOf,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFound,
  isNotFoundOrForbidden,
} from '../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  configMaps,
  controllerRevisions,
  nodes,
  pods,
  secrets,
  statefulSets,
} from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { poll } from '../../core/client/poll.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import type { MemberBlueprint } from '../../core/volume-copy/plan/member.ts';
import { volumeOfClaim } from '../../core/volume-guard/guard.ts';
import { refusalOfNextPod } from './ask-admission.ts';
import { nextPodOfMember, podFrom } from './plan/next-admission.ts';
import { nodeObstacle } from './plan/next-pod.ts';
import type { StopFacts } from './plan/stop-facts.ts';

export interface RunningMember {
  /** Absent for the pod of any other workload. */
  readonly set?: AnySet | undefined;
  readonly member: MemberBlueprint & { readonly pod: Pod };
  /** The PVCs that the next pod gets with their present volumes. */
  readonly claims: readonly PersistentVolumeClaim[];
}

/** The controller needs a moment to notice a rollback that the user has just made. */
const OBSERVED_MS_MAX = 5000;

/** The warnings that each command has given, so that it does not repeat them for each member. */
const warned = new WeakMap<Client, Set<string>>();

/** What the user may not read is left out, and causes a warning. */
export async function readNextPodFacts(
  client: Client,
  running: RunningMember,
  { warn }: OperationContext,
): Promise<StopFacts> {
  const unlessForbidden = (what: string) => (error: unknown) => {
    if (!isForbidden(error)) throw error;
    const given = warned.get(client) ?? new Set();
    if (!given.has(what))
      warn(
        `you may not read ${what}, so it is not fully checked that a stopped pod can start again`,
      );
    warned.set(client, given.add(what));
    return undefined;
  };
  const facts = await readSuccession(client, running);
  const { pod, next } = facts;
  // A pod that names its node passes by the scheduler.
  const placement = running.member.template.spec?.nodeName
    ? undefined
    : await readPlacement(client, running).catch(unlessForbidden('Nodes or PersistentVolumes'));
  const configs = await readConfigs(client, requiredObjects(next?.spec), {
    namespace: namespaceOf(pod),
    onError: (error, kind) => unlessForbidden(`${kind}s`)(error),
  });
  // The spec of a running pod has what admission has added, so only a template can be asked about.
  const isAsked = next && controllerOf(pod) && running.member.template.spec !== pod.spec;
  const refusal = isAsked ? await refusalOfNextPod(client, next, pod) : undefined;
  return { ...facts, ...placement, configs, refusal };
}

interface ConfigSource {
  readonly namespace: string;
  /** Throws, or else the object gets no entry. */
  readonly onError: (error: unknown, kind: string) => undefined;
}

/** The Secrets and ConfigMaps by `KIND/NAME`. The missing ones are null. */
export async function readConfigs(
  client: Client,
  required: readonly RequiredObject[],
  { namespace, onError }: ConfigSource,
): Promise<Map<string, ConfigMap | null>> {
  const configs = new Map<string, ConfigMap | null>();
  for (const { kind, name } of required) {
    if (configs.has(`${kind}/${name}`)) continue;
    const resource: ResourceDefinition = kind === 'Secret' ? secrets : configMaps;
    const found = await client
      .resource(resource)
      .get({ namespace, name })
      .catch((error: unknown) => (isNotFound(error) ? null : onError(error, kind)));
    if (found !== undefined) configs.set(`${kind}/${name}`, found);
  }
  return configs;
}

/** The set is read again, because its rollout may have advanced since the command began. */
async function readSuccession(client: Client, running: RunningMember): Promise<StopFacts> {
  const { set: known, member, claims } = running;
  const { pod, template } = member;
  if (!known) return { pod, next: podFrom(template, pod) };
  const namespace = namespaceOf(known);
  const api = client.resource<AnySet>(known.kind === 'OrdinalSet' ? ordinalSets : statefulSets);
  const { last: live } = await poll(
    () => api.get(namespacedName(known)).catch(ignoring(isNotFoundOrForbidden)),
    (set) => !set?.status?.updateRevision || isObserved(set),
    { timeoutMs: OBSERVED_MS_MAX },
  );
  if (!live?.status?.updateRevision) return { pod, next: podFrom(template, pod) };
  const [podList, revisionList] = await Promise.all([
    listAll(client.resource(pods), { namespace }),
    listAll(client.resource(controllerRevisions), { namespace }).catch(ignoring(isForbidden)),
  ]);
  const observed = {
    pods: podList.items,
    revisions: revisionList?.items,
    claims,
    nowMs: systemClock.now(),
  };
  const planned = nextPodOfMember(live, pod, observed);
  const next = planned === null ? podFrom(template, pod) : planned;
  return { ...observed, pod, set: live, next };
}

async function readPlacement(client: Client, { member: { pod }, claims }: RunningMember) {
  const api = client.resource(nodes);
  const own = await api.get({ name: pod.spec?.nodeName ?? '' }).catch(ignoring(isNotFound));
  if (!own || !nodeObstacle(pod, own)) return undefined;
  const { items } = await listAll(api, {});
  const volumes = new Map<string, PersistentVolume>();
  for (const claim of claims) {
    const volume = await volumeOfClaim(client, claim);
    if (volume) volumes.set(nameOf(claim), volume);
  }
  return { nodes: items, volumes };
}
