// The field that suspends each kind of owner, and the patches and commands that set it. An
// annotation records that Ordinal has set it, so that a repeated command resumes the owner.
import { isJsonObject, type Json, type KubernetesObject } from '../../api/meta/object.ts';
import { shellQuote } from '../../base/pure/shell-words.ts';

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

/** By group and kind. A HorizontalPodAutoscaler needs none: it leaves zero replicas alone. */
const SWITCHES: Readonly<Record<string, Switch>> = {
  'kustomize.toolkit.fluxcd.io/Kustomization': inSpec('suspend'),
  'helm.toolkit.fluxcd.io/HelmRelease': inSpec('suspend'),
  // A parent Application would put a changed sync policy back, but keeps an added annotation.
  'argoproj.io/Application': annotation('argocd.argoproj.io/skip-reconcile', 'true'),
  'keda.sh/ScaledObject': annotation('autoscaling.keda.sh/paused', 'true'),
  'postgresql.cnpg.io/Cluster': annotation('cnpg.io/reconciliationLoop', 'disabled'),
  'elasticsearch.k8s.elastic.co/Elasticsearch': annotation('eck.k8s.elastic.co/managed', 'false'),
  'postgres-operator.crunchydata.com/PostgresCluster': inSpec('paused'),
  'monitoring.coreos.com/Prometheus': inSpec('paused'),
  'k8s.mariadb.com/MariaDB': inSpec('suspend'),
  'apps.ordinal.dev/OrdinalSet': NO_REPLICAS,
  'apps/StatefulSet': NO_REPLICAS,
  'apps/Deployment': NO_REPLICAS,
  'batch/CronJob': inSpec('suspend'),
  'batch/Job': inSpec('suspend'),
};

/** Flux reverts the changes of kubectl's own field managers, but not those of this one. */
export const FIELD_MANAGER = 'flux-client-side-apply';
/** The namespace in which Ordinal works follows. Its value is the earlier `replicas`, if any. */
const SUSPENDED_FOR = 'suspended-for.ordinal.dev/';

const switchOf = ({ group, kind }: Owner) => SWITCHES[`${group}/${kind}`];
const annotationsOf = ({ live }: Owner) => live?.metadata.annotations ?? {};

function valueOf(owner: Owner): Json | undefined {
  const descend = (value: unknown, key: string) => (isJsonObject(value) ? value[key] : undefined);
  return switchOf(owner)?.path.reduce(descend, owner.live as unknown as Json | undefined);
}

export const canSuspend = (owner: Owner) => switchOf(owner) !== undefined;
export const isSuspended = (owner: Owner) =>
  canSuspend(owner) && valueOf(owner) === switchOf(owner)?.value;
export const isSuspendedFor = (owner: Owner, namespace: string) =>
  SUSPENDED_FOR + namespace in annotationsOf(owner);

/** The namespaces for which Ordinal has suspended the owner. */
const suspendedFor = (owner: Owner) =>
  Object.keys(annotationsOf(owner))
    .filter((key) => key.startsWith(SUSPENDED_FOR))
    .map((key) => key.slice(SUSPENDED_FOR.length));

/** True if another run of Ordinal has suspended it, and would resume it during this one. */
export const isSuspendedForOthers = (owner: Owner, namespace: string) =>
  !isSuspendedFor(owner, namespace) && suspendedFor(owner).length > 0;

/** Only a number of replicas is taken from the record, which others can edit. */
function earlierValue(owner: Owner): Json {
  if (switchOf(owner) !== NO_REPLICAS) return null;
  const recorded = annotationsOf(owner)[SUSPENDED_FOR + owner.namespace];
  const replicas = Number(recorded ?? valueOf(owner));
  return Number.isSafeInteger(replicas) && replicas > 0 ? replicas : 1;
}

type Patch = { metadata?: { annotations?: object } };

function patchOf(owner: Owner, value: Json | undefined, annotations?: object): Patch {
  const wrap = (inner: Json, key: string): Json => ({ [key]: inner });
  const patch = (
    value === undefined ? {} : switchOf(owner)!.path.reduceRight(wrap, value)
  ) as Patch;
  if (!annotations) return patch;
  return {
    ...patch,
    metadata: { annotations: { ...patch.metadata?.annotations, ...annotations } },
  };
}

export function suspendPatch(owner: Owner, namespace: string): object {
  const record = { [SUSPENDED_FOR + namespace]: JSON.stringify(earlierValue(owner) ?? true) };
  return patchOf(owner, switchOf(owner)!.value, record);
}

/** The owner stays suspended while a command in another namespace still needs that. */
export function resumePatch(owner: Owner, namespace: string): object {
  const isLast = suspendedFor(owner).every((one) => one === namespace);
  const record = { [SUSPENDED_FOR + namespace]: null };
  return patchOf(owner, isLast ? earlierValue(owner) : undefined, record);
}

function commandOf({ resource, group, namespace, name }: Owner, patch: object): string {
  const manager = group.endsWith('.fluxcd.io') ? ` --field-manager ${FIELD_MANAGER}` : '';
  const body = shellQuote(JSON.stringify(patch));
  return `kubectl patch ${resource}.${group} ${name} -n ${namespace} --type merge${manager} -p ${body}`;
}

const suspendCommand = (owner: Owner) => commandOf(owner, patchOf(owner, switchOf(owner)!.value));

function resumeCommand(owner: Owner): string {
  const records = suspendedFor(owner).map((one) => [SUSPENDED_FOR + one, null] as const);
  const annotations = records.length > 0 ? Object.fromEntries(records) : undefined;
  return commandOf(owner, patchOf(owner, earlierValue(owner), annotations));
}

/** Each command has a line of its own, so that it can be pasted. */
const lines = (commands: readonly string[]) => `\n${commands.map((one) => `  ${one}\n`).join('')}`;

export const suspendCommands = (owners: readonly Owner[]) => lines(owners.map(suspendCommand));

/** In the reverse order, so that a workload is scaled up before its owner looks at it. */
export const resumeCommands = (owners: readonly Owner[]) =>
  lines(owners.toReversed().map(resumeCommand));
