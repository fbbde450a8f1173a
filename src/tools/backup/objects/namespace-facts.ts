// What the backup of one application records about its namespace: the labels, which a restore gives
// to a new namespace, and the names of the objects that the user has to apply again.
import {
  controllerOf,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isNotFoundOrForbidden,
  StatusError,
} from '../../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { SCRATCH_LABEL } from '../../../core/api/ordinal/restore-marks.ts';
import {
  cronJobs,
  daemonSets,
  horizontalPodAutoscalers,
  ingresses,
  limitRanges,
  resourceQuotas,
} from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { deployments, namespaces, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { damagedBackupError, NAMESPACE_FILE } from '../format/backup-format.ts';
import { isBackedUp } from './stored-objects.ts';

export interface NamespaceFacts {
  /** Absent if they could not be read. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** `CronJob/backup`: objects of the namespace that are not in the backup. */
  readonly others: readonly string[];
}

/**
 * The kinds whose objects are recorded by name. Users would not notice that they are missing,
 * because no pod of the restored application fails without them.
 */
const NOTED_KINDS = [
  cronJobs,
  resourceQuotas,
  limitRanges,
  deployments,
  daemonSets,
  statefulSets,
  ordinalSets,
  ingresses,
  horizontalPodAutoscalers,
] as readonly ResourceDefinition[];

/**
 * Namespace labels that are not stored. The cluster sets the name label itself, and the scratch
 * label would allow a verification to empty the namespace.
 */
const UNSTORED_LABELS = ['kubernetes.io/metadata.name', SCRATCH_LABEL];

export async function readNamespaceFacts(
  client: Client,
  { namespace, stored }: { namespace: string; stored: readonly KubernetesObject[] },
): Promise<NamespaceFacts> {
  const uids = new Set(stored.map(uidOf));
  const others = (await notedObjects(client, namespace)).filter(
    (object) => !uids.has(uidOf(object)),
  );
  return { labels: await labelsOfNamespace(client, namespace), others: others.map(wordFor) };
}

/** Undefined if the namespace is missing or hidden. */
async function labelsOfNamespace(client: Client, name: string) {
  const found = await client
    .resource(namespaces)
    .get({ name })
    .catch(ignoring(isNotFoundOrForbidden));
  return found && storedLabels(found.metadata.labels ?? {});
}

/**
 * Returns the objects and labels that the namespace had at backup time but lacks now, as far as
 * this user can see.
 */
export async function missingFromNamespace(
  client: Client,
  namespace: string,
  facts: NamespaceFacts,
) {
  const objects = facts.others.length > 0 ? await notedObjects(client, namespace) : [];
  const present = new Set(objects.map(wordFor));
  const labels = await labelsOfNamespace(client, namespace);
  const lost = Object.entries(facts.labels ?? {}).filter(([key]) => labels && !(key in labels));
  return [
    ...lost.map(([key, value]) => `the label ${key}=${value}`),
    ...facts.others.filter((word) => !present.has(word)),
  ];
}

export function parseNamespaceFacts(text: string, backup: string): NamespaceFacts {
  try {
    const { labels, others } = JSON.parse(text) as NamespaceFacts;
    return { labels: labels && storedLabels(labels), others: others.map(String) };
  } catch {
    throw damagedBackupError(backup, NAMESPACE_FILE, 'is not valid');
  }
}

export const storedLabels = (labels: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => !UNSTORED_LABELS.includes(key)));

const wordFor = (object: KubernetesObject) => `${object.kind}/${nameOf(object)}`;

/**
 * Lists the objects of `NOTED_KINDS`, one kind at a time, because each parallel request would cost
 * another TLS handshake.
 */
async function notedObjects(client: Client, namespace: string): Promise<KubernetesObject[]> {
  const found: KubernetesObject[] = [];
  const unlessRefused = ignoring((error) => error instanceof StatusError);
  for (const kind of NOTED_KINDS) {
    const list = await listAll(client.resource(kind), { namespace }).catch(unlessRefused);
    found.push(...(list?.items ?? []));
  }
  return found.filter((object) => isBackedUp(object) && !controllerOf(object));
}
