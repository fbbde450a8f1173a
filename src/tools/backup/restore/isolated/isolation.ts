// Cuts the namespace of a copy off from the cluster, and checks that this works: a cluster
// accepts NetworkPolicies even if its network plugin ignores them.
import type {
  LabelSelector,
  NetworkPolicy,
  NetworkPolicyEgressRule,
  OwnerReference,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { networkPolicies } from '../../../../core/api/other-resources.ts';
import { pods } from '../../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { asDoubt, type Concern } from '../../../../core/base/pure/concern.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { repeatIfBroken } from '../../../../core/volume-copy/broken-script.ts';
import { createHelper, type Helper } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { sha256 } from '../../format/backup-format.ts';
import { apiPolicyPrefix, ISOLATION_LABEL } from '../../objects/plan/isolation-policy.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { apiServerRules, type ApiAddress } from './api-server-rules.ts';
import { CONNECT_MS_MAX, GATE_TARGETS, OPEN_TARGETS_SCRIPT } from './gate-scripts.ts';
import { needsStartGate, saveStartGate } from './start-gate.ts';

const JOB_NAME = 'batch.kubernetes.io/job-name';
const FETCHES_FOR = 'ordinal.dev/fetches-for';
/** The policy treats the probe that has this label as a pod of another namespace. */
const OUTSIDE = 'ordinal.dev/outside';
/**
 * The ports of the two probe pods. They differ, because pods without a network of their own share
 * the ports of their node.
 */
const PROBE_PORTS = [38_471, 38_472] as const;
/**
 * How long to wait for a NetworkPolicy to take effect. Network plugins apply one within a few
 * seconds.
 */
const POLICY_MS_MAX = 15_000;

const dnsPorts = (port: number) => ['UDP', 'TCP'].map((protocol) => ({ protocol, port }));
/** A policy sees the port of the DNS pods, which on OpenShift is not that of their Service. */
export const DNS_RULES: NetworkPolicyEgressRule[] = [
  { ports: dnsPorts(53) },
  {
    to: [
      { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'openshift-dns' } } },
    ],
    ports: dnsPorts(5353),
  },
];

export interface Isolation {
  readonly scratch: { readonly name: string; readonly owner: OwnerReference };
  /** The name of the main NetworkPolicy, with which the names of the others begin. */
  readonly policy: string;
  /** The probes run where this member may run. */
  readonly member: MemberBlueprint;
  /** The pods that may reach the API server. */
  readonly apiUsers: readonly LabelSelector[];
  /** The labels of the helper pods, if they fetch the data from the storage. */
  readonly fetchers?: Readonly<Record<string, string>> | undefined;
  /** Asks a running pod where it finds the API server. */
  readonly askPod?: () => Promise<ApiAddress | undefined>;
}

/**
 * Creates the NetworkPolicy. The pods may reach each other and DNS, and nothing outside the
 * namespace may reach them.
 */
export async function isolate(client: Client, isolation: Isolation): Promise<void> {
  const { scratch, policy: name, apiUsers } = isolation;
  const values = [scratch.owner.uid];
  const inside = { matchExpressions: [{ key: OUTSIDE, operator: 'NotIn', values }] };
  const api = apiUsers.length > 0 ? await apiServerRules(client, isolation.askPod) : [];
  await createPolicy(client, isolation, {
    metadata: { name },
    spec: {
      podSelector: inside,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [{ podSelector: inside }] }],
      egress: [{ to: [{ podSelector: inside }] }, ...DNS_RULES],
    },
  });
  await allowFetching(client, isolation);
  for (const selector of apiUsers) {
    const matchExpressions = [...(selector.matchExpressions ?? []), ...inside.matchExpressions];
    await createPolicy(client, isolation, {
      metadata: { name: `${apiPolicyPrefix(name)}${digestOf(selector)}` },
      spec: {
        podSelector: { ...selector, matchExpressions },
        policyTypes: ['Egress'],
        egress: api,
      },
    });
  }
}

type PolicyPlace = Pick<Isolation, 'scratch' | 'policy' | 'fetchers'>;

/** Lets the helper pods reach the storage, for as long as the owner exists. */
export async function allowFetching(client: Client, place: PolicyPlace): Promise<void> {
  const { scratch, policy, fetchers } = place;
  if (!fetchers) return;
  await createPolicy(client, place, {
    metadata: { name: `${policy}-storage-${digestOf(fetchers)}`, ownerReferences: [scratch.owner] },
    spec: { podSelector: { matchLabels: fetchers }, policyTypes: ['Egress'], egress: [{}] },
  });
}

