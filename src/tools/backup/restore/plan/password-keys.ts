// Finds the keys of Secrets that a pod gets, and those that its databases read as their passwords.
import { containersOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { Container, PodSpec } from '../../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { DATABASE_OF_WORKLOAD, databaseOf } from '../../../catalog/plan/catalog.ts';
import {
  entriesOf,
  readSettings,
  type Setting,
} from '../../../catalog/plan/data/container-settings.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import { mentionsPassword, UNRELATED_TO_DATA } from '../../../catalog/plan/secret-names.ts';

export interface SecretKey {
  readonly secret: string;
  readonly key: string;
}

type KeyedSetting = Setting & Partial<SecretKey>;

function settingsIn(container: Container, spec: PodSpec, objects: readonly KubernetesObject[]) {
  const { variables, files } = readSettings(container, {
    volumes: spec.volumes,
    entries(kind, name) {
      const object = objects.find((other) => other.kind === kind && nameOf(other) === name);
      return object && entriesOf(object).map((entry) => ({ ...entry, key: entry.name }));
    },
  });
  return {
    variables: variables as readonly KeyedSetting[],
    files: files as readonly (KeyedSetting & { readonly path: string })[],
  };
}

const keysOf = (settings: readonly KeyedSetting[]): SecretKey[] =>
  settings.flatMap(({ secret, key }) => (secret && key ? { secret, key } : []));

/** The keys of the Secrets in `objects` that any container gets as a variable or as a file. */
export const usedKeys = (spec: PodSpec, objects: readonly KubernetesObject[]): SecretKey[] =>
  containersOf(spec).flatMap((container) => {
    const { variables, files } = settingsIn(container, spec, objects);
    return keysOf([...variables, ...files]);
  });

/**
 * The keys with the passwords that the pod's databases store with their data. `objects` are the
 * pod's Secrets and ConfigMaps.
 */
export function passwordKeys(spec: PodSpec, objects: readonly KubernetesObject[]): SecretKey[] {
  return serversOfPod(spec)
    .filter(({ database }) => !database.forgetsPassword)
    .flatMap(({ container, database }) => {
      // An init container with the same image may create the accounts.
      const preparing = (spec.initContainers ?? []).filter((one) => databaseOf(one) === database);
      return [container, ...preparing].flatMap((one) =>
        passwordsOf(one, { database, settings: settingsIn(one, spec, objects) }),
      );
    });
}

function passwordsOf(
  { command = [], args = [] }: Container,
  { database, settings }: { database: Database; settings: ReturnType<typeof settingsIn> },
): SecretKey[] {
  const { variables, files } = settings;
  const isOwn = (name: string) => !UNRELATED_TO_DATA.test(name) && !namesOther(name, database);
  const isPassword = (name: string, key = '') =>
    isOwn(name) && ([name, key].some(mentionsPassword) || /_auth(_file)?$/i.test(name));
  const pointersTo = (path: string) => variables.filter(({ value }) => value === path);
  const ofFiles = files.filter(({ path, key, secret }) => {
    const pointers = pointersTo(path);
    if (pointers.length > 0) return pointers.some(({ name }) => isPassword(name, key));
    // If variables select files of a Secret, its other files are there only because it is mounted
    // as a whole.
    const isPassedOver =
      files.some((other) => other.secret === secret && pointersTo(other.path).length > 0) &&
      ![...command, ...args].some((word) => word.includes(path));
    return !isPassedOver && isPassword(path.split('/').at(-1)!, key);
  });
  return keysOf([...variables.filter(({ name, key }) => isPassword(name, key)), ...ofFiles]);
}

/** `REDIS_PASSWORD` reaches PostgreSQL too if it imports a whole Secret. */
const namesOther = (name: string, { protocol }: Database) =>
  Object.keys(DATABASE_OF_WORKLOAD).some(
    (other) => other !== protocol?.name && name.toLowerCase().startsWith(other),
  );
