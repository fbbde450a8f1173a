// The reasons against a stop that would lose data.
import { containerStatusOf } from '../../../core/api/core/pod/container-status.ts';
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import {
  checkAdvice,
  locationText,
  mountAdvice,
  type DataOutside,
} from '../../catalog/plan/data/data-outside.ts';
import type { StopCheck, StopObjection } from './stop-facts.ts';

export const dataNotOnPvc: StopCheck = ({ pod, outside }) =>
  outside && hasFilesToLose(pod, outside) ? lossOnStop(pod, outside) : undefined;

export const lossOnStop = (pod: Pod, outside: DataOutside): StopObjection => ({
  message: `pod ${nameOf(pod)} ${outside.isCertain ? 'loses' : 'probably loses'} its data when it stops, because ${locationText(outside)}`,
  remedy: correctionOf(outside),
  isGuess: !outside.isCertain,
});

/** The order matters, because the new mount replaces the pod. */
export function correctionOf(outside: DataOutside): string {
  const steps = `take a dump of ${outside.server.database.name} first, then ${mountAdvice(outside)}, and load the dump`;
  const check = checkAdvice(outside);
  return check ? `${check}; if that is not on a PVC, ${steps}` : steps;
}

/** A container's own files end with it. Only a volume of the pod outlasts a crash. */
export function hasFilesToLose(pod: Pod, { server, directory }: DataOutside): boolean {
  const { state, lastState } = containerStatusOf(pod, server.container) ?? {};
  if (state?.running) return true;
  return (
    directory.volume !== undefined && (state?.terminated ?? lastState?.terminated) !== undefined
  );
}

/** A Terminating PVC is deleted with its data as soon as its pod stops. */
export const claimsBeingDeleted: StopCheck = ({ pod, claims = [] }) => {
  const terminating = claims.find(
    (claim) => isTerminating(claim) && claimNames(pod).includes(nameOf(claim)),
  );
  return (
    terminating && {
      message: `pod ${keyOf(pod)} is not stopped, because its PVC ${nameOf(terminating)} is being deleted and would lose its data`,
      remedy: `run ${quotedCommand('ordinal', 'why', '-n', namespaceOf(pod))} for how to keep that data`,
    }
  );
};
