// Builds the commands for each dashboard button. Pure: it sends no request and runs nothing.
import type { Deployment, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import {
  isJsonObject,
  nameOf,
  namespaceOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { createMergePatch } from '../../../core/api/meta/patch/merge-patch.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  BREAKAGES,
  FAULT_DESCRIPTIONS,
  breakageNames,
} from '../../../core/api/ordinal/breakage.ts';
import { claimNames } from '../../../core/api/ordinal/members.ts';
import type { VolumeSnapshot } from '../../../core/api/snapshot/snapshot-resources.ts';
import { discarded } from '../../../core/volume-guard/plan/reason.ts';
import { ordinalOf } from '../../../statefulset/controller/plan/identity.ts';
import {
  previousRevision,
  restartPatch,
  undoPatch,
  type SetPatch,
} from '../../../statefulset/rollout/plan/rollout-changes.ts';
import {
  kubectl,
  plainKubectl,
  objectArguments,
  type Command,
} from '../../explain/plan/command.ts';
import type { Reason } from '../../explain/plan/reason.ts';
import { amountOf } from '../cluster/usage-history.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { DashboardAction, ActionType } from '../protocol.ts';
import { canRun } from '../views/diagnosis.ts';
import { revisionsOf, yamlOf } from '../views/revision-views.ts';
import { snapshotProblem } from '../views/snapshot-rows.ts';
import type { Invocation, ActionJob } from './job.ts';

export interface ActionContext {
  readonly object: KubernetesObject;
  /** The workload that is the object or owns it. */
  readonly workload: Workload | undefined;
  /** A PVC in the object's namespace. */
  readonly findClaim: (name: string) => PersistentVolumeClaim | undefined;
  /** What the object waits for now. */
  readonly reasons: () => readonly Reason[];
  readonly formatCommand: (command: Command) => string;
}

type Maker = (situation: ActionContext, value: string, other: string) => ActionJob;

/** Throws an error with a user-facing message if the input is invalid. */
export function jobOfAction(
  { type, value = '', other = '' }: DashboardAction,
  situation: ActionContext,
): ActionJob {
  const make = Object.hasOwn(MAKERS, type) ? MAKERS[type] : undefined;
  if (!make) throw new Error(`${type} is not an action that can be run.`);
  return make(situation, type === 'edit' ? value : value.trim(), other);
}

function demand(holds: unknown, sentence: string): asserts holds {
  if (!holds) throw new Error(sentence);
}

const NAME = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/;
const NAME_RULE = 'A name may contain only lower-case letters, digits and dashes.';
const ordinal = (...args: string[]): Command => ({ program: 'ordinal', args });
const patchSet = (object: KubernetesObject, patch: SetPatch): Invocation => ({
  ...kubectl('patch', object, `--type=${patch.type}`, '-p', jsonText(patch.body)),
  request: { object, patch, done: 'patched' },
});
const merge = (object: KubernetesObject, body: object) => patchSet(object, { type: 'merge', body });

const CONFIRMED = { is: 'asked', by: 'the confirmation of the command' } as const;

const scale: Maker = ({ object, workload }, value) => {
  demand(/^\d{1,9}$/.test(value), 'The number of replicas must be a whole number, 0 or more.');
  const request = { object, replicas: Number(value), done: 'scaled' };
  const commands = [{ ...kubectl('scale', object, `--replicas=${value}`), request }];
  const spec = workload?.set?.spec;
  if (!spec || Number(value) === spec.replicas) return { commands, note: '' };
  if (Number(value) > (spec.replicas ?? 1)) {
    return { commands, note: 'New pods get the next ordinals, and reuse any retained PVCs.' };
  }
  return { commands, note: 'The pods with the highest ordinals are removed.' };
};

/**
 * Restarts a workload at the time in `value`. For an OrdinalSet, the command is a patch, because
 * `kubectl rollout` supports only built-in kinds.
 */
const restart: Maker = ({ object, workload }, value) => {
  const isPaused = object.kind === 'Deployment' && (object as Deployment).spec?.paused === true;
  demand(!isPaused, 'A paused Deployment cannot be restarted. Resume it first.');
  const request = { object, patch: restartPatch(value), done: 'restarted' };
  const isByHand = workload?.set?.spec?.updateStrategy?.type === 'OnDelete';
  return {
    commands: [
      object.kind === 'OrdinalSet'
        ? patchSet(object, request.patch)
        : { ...plainKubectl('rollout', 'restart', ...objectArguments(object)), request },
    ],
    note: isByHand
      ? 'Its strategy is OnDelete: a member restarts only when you delete its pod.'
      : 'The pods are replaced as in an update.',
  };
};

/**
 * Rolls back to the revision whose number is `value`, or to the previous revision if `value` is
 * empty.
 */
const undo: Maker = ({ object, workload }, value) => {
  const note = 'The pods get the earlier template, as in an update. The data is not rolled back.';
  const words = ['rollout', 'undo', ...objectArguments(object)];
  if (!workload?.set) return { commands: [plainKubectl(...words)], note };
  const revisions = revisionsOf(workload.set, workload.facts);
  const wanted =
    value === ''
      ? previousRevision(workload.set, revisions)
      : revisions.find(({ revision }) => `${revision}` === value);
  demand(wanted, 'It has no earlier revision.');
  const request = { object, patch: undoPatch(workload.set, wanted), done: 'rolled back' };
  const command =
    object.kind === 'OrdinalSet'
      ? patchSet(object, request.patch)
      : { ...plainKubectl(...words, `--to-revision=${wanted.revision}`), request };
  return { commands: [command], note };
};

const replace: Maker = ({ object, workload }) => ({
  commands: [
    { ...kubectl('delete', object, '--wait=false'), request: { object, done: 'deleted' } },
  ],
  note: workload?.set
    ? 'The pod is recreated with the same name and the same PVCs.'
    : workload?.ref.kind === 'Pod'
      ? 'No set, Deployment, DaemonSet or Job owns this pod, so it may not be recreated.'
      : 'Its controller creates a new pod with a different name.',
});

const renew: Maker = ({ object, workload }) => {
  const claims = workload?.set ? claimNames(workload.set, ordinalOf(object as Pod)) : [];
  demand(claims.length > 0, 'It has no volumes of its own.');
  const words = [...claims.map((name) => `pvc/${name}`), '-n', namespaceOf(object)];
  return {
    commands: [
      plainKubectl('delete', ...discarded(words, CONFIRMED), '--wait=false'),
      kubectl('delete', object, '--wait=false'),
    ],
    note:
      `The data on ${claims.join(', ')} is permanently lost. ` +
      'The pod is recreated with empty volumes.',
  };
};

const grow: Maker = ({ object }, value) => {
  demand(/^\d+(\.\d+)?([KMGTP]i|[kMGTP])$/.test(value), 'Enter a size such as 20Gi or 500Mi.');
  const now = (object as PersistentVolumeClaim).status?.capacity?.['storage'];
  demand(amountOf(value) > amountOf(now), `The current size is ${now}, and volumes cannot shrink.`);
  return {
    commands: [merge(object, { spec: { resources: { requests: { storage: value } } } })],
    note:
      'The StorageClass must allow volume expansion. Some volumes ' +
      'are expanded only when their pod restarts.',
  };
};

const snapshot: Maker = ({ object }, value) => {
  demand(NAME.test(value), NAME_RULE);
  const stdin = yamlOf({
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { name: value, namespace: namespaceOf(object) },
    spec: { source: { persistentVolumeClaimName: nameOf(object) } },
  });
  const note =
    'The snapshot captures the current contents of the volume, and is stored in the cluster.';
  return { commands: [{ ...plainKubectl('create', '-f', '-'), stdin }], note };
};

const restoreSnapshot: Maker = ({ object, findClaim }, value) => {
  const problem = snapshotProblem(object as VolumeSnapshot);
  demand(problem === undefined, `The snapshot is ${problem}.`);
  demand(NAME.test(value), NAME_RULE);
  demand(!findClaim(value), `The PVC ${value} already exists.`);
  const { spec, status } = object as VolumeSnapshot;
  const source = findClaim(spec.source.persistentVolumeClaimName ?? '')?.spec;
  const storage = status?.restoreSize ?? source?.resources?.requests?.['storage'];
  demand(storage, 'The snapshot does not report its size.');
  const stdin = yamlOf({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: value, namespace: namespaceOf(object) },
    spec: {
      accessModes: source?.accessModes ?? ['ReadWriteOnce'],
      storageClassName: source?.storageClassName,
      volumeMode: source?.volumeMode,
      resources: { requests: { storage } },
      dataSource: {
        apiGroup: 'snapshot.storage.k8s.io',
        kind: 'VolumeSnapshot',
        name: nameOf(object),
      },
    },
  });
  const note =
    'No existing PVC is changed. Keep the snapshot until the new PVC is bound, ' +
    'which may happen only when a pod uses it.';
  return { commands: [{ ...plainKubectl('create', '-f', '-'), stdin }], note };
};

