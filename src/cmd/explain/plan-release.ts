// `ordinal plan --release`: what upgrading an installed Helm release to a chart would do.
import { selfDeletingFolder } from '../../cluster/host/lifecycle/self-deleting-folder.ts';
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { redact } from '../../tools/catalog/plan/hide-secrets.ts';
import { forecast, type Forecast, type ForecastOptions } from '../../tools/explain/forecast.ts';
import { withHelmConflicts } from '../../tools/explain/helm-conflicts.ts';
import { withInvalidObjects } from '../../tools/explain/helm-rejections.ts';
import { withKeptReplicas } from '../../tools/explain/helm-replicas.ts';
import { isHook } from '../../tools/lint/plan/application.ts';
import type { UpgradeEffect } from '../../tools/lint/plan/effect/effect.ts';
import { RECENT_HELM } from '../../tools/lint/plan/effect/helm-versions.ts';
import type { Acceptance, Finding } from '../../tools/lint/plan/finding.ts';
import { postponed, withForecastDeletions } from '../../tools/lint/plan/forecast-deletions.ts';
import { identityOf } from '../../tools/lint/plan/object-names.ts';
import {
  inputError,
  type ChartSource,
  type ProcessContextWithFolder,
} from '../../tools/lint/render/application-source.ts';
import { readRelease } from '../../tools/lint/render/installed-release.ts';
import { lintRelease } from '../../tools/lint/render/lint-in-cluster.ts';
import type { RenderedRelease } from '../../tools/lint/render/render-release.ts';
import {
  hasValues,
  resolveSources,
  type ApplicationFlags,
} from '../../tools/lint/render/resolve-sources.ts';
import { effectOnSet } from '../../tools/owners/plan/recreation.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { readConversion } from './converted-release.ts';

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
  const folder = selfDeletingFolder();
  try {
    const tools = { signal: untilInterrupted(), environment: process.env, folder: folder.path };
    const { namespace } = setting.cluster;
    const { current } = await resolveSources({ ...flags, namespace }, tools);
    if (current.kind !== 'chart') throw inputError('--release needs --chart');
    if (hasValues(flags)) warn(REUSES_VALUES);
    return await forecastUpgrade(await lintUpgrade(current, setting, tools), setting);
  } finally {
    folder.remove();
  }
}

async function lintUpgrade(chart: ChartSource, setting: Setting, tools: ProcessContextWithFolder) {
  const { cluster } = setting;
  const { client } = cluster;
  const installed = await readRelease(chart.release, cluster, tools);
  const conversion = await readConversion(client, chart.release, installed);
  // Helm 3 always merges on the client.
  const isOnServerWith = ([major] = RECENT_HELM) => installed.wasOnServer && major >= 4;
  const asApplied = async ({ objects: upgraded, helmVersion }: RenderedRelease) =>
    isOnServerWith(helmVersion)
      ? await withKeptReplicas(client, { previous: installed.objects, upgraded })
      : { previous: installed.objects, upgraded };
  const source = { ...chart, postRender: conversion?.postRender };
  const linted = await lintRelease(source, { ...setting, installed, asApplied }, tools);
  const { helmVersion = RECENT_HELM } = linted.result.change.renders;
  const postRenderer = conversion?.options(helmVersion[0]);
  if (postRenderer)
    warn(
      `the release has been converted, so this previews an upgrade with \`${postRenderer.join(' ')}\`; do not upgrade without that`,
    );
  const result = { ...linted.result, postRenderer };
  return { ...linted, result, chart, isOnServer: isOnServerWith(helmVersion) };
}

async function forecastUpgrade(
  {
    result,
    previous,
    upgraded,
    secrets,
    chart,
    isOnServer,
  }: Awaited<ReturnType<typeof lintUpgrade>>,
  { cluster: { client }, options, accepted }: Setting,
) {
  const applied = new Map(previous.map((object) => [identityOf(object), object]));
  const appliedOf = (object: KubernetesObject) => applied.get(identityOf(object));
  // Helm does not update the CRDs of a chart's crds folder, which are not in the release.
  const wanted = upgraded.filter(
    (object) =>
      !isHook(object) && (object.kind !== 'CustomResourceDefinition' || appliedOf(object)),
  );
  const isPrinted = (finding: Finding) => finding.accepted === undefined;
  const given = result.findings
    .filter(isPrinted)
    .flatMap(({ steps }) => steps.map(({ how, commands = [] }) => ({ how, commands })));
  const staying = new Set(wanted.map(identityOf));
  const { live, effect } = result.change;
  const dropped = previous.filter(
    (object) => !isHook(object) && !staying.has(identityOf(object)) && live.has(identityOf(object)),
  );
  const manifests = wanted.map((object) => managed(object, chart));
  const pruned = dropped.filter((object) => leavingOf(object, effect).change === 'delete');
  const forecasts = await withInvalidObjects(
    client,
    await forecast(client, manifests, { ...options, appliedOf, given, pruned, isOnServer }),
    { manifests, hooks: upgraded.filter(isHook), isOnServer },
  );
  const ofRules = withForecastDeletions(result, forecasts, accepted);
  const findings = forecasts.some(({ isInvalid }) => isInvalid)
    ? ofRules.map((one) => postponed(one, AFTER_REJECTIONS))
    : ofRules;
  const shown = forecasts.map((one) => ({
    ...withStepsOf(findings.filter(isPrinted), one),
    fields: hidden(one.fields, secrets),
    ...(one.refusal && { refusal: redact(one.refusal, secrets) }),
  }));
  return {
    result: { ...result, findings },
    forecasts: isOnServer ? await withHelmConflicts(client, shown, manifests) : shown,
    leaving: dropped.map((object) => leavingOf(object, effect)),
  };
}

const AFTER_REJECTIONS =
  'Correct the objects that would be rejected first, and then plan the upgrade again.';

/** Refers to the findings whose commands the forecast assumes. Without any, a refusal is final. */
function withStepsOf(findings: readonly Finding[], one: Forecast): Forecast {
  const { rollout, wayAround = [], ...rest } = one;
  // The findings have the steps for an object that is no set.
  if (!rollout) return one.object.startsWith('PersistentVolumeClaim/') ? rest : one;
  const [kind = '', name = ''] = one.object.split('/');
  const set = { apiVersion: '', kind, metadata: { name, namespace: one.namespace ?? '' } };
  const deleting = findings.filter(({ steps }) => {
    const commands = steps.flatMap((step) => step.commands ?? []);
    const { deletesSet, expandsSet } = effectOnSet(commands, set);
    return deletesSet || expandsSet;
  });
  if (deleting.length === 0) return one.change === 'refused' ? { ...rest, wayAround: [] } : one;
  const rules = [...new Set(deleting.map(({ rule }) => rule))].join(' and ');
  const how = `follow the commands of the finding ${rules}`;
  return { ...one, wayAround: [{ how, commands: [] }, ...wayAround] };
}

/** Helm gives this label and these annotations to all objects. */
function managed(object: KubernetesObject, { release, namespace }: ChartSource): KubernetesObject {
  const labels = { ...object.metadata.labels, 'app.kubernetes.io/managed-by': 'Helm' };
  const owner = { [HELM_RELEASE_NAME]: release, [HELM_RELEASE_NAMESPACE]: namespace };
  const annotations = { ...object.metadata.annotations, ...owner };
  return { ...object, metadata: { ...object.metadata, labels, annotations } };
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
