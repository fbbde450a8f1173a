// The profile `addons`: small stand-ins for what other projects do to a cluster. They act on the
// namespaces whose names contain `-addons-`, which includes those of a scenario's backup schedule.
import {
  configMaps,
  createInformerFactory,
  namespaces,
  silentLogger,
  systemClock,
  systemRandom,
  type KubernetesObject,
} from 'ordinalset';
import { nodes } from '../../src/core/api/resources.ts';
import { EXCLUSIVE_DRIVER, ONE_MODE_DRIVER } from '../real/storage/disks.ts';
import type { Cluster } from './cluster.ts';
import { sidecarMutation } from './profiles.ts';

const MARK = '-addons-';
const UID_RANGE = 'openshift.io/sa.scc.uid-range';
const FIRST_UID = 1_000_000_000;
const UIDS_PER_NAMESPACE = 10_000;
export const RETURNING_CONFIG_MAP = 'istio-ca-root-cert';
/** For `kubectl get --all-namespaces`. Each object has the label `node`. */
export const NODE_OBJECT_KINDS = 'nodeclaims,ciliumnodes,secrets,configmaps';

/** Returns a function that removes them again. */
export async function installAddons(
  cluster: Cluster,
  { withDrivers }: { readonly withDrivers: boolean },
): Promise<() => Promise<void>> {
  const { api } = cluster;
  if (withDrivers) await cluster.startAddonDrivers?.();
  const objects = [
    ...(withDrivers ? STORAGE : []),
    ...NODE_DEFINITIONS,
    ...assignedUsers(),
    ...optionalSidecar(cluster),
  ];
  await api.apply(objects);
  await api.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  const ofNodes = (await api.client.resource(nodes).list()).items.flatMap(objectsOfNode);
  await api.apply(ofNodes);
  const stop = await controlNamespaces(cluster);
  return async () => {
    await stop();
    const list = JSON.stringify({
      apiVersion: 'v1',
      kind: 'List',
      items: [...ofNodes, ...objects],
    });
    await api.kubectl(['delete', '-f', '-', '--ignore-not-found'], list);
  };
}

const STORAGE = Object.entries({ exclusive: EXCLUSIVE_DRIVER, 'one-mode': ONE_MODE_DRIVER })
  .flatMap(([name, provisioner]) => [
    { kind: 'CSIDriver', metadata: { name: provisioner }, spec: { attachRequired: true } },
    {
      kind: 'StorageClass',
      metadata: { name },
      provisioner,
      volumeBindingMode: 'WaitForFirstConsumer',
    },
  ])
  .map((object) => ({ apiVersion: 'storage.k8s.io/v1', ...object }));

const NODE_DEFINITIONS = [
  definition('karpenter.sh', 'NodeClaim'),
  definition('cilium.io', 'CiliumNode'),
];

function definition(group: string, kind: string) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object' } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Cluster', names: { kind, plural }, versions },
  };
}

/** What Karpenter, Cilium, k3s and an addon that Ordinal does not know record about a node. */
function objectsOfNode({ metadata: { name: node = '', uid } }: KubernetesObject) {
  const name = `${node}-${uid}`;
  const labels = { node };
  const namespace = 'kube-system';
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: node, uid }];
  return [
    { apiVersion: 'karpenter.sh/v1', kind: 'NodeClaim', metadata: { name, labels } },
    { apiVersion: 'cilium.io/v1', kind: 'CiliumNode', metadata: { name, labels, ownerReferences } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: `${node}.node-password.k3s`, labels },
    },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, labels, ownerReferences } },
  ];
}

/** An admission policy for new pods, with its binding. */
function podPolicy(name: string, spec: object, conditions: readonly string[]) {
  const isMutating = 'mutations' in spec;
  const apiVersion = `admissionregistration.k8s.io/${isMutating ? 'v1beta1' : 'v1'}`;
  const kind = `${isMutating ? 'Mutating' : 'Validating'}AdmissionPolicy`;
  const rule = {
    apiGroups: [''],
    apiVersions: ['v1'],
    operations: ['CREATE'],
    resources: ['pods'],
  };
  const matchConditions = [`request.namespace.contains("${MARK}")`, ...conditions].map(
    (expression, index) => ({ name: `condition-${index}`, expression }),
  );
  const matchConstraints = {
    resourceRules: [rule],
    ...('namespaceSelector' in spec && { namespaceSelector: spec.namespaceSelector }),
  };
  const binding = { policyName: name, ...(!isMutating && { validationActions: ['Deny'] }) };
  const own = { ...spec, namespaceSelector: undefined, matchConstraints, matchConditions };
  return [
    { apiVersion, kind, metadata: { name }, spec: own },
    { apiVersion, kind: `${kind}Binding`, metadata: { name }, spec: binding },
  ];
}