async function createPolicy(
  client: Client,
  { scratch, policy: name }: PolicyPlace,
  { metadata, spec }: Pick<NetworkPolicy, 'metadata' | 'spec'>,
): Promise<void> {
  const policy: NetworkPolicy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { ...metadata, namespace: scratch.name, labels: { [ISOLATION_LABEL]: name } },
    spec,
  };
  // A restore that is run again finds its policies.
  await client.resource(networkPolicies).create(policy).catch(ignoring(isAlreadyExists));
}

const digestOf = (value: object) => sha256(JSON.stringify(value)).slice(0, 8);

/** Labels the helper pods of the backup, if they have to reach the storage to fetch the data. */
export function labelFetchingHelpers(
  backup: ReadBackup,
  owner: OwnerReference,
): Pick<Isolation, 'fetchers'> & { readonly backup: ReadBackup } {
  const { reader } = backup;
  if (!reader.isFetchedByHelper) return { backup, fetchers: undefined };
  // The label has an unpredictable value, because the application's owner could put any predictable
  // label on the pods of the copy.
  const fetchers = { [FETCHES_FOR]: owner.uid };
  const helper = { ...reader.helper, labels: { ...reader.helper.labels, ...fetchers } };
  return { backup: { ...backup, reader: { ...reader, helper } }, fetchers };
}

interface Probe {
  readonly helper: Helper;
  readonly pod: Pod;
  readonly address: string;
  readonly port: number;
}

/**
 * Creates the policy while two pods connect to each other. Their connections must then fail in both
 * directions. Returns why the namespace is not known to be isolated, if that is so.
 */
export async function isolateAndCheck(
  cluster: OpenCluster,
  isolation: Isolation,
  work: OperationContext,
): Promise<Concern | undefined> {
  const { client } = cluster;
  const { scratch, member } = isolation;
  const request = {
    namespace: scratch.name,
    member,
    volumes: [],
    owner: scratch.owner,
    count: 2,
    placement: 'near-member',
  } as const;
  const helpers: Helper[] = [];
  try {
    for (const labels of [{}, { [OUTSIDE]: scratch.owner.uid }]) {
      helpers.push(await createHelper(cluster, { ...request, labels }, work));
    }
    const starting = helpers.map(async (helper, index) => {
      await openProbe(client, isolation, helper);
      await helper.start();
      return { helper, ...(await podOf(client, scratch.name, helper)), port: PROBE_PORTS[index]! };
    });
    const probes = (await Promise.all(starting)) as [Probe, Probe];
    return await isolateProbe(client, { isolation, probes }, work);
  } finally {
    await Promise.all(helpers.map((helper) => helper.remove()));
    for (const helper of helpers)
      await closeProbe(client, isolation, helper).catch((error) => work.warn(errorMessage(error)));
  }
}

async function isolateProbe(
  client: Client,
  { isolation, probes }: { readonly isolation: Isolation; readonly probes: [Probe, Probe] },
  work: OperationContext,
): Promise<Concern | undefined> {
  const [inside] = probes;
  for (const probe of probes) {
    if (!(await listen(probe)))
      return asDoubt(
        'isolation-unchecked',
        'the helper image has no Node.js to test connections with',
      );
  }
  if (!(await becomes(probes, true, work)))
    return asDoubt('isolation-unchecked', 'two test pods could not reach each other');
  const before = (await needsStartGate(client)) ? await openTargetsOf(inside) : undefined;
  await isolate(client, { ...isolation, askPod: () => apiAddressOf(inside) });
  await closeProbe(client, isolation, inside.helper);
  const isBlocked = await becomes(probes, false, work);
  if ((await Promise.all(probes.map(isListening))).includes(false))
    return asDoubt('isolation-unchecked', 'a test pod stopped listening');
  if (!isBlocked)
    return asDoubt('policies-not-enforced', 'this cluster does not enforce NetworkPolicies');
  if (!before) return undefined;
  const after = await openTargetsOf(inside);
  const targets = before.filter((target) => !after.includes(target));
  const place = { namespace: isolation.scratch.name, name: isolation.policy };
  await saveStartGate(client, place, { pod: inside.pod, targets });
  return undefined;
}

