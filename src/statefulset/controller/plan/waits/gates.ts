// A gate is a condition that blocks an action. Each gate lists its rule number, the field that
// opens it, and the value that this field must have. The value `absent` means that the field, or
// the object that it identifies, must be gone.

/** A gate: data for `plan` and `explain`. */
export interface Gate {
  /** The rule of the specification that closes it. */
  readonly rule: string;
  /** The field, of the object in `Wait.waitsFor`, that must change. */
  readonly field: string;
  /** The value that opens the gate; a wait may name a more exact one. */
  readonly wanted: string;
  /** What is held back and why, as a sentence. */
  readonly why: string;
}

const READY = { field: 'status.conditions[Ready].status', wanted: 'True' } as const;
const GONE = { field: 'metadata.uid', wanted: 'absent' } as const;
const PARTITION = 'spec.updateStrategy.rollingUpdate.partition';
const STRATEGY = 'spec.updateStrategy.type';

export const GATES = {
  SetTerminating: {
    rule: 'SS-606',
    field: 'metadata.finalizers',
    wanted: 'absent',
    why: 'The set is being deleted: its pods are left as they are.',
  },
  SetStalled: {
    rule: 'OS-109',
    field: 'status.conditions[Progressing].status',
    wanted: 'True',
    why: 'No member is removed until the stalled set is corrected or scaled again.',
  },
  StopOrder: {
    rule: 'OS-208',
    ...GONE,
    why: 'An ordered set without a leader stops one pod at a time.',
  },
  RecreateGateOff: {
    rule: 'SS-500',
    field: STRATEGY,
    wanted: 'RollingUpdate',
    why: 'The strategy Recreate needs the feature gate StatefulSetRecreateStrategy.',
  },
  RecreateOldPods: {
    rule: 'SS-496',
    ...GONE,
    why: 'No pod is created while one of an old revision exists.',
  },
  MemberJoins: {
    rule: 'OS-313',
    field: 'metadata.annotations[apps.ordinal.dev/hook-done]',
    wanted: 'join',
    why: "The new member is joining the application's cluster (hooks.join).",
  },
  JoinFirst: {
    rule: 'OS-340',
    field: 'metadata.annotations[apps.ordinal.dev/hook-done]',
    wanted: 'join',
    why: 'The member keeps running until a new member has joined, which needs its vote.',
  },
  MemberReplaced: {
    rule: 'OS-413',
    ...GONE,
    why: 'The member is being replaced: its pod and its PVCs are deleted, and then created again.',
  },
  ReplacementHeld: {
    rule: 'OS-413',
    ...GONE,
    why: 'The member is replaced only while the others have a quorum, and no other one is starting.',
  },
  MemberLeaves: {
    rule: 'OS-307',
    ...GONE,
    why:
      "The member is leaving the application's cluster " +
      '(hooks.leave); its pod is deleted afterwards.',
  },
  LeaveNeedsPod: {
    rule: 'OS-307',
    field: 'status.phase',
    wanted: 'Running',
    why: 'The removed member has not left yet, and hooks.leave needs a running pod.',
  },
  LeaveUnfinished: {
    rule: 'OS-308',
    field: 'metadata.annotations[apps.ordinal.dev/leaving]',
    wanted: 'absent',
    why: 'The spec asks for the member again, but it leaves until hooks.leave succeeds or you cancel it.',
  },
  LeaderHandsOver: {
    rule: 'OS-309',
    field: 'metadata.annotations[apps.ordinal.dev/hook-done]',
    wanted: 'hand-over',
    why: 'The leader is handing over to another member; its pod is deleted afterwards.',
  },
  LeaderCordoned: {
    rule: 'OS-329',
    field: 'metadata.annotations[apps.ordinal.dev/handed-over]',
    wanted: 'a recent time',
    why:
      'The node of the leader is cordoned, so another member ' +
      'takes over before the leader can be evicted.',
  },
  HookRefused: {
    rule: 'OS-327',
    ...GONE,
    why: 'The pod was not created from a revision of the set, so the pending hook cannot run.',
  },
  MemberVerifies: {
    rule: 'OS-328',
    field: 'metadata.annotations[apps.ordinal.dev/verified]',
    wanted: 'its revision',
    why: 'The update continues when hooks.verify has succeeded in the updated member.',
  },
  HeirMissing: {
    rule: 'OS-321',
    ...READY,
    why: 'The leader is deleted when a remaining member is ready to take over.',
  },
  LeaderBroken: {
    rule: 'OS-321',
    ...READY,
    why:
      'The leader is unhealthy and may be the only member with all the ' +
      'data, so another member must become the leader first.',
  },
  ReturnNeedsLeader: {
    rule: 'OS-308',
    field: 'status.leader.name',
    wanted: 'a ready member',
    why: 'The member has left, and gets new PVCs only if a ready member leads. It waits for up to 30 s.',
  },
  MemberResizes: {
    rule: 'OS-316',
    field: 'status.conditions[PodResizePending]',
    wanted: 'absent',
    why: 'The CPU and memory of the member are being resized in place.',
  },
  VolumeGrows: {
    rule: 'OS-401',
    field: 'status.capacity.storage',
    wanted: 'spec.resources.requests.storage',
    why: 'The volume is being expanded to the size that its PVC requests.',
  },
  VolumeMigrates: {
    rule: 'OS-404',
    field: 'status.phase',
    wanted: 'Succeeded',
    why: "The member's data is being copied to a volume of another storage class.",
  },
  PodTerminal: {
    rule: 'SS-306',
    ...GONE,
    why: 'The finished pod is deleted before its replacement is created.',
  },
  PodTerminating: {
    rule: 'SS-310',
    field: 'metadata.deletionTimestamp',
    wanted: 'absent',
    why: 'The pod is being deleted; its name is free when it is gone.',
  },
  PodNotRunning: {
    rule: 'SS-311',
    field: 'status.phase',
    wanted: 'Running',
    why: 'The pod is not running yet.',
  },
  PodNotReady: { rule: 'SS-311', ...READY, why: 'The pod is not ready.' },
  PodNotAvailable: {
    rule: 'SS-312',
    field: 'status.conditions[Ready].lastTransitionTime',
    wanted: 'older than spec.minReadySeconds',
    why: 'The pod has not been ready for minReadySeconds yet.',
  },
  ClaimStale: {
    rule: 'SS-258',
    ...GONE,
    why: 'The PVC belongs to an earlier pod with this name and is about to be garbage collected.',
  },
  ClaimTerminating: { rule: 'SS-210', ...GONE, why: 'A PVC of the pod is being deleted.' },
  ClaimUnbound: {
    rule: 'SS-861',
    field: 'status.phase',
    wanted: 'Bound',
    why: 'The PVC is not bound yet, so its pod cannot start. Nothing else waits for it.',
  },
  EarlierSlot: {
    rule: 'SS-303',
    ...READY,
    why: 'With OrderedReady, a pod is handled when all pods with lower ordinals are available.',
  },
  SlotsFirst: {
    rule: 'SS-335',
    ...READY,
    why: 'With OrderedReady, the set scales down only when all remaining pods are available.',
  },
  HigherCondemned: {
    rule: 'SS-330',
    ...GONE,
    why: 'Pods are scaled down one by one, from the highest ordinal.',
  },
  NotFirstUnavailable: {
    rule: 'SS-332',
    ...READY,
    why: 'An unhealthy pod is scaled down only if no other one comes before it.',
  },
  ScalingFirst: {
    rule: 'SS-340',
    ...READY,
    why: 'With OrderedReady, the update starts only when scaling has finished.',
  },
  Partition: {
    rule: 'SS-441',
    field: PARTITION,
    wanted: 'at most the slot',
    why: 'The partition keeps pods with lower ordinals from being updated.',
  },
  Paused: {
    rule: 'OS-301',
    field: 'spec.paused',
    wanted: 'false',
    why: 'The set is paused: its pods stay as they are.',
  },
  QuorumNeeded: {
    rule: 'OS-311',
    field: 'status.currentHealthy',
    wanted: 'enough',
    why: 'Deleting this member would leave fewer than minAvailable members ready.',
  },
  QuorumOfAll: {
    rule: 'OS-323',
    field: 'spec.minAvailable',
    wanted: 'fewer than the members that run',
    why: 'minAvailable requires all members that the set can run, so none can be disrupted.',
  },
  GroupTurn: {
    rule: 'OS-319',
    field: 'status.conditions[Progressing].reason',
    wanted: 'Complete',
    why: 'Another set of the rollout group comes first, or has members missing.',
  },
  OnDelete: {
    rule: 'SS-471',
    field: STRATEGY,
    wanted: 'RollingUpdate',
    why: 'With OnDelete, a pod is updated only when you delete it.',
  },
  RevisionUnproven: {
    rule: 'OS-302',
    ...READY,
    why: 'The member keeps its template until the new one works in the members that have it.',
  },
  UpdateOrder: {
    rule: 'SS-432',
    ...READY,
    why:
      'Pods are updated one at a time, from the highest ' +
      'ordinal; the previous one must be available.',
  },
  UpdateBudget: {
    rule: 'SS-453',
    ...READY,
    why: 'As many pods are unavailable as maxUnavailable allows.',
  },
  RolloutIncomplete: {
    rule: 'SS-481',
    field: 'status.updatedReplicas',
    wanted: 'spec.replicas',
    why: 'status.currentRevision advances when all pods are updated and ready.',
  },
} as const satisfies Readonly<Record<string, Gate>>;

export type GateName = keyof typeof GATES;
