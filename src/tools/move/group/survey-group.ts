// Reads a group in both clusters before its move.
import { podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import { requiredObjects } from '../../../core/api/core/pod/required-objects.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
} from '../../../core/api/meta/status-error.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import type { GroupWorkload } from '../../../core/api/ordinal/move-group.ts';
import { annotationOf, MOVED_FROM } from '../../../core/api/ordinal/move-record.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import { claimWorkloads, listWorkloads } from '../../backup/objects/claim-workloads.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { voterRoleOf } from '../../members/plan/companions.ts';
import { asSet } from '../../members/plan/sentinels.ts';
import { readConfigs } from '../../stops/read-next-pod.ts';
import { compareConfigs } from '../compare-configs.ts';
import type { MoveRequest } from '../move-state.ts';
import type { GroupSurvey, OtherUser } from '../plan/group/survey.ts';
import { hasSharedStorage, type ClaimEnds } from '../plan/group/target-claims.ts';
import { claimsOfPodsOf, isGated, namesakeOf, scaleOf } from '../plan/group/workloads.ts';
import { overriddenFieldManagersOf } from '../plan/held-owners.ts';
import { configsAfterMove } from '../plan/target-start.ts';
import type { SideView, Workload } from '../plan/view.ts';
import { readSet, type MoveCluster } from '../site.ts';
import { readStorageClassNames } from '../survey.ts';
import {
  carrierNameOf,
  newCarrier,
  readGroupView,
  subjectWordOf,
  type SubjectContent,
} from './read-group.ts';

/** A database that mounts the PVC of a set stops with the clients, before that is copied. */
function roleOf(
  workload: Workload,
  { objects, claimsOfSets }: SubjectContent,
): GroupWorkload['role'] {
  if (workload.kind !== 'Deployment') return undefined;
  if (voterRoleOf(asSet(workload), objects) === 'Sentinels') return 'sentinels';
  const isDatabase = podSpecsOf(workload).some((spec) => serversOfPod(spec).length > 0);
  const usesSet = claimsOfPodsOf(workload).some((claim) => claimsOfSets.has(claim));
  return isDatabase && !usesSet ? 'database' : undefined;
}

async function readClaimEnds(
  { from, to }: MoveRequest,
  claim: PersistentVolumeClaim,
  there: PersistentVolumeClaim | undefined,
): Promise<ClaimEnds> {
  const read = async ({ client }: MoveCluster, name: string | undefined) =>
    name
      ? await client
          .resource(persistentVolumes)
          .get({ name })
          .catch(ignoring(isNotFoundOrForbidden))
      : undefined;
  const volume = await read(from, claim.spec?.volumeName);
  const found = await read(to, (there ?? claim).spec?.volumeName);
  const { claimRef } = found?.spec ?? {};
  const isFree = !claimRef || (!claimRef.uid && claimRef.name === nameOf(claim));
  return { claim, there, volume, volumeThere: there || isFree ? found : undefined };
}

/** The members of the release's own sets use none of the group's PVCs, although names may match. */
async function readOtherUsers(
  site: MoveCluster,
  { set, group, pods }: SideView,
  { claims, objects }: SubjectContent,
): Promise<OtherUser[]> {
  if (claims.length === 0) return [];
  const live = await listWorkloads(site.client, set.metadata.namespace!);
  const others = pods.filter((pod: Pod) => !group!.pods.includes(pod));
  const mayRun = (object: KubernetesObject) => {
    const { spec } = object as { spec?: { replicas?: number; suspend?: boolean } };
    return spec?.replicas !== 0 && !spec?.suspend && !isGated(object);
  };
  return claimWorkloads(claims.map(nameOf), { live, stored: [], pods: others }).filter(
    ({ object, isOfMembers }) =>
      mayRun(object) &&
      !namesakeOf(object, group!.workloads) &&
      !(isOfMembers && namesakeOf(object, objects.filter(isSet))),
  );
}

/** The `name` of the request is that of the release or the Deployment. */
export async function surveyGroup(
  request: MoveRequest,
  content: SubjectContent,
): Promise<GroupSurvey> {
  const { from, to, name } = request;
  const workloads = content.workloads.map((workload) => {
    const role = roleOf(workload, content);
    const held = { own: scaleOf(workload), heldOwners: overriddenFieldManagersOf(workload) };
    return {
      kind: workload.kind as GroupWorkload['kind'],
      name: nameOf(workload),
      ...held,
      ...(role && { role }),
    };
  });
  const listed = { group: { workloads }, shared: content.claims.map(nameOf) };
  const carrier = await readSet(to, carrierNameOf(name));
  const [source, there, classes] = await Promise.all([
    readGroupView(from, content.carrier ?? newCarrier(name), listed),
    readGroupView(to, carrier ?? newCarrier(name), listed),
    readStorageClassNames(to),
  ]);
  const claims: ClaimEnds[] = [];
  for (const claim of content.claims)
    claims.push(await readClaimEnds(request, claim, namesakeOf(claim, there.claims)));
  const namesOf = (isShared: boolean) =>
    claims.filter((ends) => hasSharedStorage(ends) === isShared).map(({ claim }) => nameOf(claim));
  const specs = content.workloads.flatMap(podSpecsOf);
  const required = specs.flatMap(requiredObjects);
  const reading = { namespace: name.namespace, onError: ignoring(isForbidden) };
  const hasCome = (object: KubernetesObject | undefined) =>
    annotationOf(object, MOVED_FROM) === to.name;
  return {
    group: { subject: subjectWordOf(name), workloads, sharedStorage: namesOf(true) },
    content,
    source,
    claims,
    shared: namesOf(false),
    users: await readOtherUsers(from, source, content),
    origin: { name: from.name, commandOptions: from.commandOptions },
    differences: await compareConfigs(
      to,
      { specs, recorders: [content.carrier, carrier] },
      content.objects,
    ),
    isReturn: request.isBack || [content.carrier, ...content.objects.filter(isSet)].some(hasCome),
    target: {
      name: to.name,
      commandOptions: to.commandOptions,
      carrier,
      workloads: there.group!.workloads,
      pods: there.pods,
      users: await readOtherUsers(to, there, content),
      classes,
      configs: configsAfterMove(await readConfigs(to.client, required, reading), content.early),
    },
  };
}
