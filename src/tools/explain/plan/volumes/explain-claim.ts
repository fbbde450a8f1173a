// Explains why a PVC is unbound or stuck in deletion.
import { defaultClassOf } from '../../../../cluster/controllers/persistentvolume/plan/plan-claim.ts';
import { isLocalProvisioner } from '../../../../cluster/controllers/persistentvolume/plan/volume-facts.ts';
import { SELECTED_NODE } from '../../../../cluster/controllers/scheduler/plan/pod-volumes.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimCondition,
  Pod,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { driverOf, hasDriver, NO_PROVISIONER } from '../../../../core/api/storage/has-driver.ts';
import { classOf, waitsForConsumer } from '../../../../core/api/storage/match-volume.ts';
import { PROVISIONED_BY } from '../../../../core/api/storage/volume-disk.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { expandCommand } from '../../../owners/plan/expand-command.ts';
import {
  kubectl,
  plainKubectl,
  removeFinalizersCommand,
  retainCommand,
  safeNameArgument,
} from '../command.ts';
import { newestWarning, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';
import { explainCorrectedSize, leastRequestOf } from './corrected-size.ts';
import { isRetained } from './deleted-claims.ts';
import { pendingResize } from './pending-resize.ts';
import { explainSkippedScheduler } from './skipped-scheduler.ts';
import { explainOutdatedClass, isReplaceable, recreationOf } from './unbound-claim-steps.ts';
import {
  classText,
  lacksVolume,
  unfitVolumesText,
  unusedVolumes,
  wantedVolumeText,
} from './unfit-volumes.ts';

/** Returns undefined if the PVC is bound and healthy, or only waits for its pod. */
export function explainClaim(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): Reason | undefined {
  if (isTerminating(claim)) return explainDeletion(claim, facts);
  const phase = claim.status?.phase;
  if (phase === 'Bound') return explainGrowth(claim, facts);
  const since = claim.metadata.creationTimestamp;
  const volume = claim.spec?.volumeName ?? '';
  if (phase === 'Lost') {
    const users = facts.pods.filter((pod) => claimNames(pod).includes(nameOf(claim)));
    const rescue = users.some(isUp) ? 'first copy what its pod can still read. Then ' : '';
    return makeReason('VolumeLost', {
      message: `the volume ${volume} of PVC ${nameOf(claim)} no longer exists, and its data is lost`,
      since,
      opens: `${rescue}restore a backup, or delete this PVC and its pod, which is down until it has an empty PVC:`,
      commands: [
        kubectl('delete', claim, '--wait=false'),
        ...users.map((pod) => kubectl('delete', pod)),
      ],
    });
  }
  const reason = explainUnbound(claim, facts);
  return reason && (explainOutdatedClass(claim, facts) ?? reason);
}

function explainUnbound(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason | undefined {
  const since = claim.metadata.creationTimestamp;
  const warning = newestWarning(facts, claim);
  const said = warning?.message ? `: ${warning.message.trim().replaceAll('\n', ' ')}` : '';
  const volume = claim.spec?.volumeName ?? '';
  if (volume !== '') {
    return makeReason('VolumeNotBound', {
      message: `PVC ${nameOf(claim)} refers to the volume ${volume}, which is not bound to it${said}`,
      since,
      opens: 'check that this volume exists, is available and matches the PVC:',
      commands: [plainKubectl('describe', 'pv', safeNameArgument(volume))],
    });
  }
  const className = classOf(claim);
  if (className === '') return explainNoClass(claim, facts);
  const storageClass = facts.storageClasses?.find((item) => nameOf(item) === className);
  if (facts.storageClasses && !storageClass) {
    // Hand-written volumes need no StorageClass object.
    const isOfVolumes = facts.volumes?.some(
      (other) => classOf(other) === className && isHandWritten(other),
    );
    return isOfVolumes ? explainNoVolume(claim, facts) : explainUnknownClass(claim, facts);
  }
  const mayLackProvisioner = (storageClass?.provisioner ?? NO_PROVISIONER) === NO_PROVISIONER;
  if (mayLackProvisioner && (storageClass || !facts.volumes) && lacksVolume(claim, facts))
    return explainNoVolume(claim, facts);
  const selected = claim.metadata.annotations?.[SELECTED_NODE] ?? '';
  const skipped = explainSkippedScheduler(claim, facts);
  if (skipped || (waitsForConsumer(storageClass) && selected === '')) return skipped;
  const provisioner = storageClass?.provisioner ?? 'its provisioner';
  if (provisioner === NO_PROVISIONER) return explainNoVolume(claim, facts);
  // A few provisioners support selectors, so a refusal must be known.
  if (claim.spec?.selector && (isLocalProvisioner(provisioner) || /selector/i.test(said)))
    return explainSelector(claim, facts);
  if (storageClass && !workingClasses(facts).includes(storageClass))
    return explainNoDriver(claim, storageClass, facts);
  return makeReason('VolumeNotProvisioned', {
    message: `PVC ${nameOf(claim)} is waiting for a volume from ${provisioner}${said}`,
    since,
    opens:
      said === ''
        ? `wait for ${provisioner}, and check that it is running:`
        : `${provisioner} will retry; see the events of the PVC:`,
    byItself: warning === undefined,
    commands: [kubectl('describe', claim)],
  });
}

function explainNoDriver(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  facts: ClusterFacts,
): Reason {
  const others = workingClasses(facts);
  const usual = defaultClassOf(others);
  const known = others.length > 0 ? `another class (there ${namesOf(others)})` : 'another class';
  return makeReason('NoDriver', {
    message: `PVC ${nameOf(claim)} requests the StorageClass ${nameOf(storageClass)}, whose driver ${driverOf(storageClass)} is not installed`,
    since: claim.metadata.creationTimestamp,
    ...otherClassStep(
      claim,
      facts,
      `install that driver, or set storageClassName in the manifest to ${usual ? `the default class ${nameOf(usual)}` : known}`,
    ),
  });
}

const isHandWritten = ({ metadata }: PersistentVolume) => !metadata.annotations?.[PROVISIONED_BY];

/** Explains a PVC that no volume matches and whose class has no provisioner. */
function explainNoVolume(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason {
  return makeReason('NoVolume', {
    message:
      `no volume of class ${classText(claim)} matches PVC ${nameOf(claim)}, ` +
      `and the class has no provisioner${unfitVolumesText(claim, facts)}`,
    since: claim.metadata.creationTimestamp,
    opens: `create ${wantedVolumeText(claim)}`,
    commands: [plainKubectl('get', 'pv')],
  });
}

function explainSelector(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason {
  const selector = selectorFromObject(claim.spec?.selector);
  const selected = unusedVolumes(claim, facts).find(
    ({ metadata, status }) => status?.phase === 'Available' && matches(selector, metadata.labels),
  );
  const wanted = selected && classOf(selected) !== classOf(claim) ? classText(selected) : '""';
  return makeReason('SelectorNotProvisioned', {
    message: `PVC ${nameOf(claim)} has a selector, so its StorageClass ${classOf(claim)} provisions no volume for it, and no existing one fits${unfitVolumesText(claim, facts)}`,
    since: claim.metadata.creationTimestamp,
    ...otherClassStep(
      claim,
      facts,
      `for a hand-written volume ${wanted === '""' ? 'without a class' : 'of that class'}, set storageClassName: ${wanted}; for a new, empty volume, remove the selector. Change the manifest`,
    ),
  });
}

function explainNoClass(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason {
  const since = claim.metadata.creationTimestamp;
  const classes = workingClasses(facts);
  if (claim.spec?.storageClassName === '') return explainNoVolume(claim, facts);
  const usual = defaultClassOf(facts.storageClasses ?? []);
  if (!usual && unusedVolumes(claim, facts).some((volume) => classOf(volume) === ''))
    return explainNoVolume(claim, facts);
  if (usual || classes.length === 0) {
    return makeReason(usual ? 'ClassComing' : 'NoDefaultClass', {
      message: usual
        ? `PVC ${nameOf(claim)} is about to get the default StorageClass ${nameOf(usual)}`
        : `PVC ${nameOf(claim)} specifies no StorageClass, and the cluster has none with a provisioner`,
      since,
      opens: usual
        ? 'wait for the volume controller'
        : 'install a volume provisioner and its StorageClass',
      byItself: usual !== undefined,
    });
  }
  return makeReason('NoDefaultClass', {
    message: `PVC ${nameOf(claim)} specifies no StorageClass, and none is the default`,
    since,
    ...otherClassStep(
      claim,
      facts,
      `make a class the default, with the annotation storageclass.kubernetes.io/is-default-class=true, or set storageClassName in the manifest (there ${namesOf(classes)})`,
    ),
  });
}

const namesOf = (classes: readonly StorageClass[]) =>
  classes.length === 1
    ? `is ${classes.map(nameOf).join()}`
    : `are ${classes.map(nameOf).join(', ')}`;

/** The classes whose driver is not known to be missing. */
const workingClasses = ({ storageClasses: classes = [], volumes = [], drivers }: ClusterFacts) =>
  classes.filter((storageClass) => hasDriver(storageClass, { classes, volumes, drivers }));

function explainUnknownClass(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason {
  const classes = workingClasses(facts);
  const known = classes.length === 0 ? 'there is none' : `there ${namesOf(classes)}`;
  return makeReason('NoSuchClass', {
    message: `PVC ${nameOf(claim)} requests the StorageClass ${classOf(claim)}, which does not exist`,
    since: claim.metadata.creationTimestamp,
    ...otherClassStep(
      claim,
      facts,
      `create this StorageClass, or specify another one in the manifest (${known})`,
    ),
  });
}

function otherClassStep(claim: PersistentVolumeClaim, facts: ClusterFacts, how: string) {
  return isReplaceable(claim)
    ? {
        opens: `${how} and have the PVC recreated, which keeps the pods:`,
        commands: recreationOf(claim, facts),
      }
    : {
        opens: `${how}. A data source, a restore or a migration is to fill this PVC, so do not let it be replaced by an empty one`,
      };
}

function explainDeletion(
  claim: PersistentVolumeClaim,
  { pods, volumes = [] }: ClusterFacts,
): Reason {
  const since = claim.metadata.deletionTimestamp;
  const users = pods.filter((pod) => claimNames(pod).includes(nameOf(claim)));
  const [finalizer = ''] = claim.metadata.finalizers ?? [];
  if (users.length > 0) return explainUse(claim, users, volumes);
  return makeReason('Finalizer', {
    message:
      `PVC ${nameOf(claim)} is being ` +
      `deleted${finalizer && `; the finalizer ${finalizer} blocks the deletion`}`,
    since,
    opens: finalizer
      ? `wait for the controller that added ${finalizer}. Remove the ` +
        'finalizer only if that controller is permanently gone:'
      : 'wait for the garbage collector',
    byItself: finalizer === '' || finalizer.startsWith('kubernetes.io/'),
    commands:
      finalizer && !finalizer.startsWith('kubernetes.io/') ? [removeFinalizersCommand(claim)] : [],
  });
}

/**
 * Explains a terminating PVC that pods still use. This is the last chance to keep the data: when
 * the pods end, the PVC is deleted, and its volume with it unless that is retained.
 */
function explainUse(
  claim: PersistentVolumeClaim,
  users: readonly Pod[],
  volumes: readonly PersistentVolume[],
): Reason {
  const name = claim.spec?.volumeName ?? '';
  const isSafe = isRetained(claim, volumes);
  const reason = makeReason('ClaimInUse', {
    message:
      `PVC ${nameOf(claim)} is being deleted, but is still in ` +
      `use by ${users.map(nameOf).join(', ')}`,
    since: claim.metadata.deletionTimestamp,
    opens: isSafe
      ? `its volume ${name} is retained, so the data outlives the PVC; the next pod gets an empty volume until you bind that one again`
      : 'its data is deleted with it, unless you retain the volume:',
    commands: name === '' || isSafe ? [] : [retainCommand(name, volumes)],
  });
  const finish = users.some((pod) => controllerOf(pod))
    ? {
        how: 'to finish the deletion, scale down or delete the workload that uses the PVC',
        commands: [],
      }
    : {
        how: `to finish the deletion, ${isSafe ? '' : 'which loses the data unless the volume is retained, '}delete what uses the PVC:`,
        commands: users.map((pod) => kubectl('delete', pod)),
      };
  return { ...reason, opens: [...reason.opens, finish] };
}

/** Explains the pending expansion of a bound PVC. */
function explainGrowth(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason | undefined {
  const wanted = claim.spec?.resources?.requests?.['storage'];
  const condition = claim.status?.conditions?.find(({ type }) =>
    ['FileSystemResizePending', 'Resizing', 'ControllerResizeError', 'NodeResizeError'].includes(
      type,
    ),
  );
  const corrected = explainCorrectedSize(claim, facts);
  if (corrected) return corrected;
  if (!condition || condition.status !== 'True') return undefined;
  if (claim.status?.allocatedResourceStatuses?.['storage']?.endsWith('Infeasible')) {
    return explainRefusedGrowth(claim, condition);
  }
  const needsPod = condition.type === 'FileSystemResizePending';
  const warning = newestWarning(facts, claim);
  const resize = pendingResize(claim, facts);
  const said = warning?.message ?? (needsPod ? undefined : condition.message);
  return makeReason('VolumeGrows', {
    message:
      `the volume of PVC ${nameOf(claim)} is being expanded ` +
      `to ${wanted}${said ? `: ${said}` : ''}`,
    since: condition.lastTransitionTime,
    opens: `wait for the ${needsPod ? 'node to resize the file system' : 'provisioner'}`,
    ...resize,
    byItself: warning === undefined && resize?.byItself !== false,
  });
}

/** Explains a rejected expansion. */
function explainRefusedGrowth(
  claim: PersistentVolumeClaim,
  { message, lastTransitionTime }: PersistentVolumeClaimCondition,
): Reason {
  const wanted = claim.spec?.resources?.requests?.['storage'];
  const size = claim.status?.capacity?.['storage'] ?? '';
  return makeReason('VolumeCannotGrow', {
    message:
      `the volume of PVC ${nameOf(claim)} cannot be expanded ` +
      `from ${size} to ${wanted}: ${message}`,
    since: lastTransitionTime,
    opens: 'request a smaller size, which must be more than the current one:',
    commands: [expandCommand(claim, leastRequestOf(claim))],
  });
}
