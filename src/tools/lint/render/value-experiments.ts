// For each change that advice recommends: the chart values that might make the change, and a test
// of whether the rendered objects have it.
import type {
  Container,
  Deployment,
  PodDisruptionBudget,
  PodSpec,
} from '../../../core/api/generated/types.ts';
import { nameOf, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { WantedChange } from '../../catalog/plan/wanted-change.ts';

/** A value of the chart. Its default is undefined if only a template mentions it. */
export interface ChartValue {
  readonly path: string;
  readonly initial: Json | undefined;
}

type Objects = readonly KubernetesObject[];

export interface Experiment {
  /** The attempts to make with this value. Each is a list of `--set` arguments. */
  attemptsWith(value: ChartValue): string[][];
  isMade(rendered: Objects, unchanged: Objects): boolean;
}

/** The size to try for a chart in which setting a size enables persistence. */
const SIZE = '8Gi';

/**
 * Finds a workload by its name alone, because enabling persistence may turn a Deployment into a
 * StatefulSet.
 */
function workloadIn(objects: Objects, object: string) {
  const name = object.slice(object.indexOf('/') + 1);
  return objects.find(
    (candidate) =>
      /^(Deployment|StatefulSet|OrdinalSet)$/.test(candidate.kind) && nameOf(candidate) === name,
  ) as (AnySet & Deployment) | undefined;
}

const podIn = (objects: Objects, object: string): Partial<PodSpec> =>
  workloadIn(objects, object)?.spec?.template?.spec ?? {};

/** The mounts of PVCs that the chart creates, with their containers. */
function claimMountsIn(objects: Objects, object: string) {
  const { volumeClaimTemplates: templates } = workloadIn(objects, object)?.spec ?? {};
  const { containers, volumes } = podIn(objects, object);
  const created = objects.filter(({ kind }) => kind === 'PersistentVolumeClaim').map(nameOf);
  const names = [
    ...(templates ?? []).map(({ metadata }) => metadata?.name),
    ...(volumes ?? [])
      .filter((volume) => created.includes(volume.persistentVolumeClaim?.claimName ?? ''))
      .map(({ name }) => name),
  ];
  return (containers ?? []).flatMap((container) =>
    (container.volumeMounts ?? [])
      .filter(({ name }) => names.includes(name))
      .map(({ mountPath }) => ({ container, path: mountPath.replace(/\/$/, '') })),
  );
}

/** The containers that mount a PVC, or else the first container. */
function serversIn(objects: Objects, object: string): readonly Container[] {
  const withClaims = claimMountsIn(objects, object).map(({ container }) => container);
  return withClaims.length > 0 ? withClaims : (podIn(objects, object).containers ?? []).slice(0, 1);
}

const isText = (initial: Json | undefined) => typeof initial !== 'object' || initial === null;
const isMapping = (initial: Json | undefined) =>
  initial === undefined || typeof initial === 'object';

/**
 * Proposes `--set` arguments for a chart value whose name ends with `field`, or for `field` inside
 * a mapping whose name matches `parent`.
 */
const setting =
  (field: string, text: string | number, parent?: RegExp) =>
  ({ path, initial }: ChartValue): string[][] => {
    if (path.toLowerCase().endsWith(field.toLowerCase())) return [[`${path}=${text}`]];
    return parent?.test(path) && isMapping(initial) ? [[`${path}.${field}=${text}`]] : [];
  };

const switchingOn =
  (topic: RegExp) =>
  ({ path, initial }: ChartValue): string[][] =>
    topic.test(path) && isText(initial) ? [[`${path}=true`]] : [];

function persistence(object: string, file: string | undefined): Experiment {
  const topic = /persist|storage|pvc|volume/i;
  return {
    attemptsWith({ path, initial }) {
      const isOther = /log(s|ging)?\b|backup|audit|cache|plugin|permission|retention|wal\b/i;
      if (!topic.test(path) || isOther.test(path.split('.').slice(-3).join('.'))) return [];
      if (!isText(initial)) return [];
      if (/(enabled?|create|persistence|persistent|pvc)$/i.test(path)) return [[`${path}=true`]];
      if (!/size$/i.test(path) || initial) return [];
      const size = `${path}=${SIZE}`;
      return [[size], [`${path.replace(/[^.]*$/, 'enabled')}=true`, size]];
    },
    isMade(rendered, unchanged) {
      const known = claimMountsIn(unchanged, object).map(({ path }) => path);
      return claimMountsIn(rendered, object).some(
        ({ path }) => !known.includes(path) && (file?.startsWith(`${path}/`) ?? true),
      );
    },
  };
}

const recreateStrategy = (object: string): Experiment => ({
  attemptsWith({ path, initial }) {
    if (/strategy\.?type$/i.test(path) && !path.endsWith('.type')) return [[`${path}=Recreate`]];
    if (!/strategy$/i.test(path)) return [];
    const type = `${path}.type=Recreate`;
    return [
      ...(isMapping(initial) ? [[type], [type, `${path}.rollingUpdate=null`]] : []),
      ...(isText(initial) ? [[`${path}=Recreate`]] : []),
    ];
  },
  isMade(rendered) {
    const { type, rollingUpdate } = workloadIn(rendered, object)?.spec?.strategy ?? {};
    // The API server rejects `Recreate` together with `rollingUpdate`.
    return type === 'Recreate' && !rollingUpdate;
  },
});

function oneEviction(object: string): Experiment {
  const budgetIn = (objects: Objects) =>
    objects.find(
      (other): other is PodDisruptionBudget =>
        `${other.kind.toLowerCase()}/${nameOf(other)}` === object,
    );
  return {
    attemptsWith({ path, initial }) {
      if (!/(pdb|disruptionbudget)$/i.test(path) || !isMapping(initial)) return [];
      const one = `${path}.maxUnavailable=1`;
      return [
        [one],
        [one, `${path}.minAvailable=null`],
        [`${path}.enabled=false`],
        [`${path}.create=false`],
      ];
    },
    isMade(rendered, unchanged) {
      const budget = budgetIn(rendered);
      if (!budget) return rendered.length === unchanged.length - 1;
      return (
        String(budget.spec?.maxUnavailable) === '1' && (budget.spec?.minAvailable ?? null) === null
      );
    },
  };
}

export function experimentFor(wanted: WantedChange): Experiment {
  const { object } = wanted;
  const onServers = (has: (container: Container) => unknown) => (rendered: Objects) =>
    serversIn(rendered, object).some(has);
  switch (wanted.change) {
    case 'persistence':
      return persistence(object, wanted.path);
    case 'recreate-strategy':
      return recreateStrategy(object);
    case 'one-eviction':
      return oneEviction(object);
    case 'fs-group-policy':
      return {
        attemptsWith: setting('fsGroupChangePolicy', 'OnRootMismatch', /securityContext(\.pod)?$/i),
        isMade: (rendered) =>
          podIn(rendered, object).securityContext?.fsGroupChangePolicy === 'OnRootMismatch',
      };
    case 'parallel-start':
      return {
        attemptsWith: setting('podManagementPolicy', 'Parallel'),
        isMade: (rendered) =>
          workloadIn(rendered, object)?.spec?.podManagementPolicy === 'Parallel',
      };
    case 'readiness-probe':
      return {
        attemptsWith: switchingOn(/readiness\w*\.?enabled$/i),
        isMade: onServers((container) => container.readinessProbe),
      };
    case 'startup-probe':
      return {
        attemptsWith: switchingOn(/startup\w*\.?enabled$/i),
        isMade: onServers((container) => container.startupProbe),
      };
    case 'interrupt-hook':
      return {
        attemptsWith: setting('preStop.exec.command', '{sh,-c,kill -INT 1}', /lifecycle(hooks)?$/i),
        isMade: onServers(
          (container) => container.lifecycle?.preStop?.exec?.command?.at(-1) === 'kill -INT 1',
        ),
      };
    case 'replicas':
      return {
        attemptsWith: ({ path }) =>
          /(replica(s|count)|clustersize)$/i.test(path) ? [[`${path}=${wanted.value}`]] : [],
        isMade: (rendered) => workloadIn(rendered, object)?.spec?.replicas === wanted.value,
      };
    default:
      return {
        attemptsWith: setting('runAsUser', wanted.value, /securityContext$/i),
        isMade(rendered) {
          const { runAsUser } = podIn(rendered, object).securityContext ?? {};
          return onServers(
            (container) => (container.securityContext?.runAsUser ?? runAsUser) === wanted.value,
          )(rendered);
        },
      };
  }
}
