// Reads a release as Helm has stored it in a cluster.
import { releaseRecordSelector } from '../../../core/api/meta/helm-release.ts';
import {
  finishCommandOf,
  isPending,
  PENDING_ADVICE,
  pendingText,
  releaseStateOf,
  revisionOfRecord,
} from '../../../core/api/meta/helm-state.ts';
import type { JsonObject, KubernetesObject } from '../../../core/api/meta/object.ts';
import { configMaps, secrets } from '../../../core/api/resources.ts';
import { decodeHelmRecord, type HelmRecord } from '../../../core/archive/helm-record.ts';
import { quoted, quotedCommand } from '../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { inputError, type ProcessContext } from './application-source.ts';
import { objectsOfRelease, withNamespaces } from './render-source.ts';

export interface InstalledRelease {
  /** With hooks. */
  readonly objects: readonly KubernetesObject[];
  /** The values that the user supplied. */
  readonly values: JsonObject;
  readonly revision: number;
  /** Higher than `revision` after a failed upgrade. */
  readonly lastRevision: number;
  /** Helm 4 keeps the method of the newest revision. */
  readonly wasOnServer: boolean;
  /** The installed chart or its values name the kind OrdinalSet, so no post-renderer is needed. */
  readonly knowsOrdinalSets: boolean;
}

/** The revision from which `helm upgrade` starts: the deployed one, even after a failed upgrade. */
export async function readRelease(
  name: string,
  { client, namespace }: OpenCluster,
  { environment }: ProcessContext,
): Promise<InstalledRelease> {
  const selection = { namespace, labelSelector: releaseRecordSelector(name) };
  const isInConfigMaps = /^configmaps?$/.test(environment['HELM_DRIVER'] ?? '');
  const { items } = isInConfigMaps
    ? await client.resource(configMaps).list(selection)
    : await client.resource(secrets).list(selection);
  const state = releaseStateOf(items);
  if (state && isPending(state)) {
    const action = `${PENDING_ADVICE}: ${quoted(finishCommandOf(state))}`;
    throw inputError(`the Helm release ${name} cannot be upgraded: ${pendingText(state)}`, action);
  }
  const all = [...items].toSorted(
    (left, right) => revisionOfRecord(right) - revisionOfRecord(left),
  );
  const revisions = all.filter(({ metadata }) =>
    /^(deployed|failed)$/.test(metadata.labels?.['status'] ?? ''),
  );
  const deployed = revisions.find(({ metadata }) => metadata.labels?.['status'] === 'deployed');
  const base = deployed ?? revisions[0];
  const text = base?.data?.['release'];
  if (!base || text === undefined) {
    const action = `check its name and -n with ${quotedCommand('helm', 'list', '--all-namespaces')}`;
    throw inputError(`there is no Helm release ${name} in namespace ${namespace}`, action);
  }
  const record = decodeHelmRecord(text, { isSecret: !isInConfigMaps });
  const { manifest = '', hooks = [] } = record;
  const values = (record.config ?? {}) as JsonObject;
  const texts = [manifest, ...hooks.map((hook) => hook.manifest)].join('\n---\n');
  const newest = all[0]?.data?.['release'] ?? text;
  const { apply_method: method } =
    newest === text ? record : decodeHelmRecord(newest, { isSecret: !isInConfigMaps });
  const objects = withNamespaces(objectsOfRelease(texts, name), namespace);
  return {
    objects,
    values,
    wasOnServer: method === 'ssa',
    knowsOrdinalSets: textsOf(record).some((source) => source.includes('OrdinalSet')),
    revision: revisionOfRecord(base),
    lastRevision: revisionOfRecord(revisions[0] ?? base),
  };
}

const textsOf = ({ chart, config }: HelmRecord) => [
  JSON.stringify([config, chart?.values]),
  ...(chart?.templates ?? []).map(({ data }) => Buffer.from(data ?? '', 'base64').toString()),
];
