// Volume mounts and volume devices of containers.
import type {
  Container,
  Volume,
  VolumeDevice,
  VolumeMount,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notFound,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { isBlank, type Causes } from '../field-rules.ts';
import { validateDescendingPath } from '../path-validation.ts';

/** The valid volumes of the pod by name. */
export type VolumesByName = ReadonlyMap<string, Volume>;

export function validateMountsAndDevices(
  container: Pick<Container, 'volumeMounts' | 'volumeDevices' | 'securityContext'>,
  path: FieldPath,
  volumes: VolumesByName,
): Causes {
  const { volumeMounts = [], volumeDevices = [] } = container;
  return [
    ...validateMounts(volumeMounts, path.child('volumeMounts'), {
      volumes,
      devices: volumeDevices,
      privileged: container.securityContext?.privileged === true,
    }),
    ...validateDevices(volumeDevices, path.child('volumeDevices'), {
      volumes,
      mounts: volumeMounts,
    }),
  ];
}

interface MountContext {
  volumes: VolumesByName;
  devices: readonly VolumeDevice[];
  privileged: boolean;
}

function validateMounts(
  mounts: readonly VolumeMount[],
  path: FieldPath,
  { volumes, devices, privileged }: MountContext,
): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  mounts.forEach((mount, i) => {
    const name = mount.name ?? '';
    const mountPath = mount.mountPath ?? '';
    const namePath = path.index(i).child('name');
    const mountPathPath = path.index(i).child('mountPath');
    if (name === '') causes.push(required(namePath));
    if (!volumes.has(name)) causes.push(notFound(namePath, name));
    if (mountPath === '') causes.push(required(mountPathPath));
    if (seen.has(mountPath)) causes.push(invalidValue(mountPathPath, mountPath, 'must be unique'));
    seen.add(mountPath);
    if (devices.some((device) => device.name === name)) {
      causes.push(invalidValue(namePath, name, 'must not already exist in volumeDevices'));
    }
    if (devices.some((device) => device.devicePath === mountPath)) {
      const message = 'must not already exist as a path in volumeDevices';
      causes.push(invalidValue(mountPathPath, mountPath, message));
    }
    // Upstream reports the following errors at the path of the list, without the mount's index.
    addAll(causes, validateSubPaths(mount, path, i));
    addAll(causes, validatePropagation(mount, path, privileged));
    addAll(causes, validateRecursiveReadOnly(mount, path.child('recursiveReadOnly')));
  });
  return causes;
}

function validateSubPaths(mount: VolumeMount, path: FieldPath, i: number): Causes {
  const { subPath, subPathExpr } = mount;
  const causes: StatusCause[] = [];
  if (!isBlank(subPath)) addAll(causes, validateDescendingPath(subPath, path.child('subPath')));
  if (isBlank(subPathExpr)) return causes;
  if (!isBlank(subPath)) {
    const message = 'subPathExpr and subPath are mutually exclusive';
    causes.push(invalidValue(path.index(i).child('subPathExpr'), subPathExpr, message));
  }
  addAll(causes, validateDescendingPath(subPathExpr, path.child('subPathExpr')));
  return causes;
}

function validatePropagation(mount: VolumeMount, path: FieldPath, privileged: boolean): Causes {
  const propagation = mount.mountPropagation;
  if (propagation === undefined) return [];
  const propagationPath = path.child('mountPropagation');
  const supported = ['Bidirectional', 'HostToContainer', 'None'];
  const causes: StatusCause[] = [];
  if (!supported.includes(propagation)) {
    causes.push(notSupported(propagationPath, propagation, supported));
  }
  if (propagation === 'Bidirectional' && !privileged) {
    const message = 'Bidirectional mount propagation is available only to privileged containers';
    causes.push(forbidden(propagationPath, message));
  }
  return causes;
}

function validateRecursiveReadOnly(mount: VolumeMount, path: FieldPath): Causes {
  const mode = mount.recursiveReadOnly;
  if (mode === undefined || mode === 'Disabled') return [];
  const causes: StatusCause[] = [];
  if (mode !== 'Enabled' && mode !== 'IfPossible') {
    causes.push(notSupported(path, mode, ['Disabled', 'Enabled', 'IfPossible']));
    return causes;
  }
  if (mount.readOnly !== true)
    causes.push(forbidden(path, 'may only be specified when readOnly is true'));
  if ((mount.mountPropagation ?? 'None') !== 'None') {
    const message = 'may only be specified when mountPropagation is None or not specified';
    causes.push(forbidden(path, message));
  }
  return causes;
}

interface DeviceContext {
  volumes: VolumesByName;
  mounts: readonly VolumeMount[];
}

function validateDevices(
  devices: readonly VolumeDevice[],
  path: FieldPath,
  { volumes, mounts }: DeviceContext,
): Causes {
  if (devices.length === 0) return [];
  const names = new Set<string>();
  const paths = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [i, device] of devices.entries()) {
    const name = device.name ?? '';
    const devicePath = device.devicePath ?? '';
    const namePath = path.index(i).child('name');
    const devicePathPath = path.index(i).child('devicePath');
    addAll(causes, validateDeviceVolume(name, namePath, { names, volumes }));
    if (devicePath === '') causes.push(required(devicePathPath));
    if (paths.has(devicePath))
      causes.push(invalidValue(devicePathPath, devicePath, 'must be unique'));
    if (devicePath.split('/').includes('..')) {
      causes.push(invalidValue(devicePathPath, devicePath, "can not contain backsteps ('..')"));
    } else paths.add(devicePath);
    if (mounts.some((mount) => mount.name === name)) {
      causes.push(invalidValue(namePath, name, 'must not already exist in volumeMounts'));
    }
    if (mounts.some((mount) => mount.mountPath === devicePath)) {
      const message = 'must not already exist as a path in volumeMounts';
      causes.push(invalidValue(devicePathPath, devicePath, message));
    }
    if (name !== '') names.add(name);
  }
  return causes;
}

function validateDeviceVolume(
  name: string,
  path: FieldPath,
  { names, volumes }: { names: ReadonlySet<string>; volumes: VolumesByName },
): Causes {
  const volume = volumes.get(name);
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path));
  if (names.has(name)) causes.push(invalidValue(path, name, 'must be unique'));
  if (volume === undefined) causes.push(notFound(path, name));
  else if (!volume.persistentVolumeClaim && !volume.ephemeral) {
    const message =
      'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode';
    causes.push(invalidValue(path, name, message));
  }
  return causes;
}