/** Pods can opt out, unless their namespace has the label of the profile `meshed`. */
function optionalSidecar({ shellImage }: Cluster) {
  const spec = {
    reinvocationPolicy: 'Never',
    namespaceSelector: { matchExpressions: [{ key: 'mesh', operator: 'DoesNotExist' }] },
    mutations: [sidecarMutation(shellImage)],
  };
  const isWanted = 'object.metadata.?labels[?"sidecar.istio.io/inject"].orValue("") != "false"';
  return podPolicy('addons-sidecar', spec, [isWanted]);
}

/**
 * As under OpenShift's `restricted-v2`, containers get the first user of their namespace's range,
 * and can ask for no user outside it. A pod that an administrator creates directly is exempt.
 */
function assignedUsers() {
  const conditions = ['!("system:masters" in request.userInfo.groups)'];
  const first = `int(namespaceObject.metadata.annotations["${UID_RANGE}"].split("/")[0])`;
  const variables = [{ name: 'first', expression: first }];
  const ofPod = (field: string) =>
    `object.spec.?securityContext.?${field}.orValue(variables.first)`;
  const user = `one.?securityContext.?runAsUser.orValue(${ofPod('runAsUser')})`;
  const withUsers = (list: string) => `${list}: object.spec.?${list}.orValue([]).map(one,
    Object.spec.${list}{name: one.name, securityContext: Object.spec.${list}.securityContext{runAsUser: ${user}}})`;
  const expression = `Object{spec: Object.spec{${withUsers('initContainers')}, ${withUsers('containers')},
    securityContext: Object.spec.securityContext{fsGroup: ${ofPod('fsGroup')}}}}`;
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
  const validation = {
    expression: `${ofPod('fsGroup')} == variables.first &&
      (object.spec.containers + object.spec.?initContainers.orValue([])).all(one,
        ${user} >= variables.first && ${user} < variables.first + ${UIDS_PER_NAMESPACE})`,
    reason: 'Forbidden',
    message: 'unable to validate against any security context constraint',
  };
  return [
    // It runs again after a sidecar has been added.
    ...podPolicy(
      'addons-users',
      { reinvocationPolicy: 'IfNeeded', variables, mutations },
      conditions,
    ),
    ...podPolicy('addons-users', { variables, validations: [validation] }, conditions),
  ];
}

/** Gives each namespace a range of user IDs, and a ConfigMap that returns when it is deleted. */
async function controlNamespaces({ api: { client } }: Cluster): Promise<() => Promise<void>> {
  const basics = { clock: systemClock, random: systemRandom, logger: silentLogger };
  const informers = createInformerFactory({ client, ...basics });
  // Requests fail when their namespace is being deleted. Scenarios check that these have worked.
  const publish = (namespace: string) => {
    if (!namespace.includes(MARK)) return;
    const metadata = { namespace, name: RETURNING_CONFIG_MAP };
    client
      .resource(configMaps)
      .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata })
      .catch(() => {});
  };
  let count = 0;
  informers.informer(namespaces).addEventHandler({
    add({ metadata: { name = '', annotations } }) {
      publish(name);
      if (!name.includes(MARK) || annotations?.[UID_RANGE]) return;
      const range = `${FIRST_UID + ++count * UIDS_PER_NAMESPACE}/${UIDS_PER_NAMESPACE}`;
      const body = { metadata: { annotations: { [UID_RANGE]: range } } };
      client
        .resource(namespaces)
        .patch({ name }, { type: 'merge', body })
        .catch(() => {});
    },
  });
  informers.informer(configMaps).addEventHandler({
    delete({ metadata: { namespace = '', name } }) {
      if (name === RETURNING_CONFIG_MAP) publish(namespace);
    },
  });
  await informers.start();
  return () => informers.stop();
}
