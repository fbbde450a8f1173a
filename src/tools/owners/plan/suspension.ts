// The field that suspends each kind of owner, and the patches and commands that set it. An
// annotation records that Ordinal has set it, so that a repeated command resumes the owner.
import { fnv32 } from '../../../core/api/meta/fnv.ts';
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { commandOf, commandLines } from '../../../core/base/pure/command.ts';
import { FLUX_KINDS } from './deployers.ts';

/** Something that creates or changes an application's objects by itself. */
export interface Owner {
  /** `Argo CD Application argocd/shop`. */
  readonly title: string;
  readonly role: 'deployer' | 'operator' | 'workload';
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** Its plural, as in paths. */
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  /** Undefined if the user may not read it. */
  readonly live: KubernetesObject | undefined;
  /**
   * The owner is known only from a label or annotation on the application, which the application's
   * users could have forged.
   */
  readonly isUnconfirmed?: boolean;
}

interface Switch {
  readonly path: readonly string[];
  readonly value: Json;
}

const inSpec = (field: string, value: Json = true): Switch => ({ path: ['spec', field], value });
const annotation = (key: string, value: string): Switch => ({
  path: ['metadata', 'annotations', key],
  value,
});
const NO_REPLICAS = inSpec('replicas', 0);

/**
 * The field or annotation that suspends each owner, by group and kind. A HorizontalPodAutoscaler
 * needs none, because it leaves a workload with zero replicas alone.
 */
const SWITCHES: Readonly<Record<string, Switch>> = {
  'kustomize.toolkit.fluxcd.io/Kustomization': inSpec('suspend'),
  'helm.toolkit.fluxcd.io/HelmRelease': inSpec('suspend'),
  'fluxcd.controlplane.io/ResourceSet': annotation('fluxcd.controlplane.io/reconcile', 'disabled'),
  // An annotation is used, because a parent Application would revert a changed sync policy, but
  // keeps an added annotation.
  'argoproj.io/Application': annotation('argocd.argoproj.io/skip-reconcile', 'true'),
  'keda.sh/ScaledObject': annotation('autoscaling.keda.sh/paused', 'true'),
  'postgresql.cnpg.io/Cluster': annotation('cnpg.io/reconciliationLoop', 'disabled'),
  'elasticsearch.k8s.elastic.co/Elasticsearch': annotation('eck.k8s.elastic.co/managed', 'false'),
  'postgres-operator.crunchydata.com/PostgresCluster': inSpec('paused'),
  'monitoring.coreos.com/Prometheus': inSpec('paused'),
  'kafka.strimzi.io/Kafka': annotation('strimzi.io/pause-reconciliation', 'true'),
  'k8s.mariadb.com/MariaDB': inSpec('suspend'),
  'apps.ordinal.dev/OrdinalSet': NO_REPLICAS,
  'apps/StatefulSet': NO_REPLICAS,
  'apps/Deployment': NO_REPLICAS,
  'batch/CronJob': inSpec('suspend'),
  'batch/Job': inSpec('suspend'),
};

/** Flux reverts the changes of kubectl's own field managers, but not those of this one. */
export const FIELD_MANAGER = 'flux-client-side-apply';
/**
 * An annotation prefix that is followed by the purpose. The value is the owner's earlier
 * `replicas`, if any.
 */
const SUSPENDED_FOR = 'suspended-for.ordinal.dev/';
const NAME_LENGTH_MAX = 63;

/**
 * Why an owner is suspended. One owner may be suspended by several commands at once, each for
 * different PVCs.
 */
export interface SuspensionPurpose {
  readonly command: 'restore' | 'reassign';
  readonly namespace: string;
  readonly claims: readonly string[];
}

function keysOf({ command, namespace, claims }: SuspensionPurpose): string[] {
  return claims.map((claim) => {
    const name = `${command}.${namespace}.${claim}`;
    const digest = fnv32(name).toString(16);
    const short = `${name.slice(0, NAME_LENGTH_MAX - digest.length)}${digest}`;
    return SUSPENDED_FOR + (name.length > NAME_LENGTH_MAX ? short : name);
  });
}

const switchOf = ({ group, kind }: Owner) => SWITCHES[`${group}/${kind}`];
const annotationsOf = ({ live }: Owner) => live?.metadata.annotations ?? {};

const descend = (value: unknown, key: string) => (isJsonObject(value) ? value[key] : undefined);
const wrap = (inner: Json, key: string): Json => ({ [key]: inner });

/** The merge patches that pause an operator's object, and that return it to what it is now. */
export function pausePatchesOf(object: KubernetesObject) {
  const found = SWITCHES[`${object.apiVersion.split('/')[0]}/${object.kind}`];
  if (!found) return undefined;
  const { path, value } = found;
  const present = path.reduce(descend, object as unknown as Json | undefined) ?? null;
  const suspend = path.reduceRight(wrap, value);
  const resume = path.reduceRight(wrap, present);
  return { isPaused: present === value, suspend, resume };
}

function valueOf(owner: Owner): Json | undefined {
  return switchOf(owner)?.path.reduce(descend, owner.live as unknown as Json | undefined);
}

