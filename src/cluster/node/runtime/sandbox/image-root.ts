// Builds the root of a container that has an image: the image's layers, which containers share,
// with the container's own writable layer on top.
import { chownSync, mkdirSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { mergedPaths } from '../root-view.ts';
import {
  addIdMappedMount,
  EMPTY_DIRECTORY,
  overlayOptions,
  upperDirectory,
  type RootFsBuilder,
} from './root-draft.ts';

/** `layers` are directories, the top one first. */
export function addImageLayers(draft: RootFsBuilder, layers: readonly string[]): void {
  const { options, view, entries } = draft;
  const lowers = linkLayers(draft, 'l', layers);
  const mode = statSync(layers[0] ?? options.dir).mode & 0o7777;
  const overlay = overlayOptions(draft, { lowers, name: 'root', mode });
  entries.push({ source: 'overlay', target: 'root', type: 'overlay', options: overlay });
  view.add({ at: '/', writable: upperDirectory(options, 'root'), lowers: layers });
}

/**
 * Creates a symlink with a short name for each layer, because mount options are limited to one
 * memory page.
 */
function linkLayers(draft: RootFsBuilder, name: string, layers: readonly string[]): string[] {
  const { options } = draft;
  mkdirSync(join(options.dir, name));
  return layers.map((layer, index) => {
    addIdMappedMount(draft, layer);
    symlinkSync(layer, join(options.dir, name, `${index}`));
    return `${name}/${index}`;
  });
}

/** A VOLUME of the image that gets a directory of its own, which starts with the image's files. */
export interface ImageVolume {
  /** With the image's symlinks resolved. */
  readonly containerPath: string;
  /** The name of its layer in the container's directory. */
  readonly name: string;
}

/**
 * Creates the directories that the image declares as volumes, unless the pod mounts something at
 * exactly that path. They are writable even if the root is not. Returns the anonymous volumes,
 * which the caller mounts in path order together with the pod's volumes, so that one can hide part
 * of a pod volume.
 */
export function addImageVolumes(draft: RootFsBuilder): ImageVolume[] {
  const { config } = draft.options;
  const taken = config.mounts.map(({ containerPath }) => draft.view.resolve(containerPath));
  const declared = new Set((config.imageVolumes ?? []).map((path) => draft.view.resolve(path)));
  const volumes = [...declared]
    .filter((at) => at !== '/' && !taken.includes(at))
    .map((containerPath, index) => ({ containerPath, name: `v${index}` }));
  if (config.anonymousVolumes) return volumes;
  for (const volume of volumes) {
    draft.view.ensureDirectory(volume.containerPath);
    if (config.readOnlyRootFilesystem) addImageVolume(draft, volume);
  }
  return [];
}

export function addImageVolume(draft: RootFsBuilder, { containerPath, name }: ImageVolume): void {
  const { options, view, entries, root } = draft;
  const at = view.resolve(containerPath);
  view.ensureMountPoint(at, 'directory');
  const directories = mergedPaths(options.config.layers ?? [], containerPath);
  const original = directories[0] === undefined ? undefined : statSync(directories[0]);
  const mode = (original?.mode ?? 0o755) & 0o7777;
  const lowers = linkLayers(draft, name, original ? directories : [EMPTY_DIRECTORY]);
  const overlay = overlayOptions(draft, { lowers, name, mode, isWritable: true });
  entries.push({ source: 'overlay', target: join(root, at), type: 'overlay', options: overlay });
  const writable = upperDirectory(options, name);
  if (original && process.geteuid?.() === 0) chownSync(writable, original.uid, original.gid);
  view.add({ at, writable, lowers: directories, isImageVolume: true });
}

/** Mounts an image volume. */
export function addLayersVolume(draft: RootFsBuilder, at: string, layers: readonly string[]): void {
  const { view, entries, root } = draft;
  const lowers = linkLayers(draft, `m${entries.length}`, layers);
  const options = `lowerdir=${[...lowers, EMPTY_DIRECTORY].join(':')},ro,nosuid,nodev`;
  entries.push({ source: 'overlay', target: join(root, at), type: 'overlay', options });
  view.add({ at, writable: undefined, lowers: layers });
}
