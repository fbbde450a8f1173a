// `ordinal plan --release`: what upgrading an installed Helm release to a chart would do.
import { selfDeletingFolder } from '../../cluster/host/lifecycle/self-deleting-folder.ts';
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { releaseRecordSelector } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { configMaps, secrets as secretResource } from '../../core/api/resources.ts';
import { decodeHelmRecord } from '../../core/archive/helm-record.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { redact } from '../../tools/catalog/plan/hide-secrets.ts';
import { forecast, type Forecast, type ForecastOptions } from '../../tools/explain/forecast.ts';
import { withHelmConflicts } from '../../tools/explain/helm-conflicts.ts';
import { isHook } from '../../tools/lint/plan/application.ts';
import type { UpgradeEffect } from '../../tools/lint/plan/effect/effect.ts';
import { RECENT_HELM } from '../../tools/lint/plan/effect/helm-versions.ts';
import type { Acceptance, Finding } from '../../tools/lint/plan/finding.ts';
import { withForecastDeletions } from '../../tools/lint/plan/forecast-deletions.ts';
import { identityOf } from '../../tools/lint/plan/object-names.ts';
import { inputError } from '../../tools/lint/render/application-source.ts';
import { lintRelease } from '../../tools/lint/render/lint-in-cluster.ts';
import {
  hasValues,
  resolveSources,
  type ApplicationFlags,
} from '../../tools/lint/render/resolve-sources.ts';
import { effectOnSet } from '../../tools/owners/plan/recreation.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export interface RemovedObject extends Pick<Forecast, 'object' | 'namespace' | 'fields'> {
  readonly change: 'delete' | 'keep';
}

interface Setting {
  readonly cluster: OpenCluster;
  readonly accepted: readonly Acceptance[];
  readonly options: ForecastOptions;
}

const REUSES_VALUES =
  'this previews `helm upgrade --reset-then-reuse-values`; without that flag, --set and --values make Helm forget the installed values';

export async function planRelease(flags: ApplicationFlags, setting: Setting) {
  const { cluster, options } = setting;
  const folder = selfDeletingFolder();
  try {
    const tools = { signal: untilInterrupted(), environment: process.env, folder: folder.path };
    const { current } = await resolveSources({ ...flags, namespace: cluster.namespace }, tools);
    if (current.kind !== 'chart') throw inputError('--release needs --chart');
    if (hasValues(flags)) warn(REUSES_VALUES);
    const { result, previous, upgraded, secrets } = await lintRelease(current, setting, tools);
    const applied = new Map(previous.map((object) => [identityOf(object), object]));
    const appliedOf = (object: KubernetesObject) => applied.get(identityOf(object));
    // Helm does not update the CRDs of a chart's crds folder, which are not in the release.
    const wanted = upgraded.filter(
      (object) =>
        !isHook(object) && (object.kind !== 'CustomResourceDefinition' || appliedOf(object)),
    );
    const printed = result.findings.filter(({ accepted }) => accepted === undefined);
    const given = printed.flatMap(({ steps }) =>
      steps.map(({ how, commands = [] }) => ({ how, commands })),
    );
    const staying = new Set(wanted.map(identityOf));
    const { live, effect } = result.change;
    const dropped = previous.filter(
      (object) =>
        !isHook(object) && !staying.has(identityOf(object)) && live.has(identityOf(object)),
    );
    const manifests = wanted.map(managed);
    const forecasts = await forecast(cluster.client, manifests, {
      ...options,
      appliedOf,
      given,
      pruned: dropped.filter((object) => leavingOf(object, effect).change === 'delete'),
    });
    const leaving = dropped.map((object) => leavingOf(object, effect));
    const shown = forecasts.map((one) => ({
      ...withStepsOf(printed, one),
      fields: hidden(one.fields, secrets),
    }));
    // Helm 3 always merges on the client.
    const [major] = result.change.renders.helmVersion ?? RECENT_HELM;
    const isOnServer = major >= 4 && (await wasAppliedOnServer(cluster, current.release));
    return {
      result: { ...result, findings: withForecastDeletions(result, forecasts, setting.accepted) },
      forecasts: isOnServer ? await withHelmConflicts(cluster.client, shown, manifests) : shown,
      leaving,
    };
  } finally {
    folder.remove();
  }
}

/** Helm 4 keeps the method of the newest revision. */
async function wasAppliedOnServer({ client, namespace }: OpenCluster, release: string) {
  const isSecret = !/^configmaps?$/.test(process.env['HELM_DRIVER'] ?? '');
  const selection = { namespace, labelSelector: releaseRecordSelector(release) };
  const { items } = isSecret
    ? await client.resource(secretResource).list(selection)
    : await client.resource(configMaps).list(selection);
  const versionOf = ({ metadata }: KubernetesObject) => Number(metadata.labels?.['version']);
  const [newest] = [...items].sort((left, right) => versionOf(right) - versionOf(left));
  const record = newest?.data?.['release'];
  return record !== undefined && decodeHelmRecord(record, { isSecret }).apply_method === 'ssa';
}

/** Refers to the findings whose commands the forecast assumes. Without any, a refusal is final. */
function withStepsOf(findings: readonly Finding[], one: Forecast): Forecast {
  const { rollout, wayAround = [], ...rest } = one;
  if (!rollout) return one;
  const [kind = '', name = ''] = one.object.split('/');
  const set = { apiVersion: '', kind, metadata: { name, namespace: one.namespace ?? '' } };
  const deleting = findings.filter(({ steps }) => {
    const commands = steps.flatMap((step) => step.commands ?? []);
    return effectOnSet(commands, set).deletesSet;
  });
  if (deleting.length === 0) return one.change === 'refused' ? { ...rest, wayAround: [] } : one;
  const rules = [...new Set(deleting.map(({ rule }) => rule))].join(' and ');
  const how = `follow the commands of the finding ${rules}`;
  return { ...one, wayAround: [{ how, commands: [] }, ...wayAround] };
}

/** Helm gives this label to all objects. */
function managed(object: KubernetesObject): KubernetesObject {
  const labels = { ...object.metadata.labels, 'app.kubernetes.io/managed-by': 'Helm' };
  return { ...object, metadata: { ...object.metadata, labels } };
}

function hidden(fields: readonly FieldChange[], secrets: readonly string[]): FieldChange[] {
  return fields.map((change) => {
    const text = JSON.stringify([change.from, change.to]);
    return redact(text, secrets) === text ? change : { ...change, from: '***', to: '***' };
  });
}

function leavingOf(object: KubernetesObject, effect: UpgradeEffect): RemovedObject {
  const isKept = /^(leave|update)$/.test(effect.outcomeOf(object)?.action ?? '');
  const namespace = namespaceOf(object);
  return {
    object: `${object.kind}/${nameOf(object)}`,
    ...(namespace !== '' && { namespace }),
    change: isKept ? 'keep' : 'delete',
    fields: [],
  };
}

export function removedObjectLine({ object, namespace, change }: RemovedObject): string {
  const place = namespace === undefined ? '' : ` in ${namespace}`;
  const fate = change === 'keep' ? 'is kept' : 'will be deleted';
  return `${object.toLowerCase()}${place} leaves the release, and ${fate}`;
}
