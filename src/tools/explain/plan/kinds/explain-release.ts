// Explains a Helm release whose last operation is pending or has failed, with what Helm waits for.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { releaseNameOf } from '../../../../core/api/meta/helm-release.ts';
import {
  finishCommandOf,
  isPending,
  PENDING_ADVICE,
  pendingText,
  type ReleaseState,
} from '../../../../core/api/meta/helm-state.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { whyCommand } from '../command.ts';
import { explainObject } from '../explain-any.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { makeReason, severityOf, type DerivedExplanation, type Reason } from '../reason.ts';

/** `facts` are those of the release's namespace. */
export function explainRelease(state: ReleaseState, facts: ClusterFacts): DerivedExplanation {
  const { name, namespace, revision, status, since } = state;
  const own = <T extends KubernetesObject>(objects: readonly T[] = []) =>
    objects.filter((object) => releaseNameOf(object) === name);
  const { sets = [], deployments = [], daemonSets = [], jobs = [] } = facts;
  const awaited = [
    ...own<KubernetesObject>([...sets, ...deployments, ...daemonSets, ...jobs]).flatMap((object) =>
      waitFor(object, facts),
    ),
    ...own(facts.claims).flatMap((claim) => waitForClaim(claim, facts)),
  ];
  const pending = makeReason('ReleasePending', {
    message: pendingText(state),
    since,
    opens: `${PENDING_ADVICE}:`,
    commands: [finishCommandOf(state)],
  });
  const waits = isPending(state) ? [...awaited, pending] : awaited;
  const note =
    'its objects are ready now, and the next `helm upgrade` that succeeds ends that state';
  return {
    object: `Release/${name}`,
    namespace,
    severity: severityOf(waits, true),
    summary: isPending(state) ? status : `revision ${revision} has failed`,
    waits,
    members: [],
    ...(waits.length === 0 && { notes: [note] }),
  };
}

const wordOf = (object: KubernetesObject) => `${object.kind.toLowerCase()}/${nameOf(object)}`;

function waitFor(object: KubernetesObject, facts: ClusterFacts): Reason[] {
  const { severity = 'well', summary } = explainObject(object, facts) ?? {};
  if (severity === 'well') return [];
  return [
    makeReason('ReleaseWaits', {
      message: `it waits for ${wordOf(object)}: ${summary}`,
      waitsFor: `${object.kind}/${nameOf(object)}`,
      byItself: severity === 'waiting',
      opens: 'see why:',
      commands: [whyCommand(object)],
    }),
  ];
}

/** Helm's `--wait` waits until each PVC is bound, and some classes bind one only for a pod. */
function waitForClaim(claim: PersistentVolumeClaim, facts: ClusterFacts): Reason[] {
  const uses = (spec: Pod['spec']) =>
    claimNames({ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec }).includes(nameOf(claim));
  if (claim.status?.phase !== 'Pending' || facts.pods.some(({ spec }) => uses(spec))) return [];
  const storageClass = findNamed(facts.storageClasses, claim.spec?.storageClassName ?? '');
  if (storageClass?.volumeBindingMode !== 'WaitForFirstConsumer') return waitFor(claim, facts);
  const cronJob = facts.cronJobs?.find((one) => uses(podTemplateOf(one)?.spec));
  const user = cronJob ? `only the Jobs of ${wordOf(cronJob)} use it` : 'no pod uses it';
  return [
    makeReason('ReleaseWaits', {
      message: `Helm's --wait waits for PVC ${nameOf(claim)}, which is bound only when a pod uses it, and ${user}`,
      about: `PersistentVolumeClaim/${nameOf(claim)}`,
      opens:
        'run `helm upgrade --install` again without --wait, or give the PVC a StorageClass whose volumeBindingMode is Immediate',
    }),
  ];
}
