// Warns if a changed ConfigMap or Secret does not reach running pods, because they read it only
// when they start and nothing restarts them.
import { requiredObjects } from '../../core/api/core/pod/required-objects.ts';
import type { ConfigMap, Pod, Secret } from '../../core/api/generated/types.ts';
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { pods } from '../../core/api/resources.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { asWarning } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { objectArguments } from './plan/command.ts';
import type { SetForecast } from './plan/forecast/forecast-set.ts';
import { readsOnlyAtStart, type ConfigKey } from './plan/forecast/start-time-config.ts';
import { writeText, type WriteStep } from './written.ts';

interface ObjectForecast extends Partial<SetForecast<string>> {
  readonly object: string;
  readonly namespace?: string;
  readonly fields: readonly FieldChange[];
}

interface Context {
  readonly client: Client;
  readonly write: WriteStep;
  /** The objects that are deleted together with the apply. */
  readonly pruned: readonly KubernetesObject[];
}

const SET_KINDS = ['StatefulSet', 'OrdinalSet'];
const KINDS_WITH_RESTART = [...SET_KINDS, 'Deployment', 'DaemonSet'];

/** Empty unless the object is a ConfigMap or a Secret. */
export function changedConfigKeys(live: KubernetesObject, wanted: KubernetesObject): ConfigKey[] {
  const { apiVersion, kind } = wanted;
  if (apiVersion !== 'v1' || (kind !== 'ConfigMap' && kind !== 'Secret')) return [];
  const [before, after] = [valuesOf(live), valuesOf(wanted)];
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key))
    .map((key) => ({ kind, name: nameOf(wanted), key, isRemoved: !after.has(key) }));
}

function valuesOf(object: KubernetesObject): Map<string, string> {
  const { data, binaryData } = object as ConfigMap;
  const values = new Map(Object.entries({ ...data, ...binaryData }));
  // Without a dry run, the API server has not merged these.
  for (const [key, text] of Object.entries((object as Secret).stringData ?? {}))
    values.set(key, Buffer.from(String(text)).toString('base64'));
  return values;
}

/**
 * Adds one warning for each workload that needs a restart, to the forecast of the last ConfigMap or
 * Secret that it reads. `changed` has the changed keys of each forecast.
 */
export async function withRestartWarnings<T extends ObjectForecast>(
  forecasts: readonly T[],
  changed: ReadonlyMap<T, readonly ConfigKey[]>,
  context: Context,
): Promise<T[]> {
  const added = new Map<T, string[]>();
  const warn = (forecast: T | undefined, text: string) =>
    forecast && added.set(forecast, [...(added.get(forecast) ?? []), text]);
  for (const namespace of new Set([...changed.keys()].map((config) => config.namespace ?? ''))) {
    const inNamespace = forecasts.filter((forecast) => forecast.namespace === namespace);
    const configs = inNamespace.filter((forecast) => changed.has(forecast));
    const configsOf = (pod: Pod) =>
      configs.filter((config) =>
        changed.get(config)?.some((key) => readsOnlyAtStart(pod.spec, key)),
      );
    try {
      for (const [path, own] of await runningPodsByWorkload(context.client, namespace)) {
        const name = workloadName(own[0]);
        const planned = inNamespace.find(({ object }) => object === name);
        const isPruned = context.pruned.some(
          (object) => `${object.kind}/${nameOf(object)}` === name,
        );
        const read = [...new Set(podsThatStay(own, planned).flatMap(configsOf))];
        const workload = read.length > 0 && !isPruned && (await readWorkload(context.client, path));
        // An operator decides itself when its pods restart.
        if (!workload || controllerOf(workload)) continue;
        const keys = configs.flatMap((config) => changed.get(config) ?? []);
        warn(read.at(-1), removedKeyWarning(workload, keys) ?? restartWarning(workload, read));
      }
    } catch (error) {
      warn(configs[0], `it is not known whether pods keep the old values: ${errorMessage(error)}`);
    }
  }
  return forecasts.map((forecast) => {
    const texts = added.get(forecast)?.map((text) => writeText(text, context.write));
    if (!texts) return forecast;
    const { notes = [], warnings = [] } = forecast;
    const concerns = texts.map((text) => asWarning('stale-config', text));
    return { ...forecast, notes: [...notes, ...concerns], warnings: [...warnings, ...concerns] };
  });
}

