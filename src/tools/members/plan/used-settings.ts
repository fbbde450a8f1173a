// Leaves out the settings that cannot influence how a pod's server finds its peers: those of an
// exporter, and the files that a known server never opens. In doubt, a setting stays. Pure.
import type { Container, PodSpec } from '../../../core/api/generated/types.ts';
import type { ContainerSettings } from '../../catalog/plan/data/container-settings.ts';
import { isBelow } from '../../catalog/plan/data/data-paths.ts';
import { namedFilesOf } from '../../catalog/plan/data/named-config.ts';
import { runsOnlyWatcher } from '../../catalog/plan/data/runs-program.ts';
import { commandLineOf, startsServerDirectly } from '../../catalog/plan/data/server-commands.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { imageFamilyOf } from '../../catalog/plan/families.ts';
import { imageNameOf } from '../../catalog/plan/image.ts';

const OBSERVER = /exporter|metrics|prometheus|vmagent|telegraf|otel|fluent|promtail|monitoring/;
/** What the official entrypoints run, and what Bitnami's scripts copy. */
const READ_BY_IMAGE = /initdb|bitnami/;
const NONE = { variables: [], files: [] };

export type UsedSettings = Pick<ContainerSettings, 'variables' | 'files'> & {
  readonly hasCommand: boolean;
};

export function usedSettingsOf(
  container: Container,
  pod: PodSpec,
  settings: ContainerSettings,
): UsedSettings {
  if (isObserver(container, pod)) return { ...NONE, hasCommand: false };
  const all = { ...settings, hasCommand: true };
  const { texts, paths, isComplete } = namedFilesOf(container, settings);
  const text = texts.join('\n');
  const words = text.match(/\/[\w./-]*/g) ?? [];
  // A script may copy a whole directory, or change to it.
  const isNamed = (path: string) =>
    paths.includes(path) || words.some((word) => word.length > 1 && isBelow(path, word));
  if (isCopyStep(container, pod))
    return { ...all, files: settings.files.filter(({ path }) => isNamed(path)) };
  const server = serversOfPod(pod).find((candidate) => candidate.container === container);
  const opens = server?.database.peers.opensUnnamed;
  if (!server || !opens || !isComplete || !startsServerDirectly(server)) return all;
  // The entrypoint of any other image may read anything.
  const isOfficial =
    server.recognizedBy === 'image' &&
    imageFamilyOf(container.image, server.database) === 'official';
  const isOwnCommand = server.recognizedBy === 'command' && container.command !== undefined;
  if (!isOfficial && !(isOwnCommand && !/entrypoint/.test(text))) return all;
  return {
    hasCommand: true,
    variables: settings.variables.filter(({ name }) => text.includes(name)),
    files: settings.files.filter(
      ({ path }) =>
        isNamed(path) || READ_BY_IMAGE.test(path) || opens.some((own) => own.test(path)),
    ),
  };
}

function isObserver(container: Container, pod: PodSpec): boolean {
  const hasSuchName = (own: Container) => OBSERVER.test(`${own.name} ${imageNameOf(own)}`);
  if (!hasSuchName(container) || pod.containers.every(hasSuchName)) return false;
  if (serversOfPod(pod).some((server) => server.container === container)) return false;
  // An exporter may name the port of Sentinel, but never starts it.
  return !runsOnlyWatcher(container);
}

/** An init container that only copies files, with nothing but the commands of a shell. */
function isCopyStep(container: Container, pod: PodSpec): boolean {
  if (!pod.initContainers?.includes(container) || container.restartPolicy) return false;
  const script = commandLineOf({ container }).replace(/^\S*sh +-\w*c +/, '');
  const commands = script.split(/&&|[;\n]/).filter((command) => command.trim() !== '');
  return (
    !!container.command &&
    commands.every((command) => /^\s*(cp|chown|chmod|mkdir|set) [^$`]*$/.test(command))
  );
}
