// Creates and deletes VolumeAttachments for the CSI volumes of scheduled pods. Each driver's
// external attacher acts on them.
import { claimKeys } from '../../../core/api/core/volume/claims-of-pod.ts';
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  VolumeAttachment,
} from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import { csiDrivers, volumeAttachments } from '../../../core/api/other-resources.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
} from '../../../core/api/resources.ts';
import { attachmentIdentityOf } from '../../../core/api/storage/cloud-disk.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type {
  Controller,
  ControllerContext,
  EventRecorder,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { attachCloudDisk, type DiskAttacher } from './disk-attacher.ts';
import { planAttachments, type VolumeView } from './plan/plan-attachments.ts';

const BY_CLAIM = 'claim to attach';
const BY_VOLUME = 'attached volume';
const BY_NODE = 'node of attachment';
/** Upstream's maximum wait for an unmount before a forced detach. */
const UNMOUNT_MS_MAX = 360_000;

const MULTI_ATTACH =
  "Volume is already exclusively attached to one node and can't be attached to another";

type Informers = ReturnType<typeof createInformers>;

function createInformers({ informers }: Pick<ControllerContext, 'informers'>) {
  const podInformer = informers.informer(pods);
  const attachmentInformer = informers.informer(volumeAttachments);
  podInformer.addIndex(BY_CLAIM, claimKeys);
  attachmentInformer.addIndex(BY_VOLUME, (attachment) => [volumeOf(attachment)]);
  attachmentInformer.addIndex(BY_NODE, ({ spec }) => [spec.nodeName]);
  return {
    pods: podInformer,
    attachments: attachmentInformer,
    claims: informers.informer(persistentVolumeClaims),
    volumes: informers.informer(persistentVolumes),
    drivers: informers.informer(csiDrivers),
    nodes: informers.informer(nodes),
  };
}

const volumeOf = ({ spec }: VolumeAttachment) => spec.source.persistentVolumeName ?? '';

/** Creates the controller, whose queue keys are PersistentVolume names. */
export function createAttachDetachController(
  context: ControllerContext,
  attachDisk?: DiskAttacher,
): Runnable {
  const { client, clock } = context;
  const informers = createInformers(context);
  const recorder = createEventRecorder({ ...context, component: 'attachdetach-controller' });
  const api = client.resource(volumeAttachments);
  /** Since when each attachment has been unneeded, in milliseconds. */
  const unwantedSince = new Map<string, number>();

  const controller = createController({
    ...context,
    name: 'persistentvolume-attach-detach',
    informers: Object.values(informers),
    async reconcile(name) {
      const nowMs = monotonicMs(clock);
      const isOverdue = (sinceMs: number) => nowMs - sinceMs >= UNMOUNT_MS_MAX;
      const late = [...unwantedSince].filter(([, sinceMs]) => isOverdue(sinceMs));
      const overdue = new Set(late.map(([attachment]) => attachment));
      const view = viewOf(name, informers, overdue);
      const { attach, detach, mounted, refused } = planAttachments(view);
      const waiting = new Set(mounted.map(nameOf));
      for (const { metadata } of view.attachments) {
        if (!waiting.has(metadata.name ?? '')) unwantedSince.delete(metadata.name ?? '');
      }
      for (const attachment of waiting) {
        unwantedSince.set(attachment, unwantedSince.get(attachment) ?? nowMs);
      }
      for (const attachment of detach) {
        await api.delete({ name: nameOf(attachment) }).catch(ignoring(isNotFound));
      }
      for (const attachment of attach) {
        await api.create(attachment).catch(ignoring(isAlreadyExists));
      }
      await attachCloudDisk(view, { client, attachDisk });
      for (const pod of refused) {
        const message = `Multi-Attach error for volume "${name}" ${MULTI_ATTACH}`;
        recorder.event(pod, 'Warning', { reason: 'FailedAttachVolume', message });
      }
      return mounted.length > 0 ? { requeueAfterMs: UNMOUNT_MS_MAX } : {};
    },
  });

  const unsubscribe = [
    ...subscribe(informers, controller),
    informers.attachments.addEventHandler({
      update: (previous, attachment) => tellNews(previous, attachment, { informers, recorder }),
    }),
  ];
  return {
    async start() {
      await recorder.start();
      await controller.start();
    },
    async stop() {
      for (const stop of unsubscribe) stop();
      await controller.stop();
      await recorder.stop();
    },
  };
}