const DISCARD_NOTES: Readonly<Record<string, string>> = {
  PersistentVolume:
    'The PersistentVolume is deleted. You may have to remove its underlying storage yourself.',
  PersistentVolumeClaim:
    'Unless the reclaim policy of its volume is Retain, the data is permanently lost.',
  VolumeSnapshot: 'Unless its deletion policy is Retain, the snapshot is permanently lost.',
};

function placeOf(value: string): string {
  demand(value !== '', 'Enter a file, a directory, or s3://bucket/prefix.');
  demand(!value.startsWith('~'), 'Enter the full path, because ~ is not expanded here.');
  return value.startsWith('-') ? `./${value}` : value;
}

const backup: Maker = ({ object }, value) => ({
  commands: [ordinal('backup', placeOf(value), ...objectArguments(object))],
  note:
    'The backup contains the set, its related objects and the data of its PVCs. A ' +
    'relative path starts in the directory where the dashboard was started.',
});

const restore: Maker = ({ object }, value, other) => {
  demand(NAME.test(other), NAME_RULE);
  demand(other !== nameOf(object), 'The copy needs a different name from the set.');
  return {
    commands: [ordinal('restore', placeOf(value), ...objectArguments(object), '--new-name', other)],
    note:
      'This creates a second set with the data of the latest ' +
      `backup. ${nameOf(object)} is not changed.`,
  };
};

