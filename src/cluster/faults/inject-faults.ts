// Injects and heals faults through the API: writes the request into an annotation, and waits until
// the server has carried it out.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import {
  FAULT_REQUESTED,
  BREAKAGES,
  breakageAnnotation,
  breakageNames,
  breakagesOf,
  breakageState,
  FAULT_HEALING,
  NOT_RUNNING,
  type Breakage,
  type BreakageState,
} from '../../core/api/ordinal/breakage.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { nodes, persistentVolumeClaims, pods } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { parseObjectArguments, type NamedObject } from '../../core/client/object-words.ts';
import { poll } from '../../core/client/poll.ts';

const RESOURCES = [nodes, pods, persistentVolumeClaims] as unknown as readonly ResourceDefinition[];

/**
 * How long to wait for the server to handle a request. Turning off a node is slow, because its pods
 * are stopped first.
 */
const WAIT_MS_MAX = 60_000;
const POLL_MS = 50;

export interface FaultTarget extends NamedObject {
  readonly namespace?: string;
}

/** `unsupported`: this cluster cannot inject the fault, whatever the state of the target is. */
type Obstacle = 'unsupported' | 'not-running' | 'removed';

export class FaultRefused extends OrdinalError {
  readonly obstacle: Obstacle;

  constructor(obstacle: Obstacle, message: string) {
    super('ORD_BREAK', message);
    this.obstacle = obstacle;
  }
}

/** Parses targets such as `pod/web-1`, `node ordinal-1`. Throws OrdinalError `ORD_OBJECT`. */
export function parseFaultTargets(words: readonly string[], namespace: string): FaultTarget[] {
  return parseObjectArguments(words, RESOURCES).map((object) => placed(object, namespace));
}

/**
 * Resolves when all faults are injected. Throws StatusError for a missing target, and OrdinalError
 * for a fault that cannot be injected.
 */
export async function injectFaults(
  client: Client,
  targets: readonly FaultTarget[],
  wanted: readonly Breakage[],
): Promise<void> {
  for (const target of targets) assertFits(target, wanted);
  for (const target of targets) await assertRunsHere(client, target);
  // Break all targets concurrently, so that several nodes lose power at the same moment.
  for (const breakage of wanted) {
    const results = await Promise.allSettled(
      targets.map((target) => breakTarget(client, target, breakage)),
    );
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }
}

async function breakTarget(client: Client, target: FaultTarget, breakage: Breakage): Promise<void> {
  await write(client, target, { [breakageAnnotation(breakage)]: FAULT_REQUESTED });
  const state = await settled(client, target, breakage);
  if (breakage === 'kill' ? state === undefined : state?.phase === 'broken') return;
  await write(client, target, { [breakageAnnotation(breakage)]: null });
  const why = state?.refusal ?? 'the fault was removed in the meantime';
  const refused = why === NOT_RUNNING ? 'not-running' : 'unsupported';
  const obstacle = state?.refusal === undefined ? 'removed' : refused;
  throw new FaultRefused(obstacle, `cannot inject the fault into ${formatTarget(target)}: ${why}`);
}

/** Returns whether anything was broken. */
export async function healTarget(client: Client, target: FaultTarget): Promise<boolean> {
  const object = await read(client, target);
  const own = breakageNames.filter((name) => breakageState(object, name));
  if (own.length === 0) return false;
  const marks = own.map((breakage) => [breakageAnnotation(breakage), FAULT_HEALING]);
  await write(client, target, Object.fromEntries(marks));
  for (const breakage of own) await settled(client, target, breakage);
  return true;
}

export interface BrokenObject {
  readonly target: FaultTarget;
  readonly states: readonly BreakageState[];
}

/** Lists the objects with faults in all namespaces. */
export async function findObjectsWithFaults(client: Client): Promise<BrokenObject[]> {
  const lists = RESOURCES.map(async (resource) => {
    const { items } = await client.resource(resource).list();
    return items.flatMap((object): BrokenObject[] => {
      const states = breakagesOf(object);
      const target = placed({ resource, name: nameOf(object) }, namespaceOf(object));
      return states.length === 0 ? [] : [{ target, states }];
    });
  });
  return (await Promise.all(lists)).flat();
}

/** Throws OrdinalError unless these faults apply to the target's kind. */
function assertFits({ resource, name }: FaultTarget, wanted: readonly Breakage[]): void {
  const possible = breakageNames.filter((breakage) => BREAKAGES[breakage] === resource.kind);
  if (wanted.length > 0 && wanted.every((breakage) => possible.includes(breakage))) return;
  const ways = possible.map((breakage) => `--${breakage}`).join(' or ');
  const message = `specify the fault to inject into ${formatTarget({ resource, name })}: ${ways}`;
  throw new OrdinalError('ORD_BREAK', message);
}

const OUR_VERSION = /\+ordinal$/;

/**
 * Throws if a pod is not running, or if the target is a third-party node or runs on one, where no
 * controller would inject the fault.
 */
async function assertRunsHere(client: Client, target: FaultTarget): Promise<void> {
  const object = await read(client, target);
  if (target.resource.kind === 'PersistentVolumeClaim') return;
  const { spec, status } = object as KubernetesObject & {
    readonly spec?: { readonly nodeName?: string };
    readonly status?: { readonly phase?: string };
  };
  const isPod = target.resource.kind === 'Pod';
  if (isPod && status?.phase !== 'Running') {
    const message = `${formatTarget(target)} is not running: its phase is ${status?.phase ?? 'Pending'}`;
    throw new FaultRefused('not-running', message);
  }
  const name = isPod ? (spec?.nodeName ?? '') : target.name;
  const node = await client.resource(nodes).get({ name });
  if (OUR_VERSION.test(node.status?.nodeInfo?.kubeletVersion ?? '')) return;
  throw new FaultRefused(
    'unsupported',
    `cannot inject a fault into node/${name}: it is not a node of an embedded cluster`,
  );
}

/**
 * Waits until the server has injected or healed the fault, and returns the fault's state. Undefined
 * means that there is no fault.
 */
async function settled(
  client: Client,
  target: FaultTarget,
  breakage: Breakage,
): Promise<BreakageState | undefined> {
  const look = async () => {
    const object = await read(client, target).catch(ignoring(isNotFound));
    return object && breakageState(object, breakage);
  };
  const { last, timedOut } = await poll(
    look,
    (state) => state?.phase !== 'asked' && state?.phase !== 'mending',
    { timeoutMs: WAIT_MS_MAX, intervalMs: POLL_MS },
  );
  if (!timedOut) return last;
  throw new OrdinalError(
    'ORD_BREAK',
    `no controller handled the request for ${formatTarget(target)}`,
    {
      action: 'check that the controller `breakage` is running; `ordinal up` starts it by default',
    },
  );
}

function placed(object: NamedObject, namespace: string): FaultTarget {
  return object.resource.namespaced ? { ...object, namespace } : object;
}

const nameFor = ({ name, namespace }: FaultTarget) =>
  namespace === undefined ? { name } : { name, namespace };

const read = (client: Client, target: FaultTarget) =>
  client.resource(target.resource).get(nameFor(target));

async function write(
  client: Client,
  target: FaultTarget,
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  const body = { metadata: { annotations } };
  await client.resource(target.resource).patch(nameFor(target), { type: 'merge', body });
}

export function formatTarget({ resource, name }: NamedObject): string {
  const type = resource.kind === 'PersistentVolumeClaim' ? 'pvc' : resource.kind.toLowerCase();
  return `${type}/${name}`;
}
