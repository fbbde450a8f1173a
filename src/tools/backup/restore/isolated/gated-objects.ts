// Some network plugins leave a new pod open until they learn its address, which is after its
// containers have started. Each pod of an isolated copy therefore begins with an init container,
// the start gate, that waits until the pod's own connections are blocked. Pure.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type {
  Container,
  LabelSelector,
  PodSpec,
  PodTemplateSpec,
} from '../../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../../core/api/meta/match-selector.ts';
import { controllerOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { isCustom } from '../../../catalog/plan/judge-recovery.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { gateScript } from './gate-scripts.ts';

const GATE_CONTAINER = 'ordinal-await-isolation';

/** The data of the gate's ConfigMap. Deleting the ConfigMap opens the gate. */
export type GateSettings = {
  readonly image: string;
  /** A user other than root that the namespace admits. */
  readonly user: string;
  /** What a test pod reached before the NetworkPolicy, but not after it. */
  readonly targets: string;
  readonly targetsOfApiUsers: string;
};

export interface StartGate {
  readonly configMap: string;
  readonly settings: GateSettings;
  /** The pods that may reach the API server. */
  readonly apiUsers: readonly LabelSelector[];
}

export interface GatedObjects {
  readonly wanted: readonly ObjectToRestore[];
  /** Says which pods do not wait, if there are any. */
  readonly caveat?: string | undefined;
}

/** Without a `gate`, the objects stay as they are, and the caveat names all that have pods. */
export function gatedObjects(
  all: readonly ObjectToRestore[],
  gate: StartGate | undefined,
): GatedObjects {
  const objects = all.map(({ object }) => object);
  const ungated: string[] = [];
  const wanted = all.map((one) => {
    const { object, earlier, skipped } = one;
    const isOfOperator = isCustom(object) && !isSet(object);
    if (skipped || !(isOfOperator || podTemplateOf(object))) return one;
    // An operator would undo a change of its workload.
    const owner = controllerOf(object);
    if (all.some((other) => !other.skipped && isNamedBy(owner, other.object))) return one;
    const workload = isOfOperator
      ? objects.find((set) => isSet(set) && isNamedBy(owningDatabaseOf(set), object))
      : object;
    const container = gate && workload && gateContainer(gate, podTemplateOf(workload) ?? {});
    if (!container) {
      ungated.push(`${object.kind} ${nameOf(object)}`);
      return one;
    }
    return {
      ...one,
      object: withGate(object, container),
      earlier: earlier?.map((set) => withGate(set, container)),
    };
  });
  if (ungated.length === 0) return { wanted };
  const caveat = `the pods of ${ungated.join(', ')} cannot be held back until the network plugin blocks them, so they may reach the original in their first seconds, and keep those connections`;
  return { wanted, caveat };
}

const isNamedBy = (owner: { kind: string; name: string } | undefined, object: KubernetesObject) =>
  owner?.kind === object.kind && owner.name === nameOf(object);

/** Undefined if the policy blocks nothing that the pod could test. */
function gateContainer(
  { configMap, settings, apiUsers }: StartGate,
  { metadata, spec }: PodTemplateSpec,
): Container | undefined {
  const isApiUser = apiUsers.some((selector) => matchesSelector(selector, metadata?.labels));
  const key = isApiUser ? 'targetsOfApiUsers' : 'targets';
  if (!settings[key]) return undefined;
  const [first] = spec?.containers ?? [];
  // The server's defaults are written out, so that a second restore finds no difference.
  return {
    name: GATE_CONTAINER,
    image: settings.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['node', '-e', gateScript(configMap)],
    env: [
      {
        name: 'NODE_IP',
        valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'status.hostIP' } },
      },
      { name: 'TARGETS', valueFrom: { configMapKeyRef: { name: configMap, key, optional: true } } },
    ],
    // With these, the pod keeps its QoS class and its share of a quota.
    resources: first?.resources ?? {},
    securityContext: {
      runAsNonRoot: true,
      runAsUser:
        first?.securityContext?.runAsUser ||
        spec?.securityContext?.runAsUser ||
        Number(settings.user),
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'FallbackToLogsOnError',
  };
}

/** A pod template, or a patch to one. */
interface Template {
  spec?: Partial<PodSpec>;
}

function withGate<T extends KubernetesObject>(object: T, gate: Container): T {
  const changed = structuredClone(object);
  // In a MongoDB or a Cassandra, `spec.template` is an optional patch.
  const template =
    podTemplateOf(changed) ??
    ((changed as T & { spec: { template?: object } }).spec.template ??= {});
  const patches = ((changed as Partial<AnySet>).spec?.overrides ?? []).flatMap(
    (override) => override.template ?? [],
  );
  for (const other of [template, ...patches] as Template[]) {
    const { initContainers, terminationGracePeriodSeconds } = other.spec ?? {};
    // The init containers of an override would come before those of the template.
    if (other === template || initContainers) {
      const others = (initContainers ?? []).filter(({ name }) => name !== gate.name);
      other.spec = { ...other.spec, initContainers: [gate, ...others] };
    }
    // Without a grace period, the plugin forgets a deleted pod while its containers still run.
    if (terminationGracePeriodSeconds === 0)
      other.spec = { ...other.spec, terminationGracePeriodSeconds: 1 };
  }
  return changed;
}