const breakIt: Maker = ({ object }, value) => {
  const how = breakageNames.find((name) => name === value && BREAKAGES[name] === object.kind);
  demand(how, `This fault cannot be injected into a ${object.kind}.`);
  return {
    commands: [ordinal('break', ...objectArguments(object), `--${how}`)],
    note:
      how === 'kill'
        ? `The containers of ${nameOf(object)} get SIGKILL, and restart in place.`
        : `${nameOf(object)} ${FAULT_DESCRIPTIONS[how]} until you heal it.`,
  };
};

/** `value` is the edited text, `other` the text before. Only what differs is sent. */
const edit: Maker = ({ object }, value, other) => ({
  commands: [merge(object, editedFields(object, { before: other, after: value }))],
  note: 'Only the fields that you have changed are sent.',
});

export function editedFields(
  object: KubernetesObject,
  texts: { readonly before: string; readonly after: string },
): JsonObject {
  const before = parseYaml(texts.before).value;
  const after = parseYaml(texts.after).value;
  demand(isJsonObject(before) && isJsonObject(after), 'The text is not a YAML object.');
  // Refuse the edit if the object has changed meanwhile. A merge patch replaces whole lists, which
  // would undo concurrent changes to them.
  const { generation, uid } = (before as unknown as AnySet).metadata;
  const isSame = generation === object.metadata.generation && uid === object.metadata.uid;
  demand(isSame, 'The object has changed in the meantime. Reload it.');
  const { status: _, ...changes } = createMergePatch(before, after);
  demand(Object.keys(changes).length > 0, 'Nothing has changed.');
  return changes;
}

/** `value` must be a command that an explanation currently suggests. No other command is run. */
const advice: Maker = ({ reasons, formatCommand }, value) => {
  const steps = reasons().flatMap(({ opens }) => opens);
  const isMeant = (command: Command) => canRun(command) && formatCommand(command) === value;
  const step = steps.find(({ commands }) => commands.some(isMeant));
  demand(step, 'This command is no longer recommended.');
  return { commands: step.commands.filter(isMeant), note: step.how.replace(/:$/, '') };
};

const forward: Maker = ({ object }, value) => {
  demand(
    /^[1-9]\d{0,4}$/.test(value) && Number(value) < 65_536,
    'A port must be between 1 and 65535.',
  );
  return {
    commands: [kubectl('port-forward', object, `:${value}`, '--address=127.0.0.1')],
    note:
      'Any program on this machine can reach the port until you ' +
      'stop the forwarding or the dashboard.',
  };
};

const MAKERS: Partial<Record<ActionType, Maker>> = {
  scale,
  restart,
  undo,
  replace,
  renew,
  grow,
  snapshot,
  restoreSnapshot,
  backup,
  restore,
  edit,
  advice,
  forward,
  break: breakIt,
  mend: ({ object }) => ({ commands: [ordinal('heal', ...objectArguments(object))], note: '' }),
  discard: ({ object }) => ({
    commands: [kubectl('delete', discarded(object, CONFIRMED), '--wait=false')],
    note: DISCARD_NOTES[object.kind] ?? '',
  }),
};