/** Why zero replicas would harm a set, and the command that prevents that. */
export function scaleDownHarm(owner: Owner): { harm: string; remedy: string } | undefined {
  if (switchOf(owner) !== NO_REPLICAS) return undefined;
  const { spec } = (owner.live ?? {}) as Partial<AnySet>;
  const remedy = (change: object) => lines([argumentsOf(owner, { spec: change })]);
  const { whenScaled } = spec?.persistentVolumeClaimRetentionPolicy ?? {};
  if (whenScaled === 'Delete' && spec?.volumeClaimTemplates?.length) {
    return {
      harm: 'delete the PVCs of its members (whenScaled: Delete)',
      remedy: remedy({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } }),
    };
  }
  if (!spec?.hooks?.leave) return undefined;
  return {
    harm: 'make all its members leave the database (hooks.leave)',
    remedy: remedy({ hooks: { leave: null } }),
  };
}

export const canSuspend = (owner: Owner) => switchOf(owner) !== undefined;
export const isSuspended = (owner: Owner) =>
  canSuspend(owner) && valueOf(owner) === switchOf(owner)?.value;
export const isSuspendedFor = (owner: Owner, purpose: SuspensionPurpose) =>
  keysOf(purpose).some((key) => key in annotationsOf(owner));

const recordsOf = (owner: Owner) =>
  Object.keys(annotationsOf(owner)).filter((key) => key.startsWith(SUSPENDED_FOR));
const removalOf = (keys: readonly string[]) => Object.fromEntries(keys.map((key) => [key, null]));

/** True if a command of Ordinal has suspended it, and may resume it. */
export const isSuspendedByOrdinal = (owner: Owner) =>
  isSuspended(owner) && recordsOf(owner).length > 0;

/**
 * The value that resumes the owner. Only a valid replica count is taken from the annotation,
 * because others can edit it.
 */
function earlierValue(owner: Owner): Json {
  if (switchOf(owner) !== NO_REPLICAS) return null;
  const recorded = isSuspended(owner) ? annotationsOf(owner)[recordsOf(owner)[0] ?? ''] : undefined;
  const replicas = Number(recorded ?? valueOf(owner));
  return Number.isSafeInteger(replicas) && replicas > 0 ? replicas : 1;
}

type Patch = { metadata?: { annotations?: object } };

function patchOf(owner: Owner, value: Json | undefined, annotations?: object): Patch {
  const patch = (
    value === undefined ? {} : switchOf(owner)!.path.reduceRight(wrap, value)
  ) as Patch;
  if (!annotations) return patch;
  return {
    ...patch,
    metadata: { annotations: { ...patch.metadata?.annotations, ...annotations } },
  };
}

export function suspendPatch(owner: Owner, purpose: SuspensionPurpose): Patch {
  const record = JSON.stringify(earlierValue(owner) ?? true);
  // Somebody has resumed the owner by hand, so the records that it still has mean nothing.
  const stale = isSuspended(owner) ? {} : removalOf(recordsOf(owner));
  const own = Object.fromEntries(keysOf(purpose).map((key) => [key, record]));
  return patchOf(owner, switchOf(owner)!.value, { ...stale, ...own });
}

/** The other purposes, such as other PVCs, for which the owner has to stay suspended. */
export const otherPurposesOf = (owner: Owner, purpose: SuspensionPurpose) =>
  recordsOf(owner)
    .filter((key) => !keysOf(purpose).includes(key))
    .map((key) => key.slice(SUSPENDED_FOR.length));

export function resumePatch(owner: Owner, purpose: SuspensionPurpose): Patch {
  const own = keysOf(purpose).filter((key) => key in annotationsOf(owner));
  const resumes = isSuspended(owner) && own.length > 0 && own.length === recordsOf(owner).length;
  return patchOf(owner, resumes ? earlierValue(owner) : undefined, removalOf(own));
}

function argumentsOf({ resource, group, namespace, name }: Owner, patch: object): string[] {
  const manager = Object.values(FLUX_KINDS).some((kind) => kind.group === group)
    ? ['--field-manager', FIELD_MANAGER]
    : [];
  const object = [`${resource}.${group}`, name, '-n', namespace];
  return ['patch', ...object, '--type', 'merge', ...manager, '-p', JSON.stringify(patch)];
}

const suspendArguments = (owner: Owner) =>
  argumentsOf(owner, patchOf(owner, switchOf(owner)!.value));

/** The kubectl arguments that resume the owner. */
export function resumeArguments(owner: Owner): string[] {
  const annotations = recordsOf(owner).length > 0 ? removalOf(recordsOf(owner)) : undefined;
  return argumentsOf(owner, patchOf(owner, earlierValue(owner), annotations));
}

/** Each command has a line of its own, so that it can be pasted. */
const lines = (commands: readonly string[][]) =>
  `${commandLines(commands.map((args) => commandOf('kubectl', ...args)))}\n`;

export const suspendCommands = (owners: readonly Owner[]) => lines(owners.map(suspendArguments));

/**
 * The commands that resume the owners. They are in reverse order, so that a workload is scaled up
 * before its owner reconciles it.
 */
export const resumeCommands = (owners: readonly Owner[]) =>
  lines(owners.toReversed().map(resumeArguments));