/** `Deployment/api`. Undefined if no `rollout restart` replaces the pod. */
function workloadName(pod: Pod | undefined): string | undefined {
  const { kind = '', name = '' } = (pod && controllerOf(pod)) ?? {};
  const hash = pod?.metadata.labels?.['pod-template-hash'];
  if (kind === 'ReplicaSet' && hash) return `Deployment/${name.slice(0, -hash.length - 1)}`;
  return KINDS_WITH_RESTART.includes(kind) ? `${kind}/${name}` : undefined;
}

/** The keys are the API paths of the workloads. */
async function runningPodsByWorkload(client: Client, namespace: string) {
  const list = await listAll(client.resource(pods), { namespace }).catch(
    ignoring(isNotFoundOrForbidden),
  );
  const byPath = new Map<string, Pod[]>();
  for (const pod of list?.items ?? []) {
    const [kind, name] = workloadName(pod)?.split('/') ?? [];
    if (!kind || !name || pod.status?.phase !== 'Running' || isTerminating(pod)) continue;
    const group = kind === 'OrdinalSet' ? `${ordinalSets.group}/${ordinalSets.version}` : 'apps/v1';
    const path = `/apis/${group}/namespaces/${namespace}/${kind.toLowerCase()}s/${encodeURIComponent(name)}`;
    byPath.set(path, [...(byPath.get(path) ?? []), pod]);
  }
  return byPath;
}

const readWorkload = async (client: Client, path: string) =>
  (await client.transport
    .request({ method: 'GET', path })
    .catch(ignoring(isNotFoundOrForbidden))) as KubernetesObject | undefined;

/** The pods that the workload's own change neither replaces nor removes. */
function podsThatStay(own: readonly Pod[], planned: ObjectForecast | undefined): readonly Pod[] {
  const { fields = [], stoppedPods = [], rollout } = planned ?? {};
  const changesTemplate = fields.some(({ field }) => field.startsWith('spec.template'));
  const resizesInPlace = rollout?.steps.some(({ does }) => does === 'resize') === true;
  const scalesToZero = fields.some(({ field, to }) => field === 'spec.replicas' && to === 0);
  if ((changesTemplate && !resizesInPlace) || scalesToZero) return [];
  return own.filter((pod) => !stoppedPods.includes(nameOf(pod)));
}

/** A restart would stop these pods for good. */
function removedKeyWarning(workload: KubernetesObject, keys: readonly ConfigKey[]) {
  const required = requiredObjects((workload as AnySet).spec?.template.spec);
  const removed = keys.find(
    ({ kind, name, key, isRemoved }) =>
      isRemoved &&
      required.some(
        (object) => object.kind === kind && object.name === name && object.keys.includes(key),
      ),
  );
  if (!removed) return undefined;
  const { kind, name, key } = removed;
  return `the pods of ${objectArguments(workload)[0]} need the key ${key} of ${kind.toLowerCase()}/${name}, and cannot start again without it; keep the key until their template no longer uses it`;
}

function restartWarning(workload: KubernetesObject, configs: readonly ObjectForecast[]): string {
  const target = objectArguments(workload);
  const names = configs.map(({ object }) => object.toLowerCase()).join(', ');
  // `ordinal` asks before it restarts a database whose data is not on its PVC.
  const program = SET_KINDS.includes(workload.kind) ? 'ordinal' : 'kubectl';
  const restart = quotedCommand(program, 'rollout', 'restart', ...target);
  const { type, rollingUpdate } = (workload as AnySet).spec?.updateStrategy ?? {};
  const holdsBack = type === 'OnDelete' || Number(rollingUpdate?.partition) > 0;
  const rest = holdsBack ? ', and then delete the pods that its updateStrategy holds back' : '';
  return `the pods of ${target[0]} keep the old values of ${names} until they restart; after the apply, run ${restart}${rest}`;
}
