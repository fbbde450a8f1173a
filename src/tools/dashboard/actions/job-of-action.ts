// Builds the commands for each dashboard button. Pure: it sends no request and runs nothing.
import type {
  Deployment,
  PersistentVolumeClaim,
  Pod,
  Service,
} from '../../../core/api/generated/types.ts';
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
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import type { VolumeSnapshot } from '../../../core/api/snapshot/snapshot-resources.ts';
import { discarded } from '../../../core/volume-guard/plan/reason.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import { restartPatch, type SetPatch } from '../../../statefulset/rollout/plan/rollout-changes.ts';
import { expandCommandOf } from '../../expand/plan/command-of-claim.ts';
import {
  kubectl,
  plainKubectl,
  objectArguments,
  type Command,
} from '../../explain/plan/command.ts';
import type { Reason } from '../../explain/plan/reason.ts';
import type { DashboardAction, ActionType } from '../action-protocol.ts';
import { amountOf } from '../cluster/usage-history.ts';
import { canRun } from '../views/diagnosis.ts';
import { yamlOf } from '../views/revision-views.ts';
import { snapshotProblem } from '../views/snapshot-rows.ts';
import { demand, type Invocation, type ActionJob } from './job.ts';
import { undoJob, type UndoContext } from './undo-job.ts';

export interface ActionContext extends UndoContext {
  /** The pods that a Service selects. */
  readonly selectedPods: () => readonly Pod[];
  /** The sets in the object's namespace. */
  readonly sets: () => readonly AnySet[] | undefined;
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
  if (!spec) return { commands, note: '' };
  // With the present number in the note, any scaling in the meantime outdates the preview.
  const { replicas = 1 } = spec;
  const effect =
    request.replicas > replicas
      ? 'New pods get the next ordinals, and reuse any retained PVCs.'
      : 'The pods with the highest ordinals are removed.';
  const now = `The number of replicas is ${replicas} now.`;
  return { commands, note: request.replicas === replicas ? now : `${now} ${effect}` };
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

const deletePod = (object: KubernetesObject): Invocation => ({
  ...kubectl('delete', object, '--wait=false'),
  request: { object, done: 'deleted' },
});

const create = (manifest: object): Invocation => ({
  ...plainKubectl('create', '-f', '-'),
  stdin: yamlOf(manifest),
  request: { object: manifest as KubernetesObject, isNew: true, done: 'created' },
});

const replace: Maker = ({ object, workload }) => ({
  commands: [deletePod(object)],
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
      deletePod(object),
    ],
    note:
      `The data on ${claims.join(', ')} is permanently lost. ` +
      'The pod is recreated with empty volumes.',
  };
};

const grow: Maker = ({ object, sets }, value) => {
  demand(/^\d+(\.\d+)?([KMGTP]i|[kMGTP])$/.test(value), 'Enter a size such as 20Gi or 500Mi.');
  const now = (object as PersistentVolumeClaim).status?.capacity?.['storage'];
  demand(amountOf(value) > amountOf(now), `The current size is ${now}, and volumes cannot shrink.`);
  const command = expandCommandOf(object, value, sets());
  const isOfSet = !command.args.includes(`persistentvolumeclaim/${nameOf(object)}`);
  const all = isOfSet
    ? 'The volumes of all members get this size, and so does the claim template. '
    : '';
  return { commands: [command], note: `${all}A volume cannot shrink again.` };
};

const snapshot: Maker = ({ object }, value) => {
  demand(NAME.test(value), NAME_RULE);
  const command = create({
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { name: value, namespace: namespaceOf(object) },
    spec: { source: { persistentVolumeClaimName: nameOf(object) } },
  });
  const note =
    'The snapshot captures the current contents of the volume, and is stored in the cluster.';
  return { commands: [command], note };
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
  const command = create({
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
  return { commands: [command], note };
};

const DISCARD_NOTES: Readonly<Record<string, string>> = {
  PersistentVolume:
    'The PersistentVolume is deleted. You may have to remove its underlying storage yourself.',
  PersistentVolumeClaim:
    'Unless the reclaim policy of its volume is Retain, the data is permanently lost.',
  VolumeSnapshot: 'Unless its deletion policy is Retain, the snapshot is permanently lost.',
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

const forward: Maker = ({ object, selectedPods }, value) => {
  demand(
    /^[1-9]\d{0,4}$/.test(value) && Number(value) < 65_536,
    'A port must be between 1 and 65535.',
  );
  const isHeadless = object.kind === 'Service' && (object as Service).spec?.clusterIP === 'None';
  const { to, port } = isHeadless
    ? endpointOf(object as Service, Number(value), selectedPods())
    : { to: object, port: value };
  return {
    commands: [kubectl('port-forward', to, `:${port}`, '--address=127.0.0.1')],
    note:
      'Any program on this machine can reach the port until you ' +
      'stop the forwarding or the dashboard.',
  };
};

/** kubectl ignores the `targetPort` of a headless Service, so one of its pods is named instead. */
function endpointOf({ spec }: Service, port: number, pods: readonly Pod[]) {
  const to = pods.find(isRunningReady) ?? pods[0];
  demand(to, 'The Service has no pod.');
  const { targetPort = port } = spec?.ports?.find((one) => one.port === port) ?? {};
  if (typeof targetPort !== 'string') return { to, port: targetPort };
  const ports = (to.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  const named = ports.find(({ name }) => name === targetPort);
  demand(named, `The pod ${nameOf(to)} has no port with the name ${targetPort}.`);
  return { to, port: named.containerPort };
}

const MAKERS: Partial<Record<ActionType, Maker>> = {
  scale,
  restart,
  undo: undoJob,
  replace,
  renew,
  grow,
  snapshot,
  restoreSnapshot,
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