/**
 * Records an event about a successful or failed attach on each pod that uses the volume on that
 * node.
 */
function tellNews(
  previous: VolumeAttachment,
  attachment: VolumeAttachment,
  { informers, recorder }: { informers: Informers; recorder: EventRecorder },
): void {
  const before = previous.status;
  const { attached = false, attachError } = attachment.status ?? {};
  const volume = volumeOf(attachment);
  const failure = attachError?.message ?? '';
  const isNew = attached && before?.attached !== true;
  const hasFailed = failure !== '' && failure !== before?.attachError?.message;
  for (const pod of isNew || hasFailed ? podsOf(volume, informers) : []) {
    if (pod.spec?.nodeName !== attachment.spec.nodeName) continue;
    if (isNew) {
      const message = `AttachVolume.Attach succeeded for volume "${volume}" `;
      recorder.event(pod, 'Normal', { reason: 'SuccessfulAttachVolume', message });
    } else {
      const message = `AttachVolume.Attach failed for volume "${volume}" : ${failure}`;
      recorder.event(pod, 'Warning', { reason: 'FailedAttachVolume', message });
    }
  }
}

function viewOf(name: string, informers: Informers, overdue: ReadonlySet<string>): VolumeView {
  const volume = informers.volumes.lister.get({ name });
  const attacher = volume?.spec?.csi?.driver;
  return {
    volume,
    driver: attacher === undefined ? undefined : informers.drivers.lister.get({ name: attacher }),
    pods: podsOf(name, informers),
    attachments: informers.attachments.lister.byIndex(BY_VOLUME, name),
    nodeOf: (node) => informers.nodes.lister.get({ name: node }),
    overdue,
  };
}

/** The pods that use the volume's PVC. */
function podsOf(name: string, { volumes, claims, pods: podInformer }: Informers): Pod[] {
  const reference = volumes.lister.get({ name })?.spec?.claimRef;
  const key = `${reference?.namespace ?? ''}/${reference?.name ?? ''}`;
  const claim = reference && claims.lister.get(splitKey(key));
  if (claim?.spec?.volumeName !== name) return [];
  return podInformer.lister.byIndex(BY_CLAIM, key);
}

function subscribe(informers: Informers, controller: Controller): (() => void)[] {
  const onVolume = (volume: PersistentVolume) => {
    if (attachmentIdentityOf(volume)) controller.enqueue(nameOf(volume));
  };
  const onNamed = (name: string | undefined) => {
    const volume = name ? informers.volumes.lister.get({ name }) : undefined;
    if (volume) onVolume(volume);
  };
  const onClaim = ({ spec }: PersistentVolumeClaim) => onNamed(spec?.volumeName);
  const onPod = (pod: Pod) => {
    for (const key of claimKeys(pod)) {
      const claim = informers.claims.lister.get(splitKey(key));
      if (claim) onClaim(claim);
    }
  };
  const onAttachment = (attachment: VolumeAttachment) => controller.enqueue(volumeOf(attachment));
  const onNode = (node: Node) => {
    for (const attachment of informers.attachments.lister.byIndex(BY_NODE, nameOf(node))) {
      onAttachment(attachment);
    }
  };
  const says = ({ spec, status }: Node) => [spec?.taints, status?.volumesInUse];
  const onDrivers = () => {
    for (const volume of informers.volumes.lister.list()) onVolume(volume);
  };
  const always = <T>(handle: (object: T) => void) => ({
    add: handle,
    update: (_previous: T, object: T) => handle(object),
    delete: handle,
  });
  return [
    informers.volumes.addEventHandler(always(onVolume)),
    informers.claims.addEventHandler(always(onClaim)),
    informers.pods.addEventHandler(always(onPod)),
    informers.attachments.addEventHandler(always(onAttachment)),
    informers.drivers.addEventHandler({ add: onDrivers, delete: onDrivers }),
    informers.nodes.addEventHandler({
      update(previous, node) {
        if (!jsonEqual(says(previous), says(node))) onNode(node);
      },
      delete: onNode,
    }),
  ];
}
