// Finds the claim templates whose PVCs stay empty, because no container mounts them.
import type { PodTemplateSpec } from '../generated/types.ts';
import { nameOf } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';

export function unmountedClaimTemplates({ spec }: AnySet): string[] {
  const patches = (spec?.overrides ?? []).map(
    ({ template }) => template as PodTemplateSpec | undefined,
  );
  const templates = [spec?.template, ...patches];
  const mounted = templates
    .flatMap((template) => [
      ...(template?.spec?.initContainers ?? []),
      ...(template?.spec?.containers ?? []),
    ])
    .flatMap((container) => [...(container.volumeMounts ?? []), ...(container.volumeDevices ?? [])])
    .map(({ name }) => name);
  return (spec?.volumeClaimTemplates ?? []).map(nameOf).filter((name) => !mounted.includes(name));
}

export const unmountedText = (names: string) =>
  `No container mounts the claim template ${names}, so its PVCs stay empty. What the pods should keep there is lost with them.`;