const probePolicyOf = ({ policy }: Isolation, { owner }: Helper) => `${policy}-${owner.name}`;

/** The test begins with open connections, also in a namespace that denies them by default. */
async function openProbe(client: Client, isolation: Isolation, helper: Helper): Promise<void> {
  await createPolicy(client, isolation, {
    metadata: {
      name: probePolicyOf(isolation, helper),
      ownerReferences: [isolation.scratch.owner],
    },
    spec: {
      podSelector: { matchLabels: { [JOB_NAME]: helper.owner.name } },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{}],
      egress: [{}],
    },
  });
}

async function closeProbe(client: Client, isolation: Isolation, helper: Helper): Promise<void> {
  const place = { namespace: isolation.scratch.name, name: probePolicyOf(isolation, helper) };
  await client.resource(networkPolicies).delete(place).catch(ignoring(isNotFound));
}

/** A probe that has stopped listening looks like a blocked one. */
const isListening = (probe: Probe) => connects(probe, { ...probe, address: '127.0.0.1' });

/** Only an IP address may become a part of a script. */
const addressIn = (text = '') => /^[\da-f.:]+$/.exec(text)?.[0];

async function podOf(client: Client, namespace: string, { owner }: Helper) {
  const labelSelector = `${JOB_NAME}=${owner.name}`;
  const look = async () => {
    const [pod] = (await client.resource(pods).list({ namespace, labelSelector })).items;
    const address = addressIn(pod?.status?.podIP);
    return pod && address ? { pod, address } : undefined;
  };
  return await pollUntilDefined(look, {
    what: 'the test pod has an address',
    timeoutMs: POLICY_MS_MAX,
  });
}

/** The listener ends with its pod. */
async function listen({ helper, port }: Probe): Promise<boolean> {
  if ((await repeatIfBroken(() => helper.exec('command -v node'))).exitCode !== 0) return false;
  const server = `require("net").createServer((one) => one.destroy()).listen(${port})`;
  helper.exec(`exec node -e '${server}'`).catch(() => {});
  return true;
}

async function connects(from: Probe, { address, port }: Probe): Promise<boolean> {
  const client = `const socket = require("net").connect({ port: ${port}, host: "${address}", timeout: ${CONNECT_MS_MAX} });
    socket.on("connect", () => require("fs").writeSync(1, "open"));
    for (const event of ["connect", "timeout", "error"]) socket.on(event, () => socket.destroy());`;
  return (await outputOf(from, `node -e '${client}'`)) === 'open';
}

async function openTargetsOf(probe: Probe) {
  const node = addressIn(probe.pod.status?.hostIP) ?? '';
  const output = await outputOf(probe, `NODE_IP=${node} node -e '${OPEN_TARGETS_SCRIPT}'`);
  return GATE_TARGETS.filter((target) => output.includes(target));
}

async function apiAddressOf(probe: Probe): Promise<ApiAddress | undefined> {
  const output = await outputOf(probe, 'echo "$KUBERNETES_SERVICE_HOST $KUBERNETES_SERVICE_PORT"');
  const [, address, port] = /^([\d.]+|[\da-f:]+) (\d+)$/.exec(output.trim()) ?? [];
  return address ? { address, port: Number(port) } : undefined;
}

async function outputOf({ helper }: Probe, script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await repeatIfBroken(() => helper.exec(script));
  if (exitCode === 0) return stdout.toString();
  const message = `the test of the isolation exited with ${exitCode}: ${stderr.toString().trim()}`;
  throw new OrdinalError('ORD_VERIFY_INCONCLUSIVE', message);
}

/** Waits until both directions work, or until both have failed twice in a row. */
async function becomes(
  [one, other]: [Probe, Probe],
  isOpen: boolean,
  { signal }: OperationContext,
) {
  const isSo = async () =>
    (await Promise.all([connects(one, other), connects(other, one)])).every((is) => is === isOpen);
  const look = async () => ((await isSo()) && (isOpen || (await isSo()))) || undefined;
  const isTimeout = (error: unknown) => (error as OrdinalError).code === 'ORD_TIMEOUT';
  const waiting = { what: 'the network has settled', timeoutMs: POLICY_MS_MAX, signal };
  return (await pollUntilDefined(look, waiting).catch(ignoring(isTimeout))) === true;
}
