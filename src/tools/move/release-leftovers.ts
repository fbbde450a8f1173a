// What stays behind when the sets of a Helm release move: checks it before, and says afterwards how
// to bring it along.
import { fnv32 } from '../../core/api/meta/fnv.ts';
import { helmUpgradeCommand, releaseRecordSelector } from '../../core/api/meta/helm-release.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { isSet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, persistentVolumeClaims, pods, secrets } from '../../core/api/resources.ts';
import { commandLines, commandOf, type Command } from '../../core/base/pure/command.ts';
import { listAll } from '../../core/client/list-all.ts';
import { isRenderedBy, revisionOfRecord } from '../backup/objects/helm-release.ts';
import { renderedRevisionOf } from '../backup/objects/rendered-objects.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { refusal, type MoveRequest } from './move-state.ts';
import {
  driftedSetsOf,
  foreignClaimsOf,
  isStopped,
  otherWorkloadsOf,
  switchCommandOf,
  type ForeignClaim,
  type ReleaseSide,
} from './plan/other-workloads.ts';
import { workloadWordOf } from './plan/release-parts.ts';
import { readWorkloads } from './read-workloads.ts';
import { visible, type MoveCluster } from './site.ts';

async function readReleaseSide(site: MoveCluster, release: SetName): Promise<ReleaseSide> {
  const { namespace, name } = release;
  const deployed = { namespace, labelSelector: `${releaseRecordSelector(name)},status=deployed` };
  const recordsIn = async (kind: object) =>
    (await listAll(site.client.resource(kind as ResourceDefinition), deployed)).items;
  const [workloads, running = [], claims = [], ...records] = await Promise.all([
    readWorkloads(site, namespace),
    visible(site, pods, namespace),
    visible(site, persistentVolumeClaims, namespace),
    recordsIn(secrets),
    recordsIn(configMaps),
  ]);
  const [record] = records
    .flat()
    .toSorted((one, other) => revisionOfRecord(other) - revisionOfRecord(one));
  const rendered = record && renderedRevisionOf(record);
  return {
    own: workloads.filter((workload) => isRenderedBy(workload, name)),
    sets: workloads.filter(isSet),
    pods: running,
    claims,
    revision: rendered && { ...rendered, number: revisionOfRecord(record) },
  };
}

const readSides = ({ from, to, name }: MoveRequest) =>
  Promise.all([readReleaseSide(from, name), readReleaseSide(to, name)]);

/**
 * Refuses a release with a PVC that no set takes along, until its user has stopped and the target
 * has a PVC of that name. Returns warnings, and throws OrdinalError `ORD_MOVE_REFUSED`.
 */
export async function checkOtherWorkloads(request: MoveRequest): Promise<string[]> {
  const [source, target] = await readSides(request);
  const foreign = foreignClaimsOf(source);
  const isThere = ({ claim }: ForeignClaim) => target.claims.some((pvc) => nameOf(pvc) === claim);
  const open = foreign.filter((one) => one.isInUse || !isThere(one));
  if (open.length > 0) throw foreignClaimsError(request, open, { source, isThere });
  return foreign.map(
    ({ claim, user }) =>
      `the PVC ${claim} of ${user} is not moved; the existing one in ${request.to.name} is used as it is`,
  );
}

function foreignClaimsError(
  { from, to, name }: MoveRequest,
  open: readonly ForeignClaim[],
  { source, isThere }: { source: ReleaseSide; isThere: (claim: ForeignClaim) => boolean },
) {
  const at = ({ commandOptions = [] }: MoveCluster, { program, args }: Command) =>
    commandOf(program, ...args, ...commandOptions);
  const ordinal = (...args: string[]) => commandOf('ordinal', ...args, '-n', name.namespace);
  const stoppable = [...new Set(open.flatMap(({ workload }) => workload ?? []))];
  const others = new Set(open.filter(({ workload }) => !workload).map(({ user }) => user));
  // The folder has to be new, because a restore prefers the backups of its own cluster.
  const versions = source.own.map(({ metadata }) => `${metadata.uid}@${metadata.resourceVersion}`);
  const folder = `./${name.name}-pvcs-${fnv32(versions.join()).toString(16)}`;
  const writers = [...new Set(open.flatMap((one) => one.pods))].map((pod) => `pod/${pod}`);
  const wait = ['wait', ...writers, '-n', name.namespace, '--for=delete', '--timeout=10m'];
  const isOfOne = open.every(
    ({ user }) => user === open[0]!.user && user.startsWith('deployment/'),
  );
  const steps = [
    ...stoppable.map((workload) => at(from, switchCommandOf(workload, false))),
    ...(writers.length > 0 ? [at(from, commandOf('kubectl', ...wait))] : []),
    at(from, ordinal('backup', folder, isOfOne ? open[0]!.user : `release/${name.name}`)),
    ...open.map((one) =>
      at(
        to,
        ordinal('restore', folder, `pvc/${one.claim}`, ...(isThere(one) ? ['--in-place'] : [])),
      ),
    ),
  ];
  const first = others.size > 0 ? `stop the pods of ${[...others].join(', ')}. Then ` : '';
  return refusal(
    `only the volumes of sets are moved, and the Helm release ${name.name} has others: ${open.map(({ claim, user }) => `PVC ${claim} of ${user}`).join(', ')}`,
    `${first}bring that data to ${to.name} with a backup in a new folder, which then has the release's Secrets too, and run the move again:${commandLines(steps)}\n`,
  );
}

export interface Leftovers {
  /** Such as `deployment/web`. */
  readonly workloads: readonly string[];
  /** For the cluster where the members run now. */
  readonly start: readonly Command[];
  /** For the cluster that they have left. */
  readonly stop: readonly Command[];
  /** The sets that differ from Helm's manifest. `start` then needs the chart, and other values. */
  readonly drifted: readonly string[];
}

/** Undefined if the release has no other workloads that could be started or stopped. */
export async function readLeftovers(request: MoveRequest): Promise<Leftovers | undefined> {
  const [source, target] = await readSides(request);
  const { name, namespace } = request.name;
  const behind = otherWorkloadsOf(source);
  const idle = otherWorkloadsOf(target).filter(isStopped);
  const [example] = [...behind, ...idle];
  if (!example) return undefined;
  const running = behind.filter((workload) => !isStopped(workload));
  const { revision } = target;
  const drifted = driftedSetsOf(target);
  // A rollback to the deployed revision creates what is missing, and needs no chart.
  const { args } =
    revision && drifted.length === 0
      ? commandOf('helm', 'rollback', name, `${revision.number}`, '-n', namespace)
      : helmUpgradeCommand(example, name);
  // Helm takes back the fields with which an earlier move has had them stopped here.
  const force = revision?.isServerSide && idle.length > 0 ? ['--force-conflicts'] : [];
  // Helm leaves a field alone that its chart does not set.
  const resumed = running.filter((workload) =>
    idle.some((other) => workloadWordOf(other) === workloadWordOf(workload)),
  );
  return {
    workloads: [...new Set([...behind, ...idle].map(workloadWordOf))],
    start: [
      commandOf('helm', ...args, ...force),
      ...resumed.map((workload) => switchCommandOf(workload, true)),
    ],
    stop: running.map((workload) => switchCommandOf(workload, false)),
    drifted,
  };
}
