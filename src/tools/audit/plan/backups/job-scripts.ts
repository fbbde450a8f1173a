// Finds the scripts that a CronJob runs. A chart often has all its scripts and settings in one
// ConfigMap, so that a CronJob mounts files which it never reads.
import type { ConfigMap, CronJob } from '../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { podSpecOf } from '../content.ts';

/** The files that its commands name, and those which these name, without their comments. */
export function scriptsRunBy(cronJob: CronJob, configMaps: ReadonlyMap<string, ConfigMap>) {
  const { initContainers = [], containers, volumes = [] } = podSpecOf(cronJob);
  return [...initContainers, ...containers].flatMap((container) => {
    const { command = [], args = [], env = [], volumeMounts = [] } = container;
    const files = volumeMounts.flatMap(({ name, mountPath, subPath }) => {
      const { configMap } = volumes.find((volume) => volume.name === name) ?? {};
      const { data = {} } = configMaps.get(`${namespaceOf(cronJob)}/${configMap?.name}`) ?? {};
      const items = configMap?.items ?? Object.keys(data).map((key) => ({ key, path: key }));
      return items
        .filter(({ path }) => !subPath || path === subPath)
        .map(({ key, path }) => ({
          name: (subPath ? mountPath : path).split('/').at(-1)!,
          text: (data[key] ?? '').replaceAll(/^\s*#.*/gm, ''),
        }));
    });
    const line = [...command, ...args, ...env.map(({ value }) => value)].join(' ');
    // A set also visits the texts that are added while it is iterated.
    const texts = new Set([line]);
    for (const text of texts) {
      const words = new Set(text.split(/[^\w.-]+/));
      for (const file of files) if (words.has(file.name)) texts.add(file.text);
    }
    return [...texts];
  });
}
