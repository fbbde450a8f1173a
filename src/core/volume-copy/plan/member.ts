// The pod whose volumes a helper pod works on. It is usually a member of a set.
import type { Container, Pod, PodTemplateSpec, SELinuxOptions } from '../../api/generated/types.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { podNameOf } from '../../api/ordinal/members.ts';
import { memberTemplate } from '../../api/ordinal/overrides.ts';

export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';
export const POD_INDEX_LABEL = 'apps.kubernetes.io/pod-index';

export interface MemberBlueprint {
  /** The name of the member's pod, or of the object that has its template. */
  readonly name: string;
  readonly template: PodTemplateSpec;
  /** The member's pod, if it has one at the moment. */
  readonly pod?: Pod | undefined;
}

export interface UserIds {
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
}

/** The member of an ordinal, with its overrides and identity labels. */
export function memberOf(set: AnySet, ordinal: number, pod?: Pod): MemberBlueprint {
  const name = podNameOf(set, ordinal);
  const { metadata, spec } = memberTemplate(set, ordinal, set.spec?.template ?? {});
  const labels = { ...metadata?.labels, [POD_NAME_LABEL]: name, [POD_INDEX_LABEL]: `${ordinal}` };
  return { name, template: { metadata: { ...metadata, labels }, ...(spec && { spec }) }, pod };
}

/** The first container that mounts a PVC. Injected sidecars are not in the template. */
export function dataContainerOf({ template: { spec } }: MemberBlueprint): Container | undefined {
  const others = (spec?.volumes ?? []).filter((volume) => !volume.persistentVolumeClaim);
  // The pod template does not list the volumes of `volumeClaimTemplates`, so a mount counts as a
  // PVC unless it names another type of volume.
  const isClaim = (mount: { name: string }) => !others.some(({ name }) => name === mount.name);
  const mountsClaim = ({ volumeMounts = [], volumeDevices = [] }: Container) =>
    [...volumeMounts, ...volumeDevices].some(isClaim);
  return spec?.containers.find(mountsClaim) ?? spec?.containers[0];
}

/**
 * Returns the UID and GID that the member runs as. Each is undefined if the API does not show it,
 * because it comes from the image.
 */
export function userOf(member: MemberBlueprint): UserIds {
  const name = dataContainerOf(member)?.name;
  const spec = member.pod?.spec ?? member.template.spec;
  const own = spec?.containers.find((container) => container.name === name)?.securityContext;
  const status = member.pod?.status?.containerStatuses?.find(
    (containerStatus) => containerStatus.name === name,
  );
  return {
    uid: own?.runAsUser ?? spec?.securityContext?.runAsUser ?? status?.user?.linux?.uid,
    gid: own?.runAsGroup ?? spec?.securityContext?.runAsGroup ?? status?.user?.linux?.gid,
  };
}

/** The options that apply to the member's data container. Its own replace those of the pod. */
export function seLinuxOptionsOf(member: MemberBlueprint): SELinuxOptions | undefined {
  const name = dataContainerOf(member)?.name;
  const spec = member.pod?.spec ?? member.template.spec;
  const own = spec?.containers.find((container) => container.name === name)?.securityContext;
  return own?.seLinuxOptions ?? spec?.securityContext?.seLinuxOptions;
}
