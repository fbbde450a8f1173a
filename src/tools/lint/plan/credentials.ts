// Finds the passwords and keys of an application on which its stored data may depend.
import type { Container, Secret } from '../../../core/api/generated/types.ts';
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { base64 } from '../../../core/base/pure/text.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import {
  allContainers,
  objectInNamespaceOf,
  podWorkloadOf,
  type Workload,
} from '../../catalog/plan/data/workload.ts';
import {
  secretKindOf,
  UNRELATED_TO_DATA,
  type SecretKind,
} from '../../catalog/plan/secret-names.ts';
import { objectsOfKind, type Application } from './application.ts';
import { identityOf } from './object-names.ts';

export interface Credential {
  /**
   * The Secret that holds the credential, or the workload if the credential is a literal value of
   * an environment variable.
   */
  readonly holder: KubernetesObject;
  /** The key of the Secret, or the name of the variable. */
  readonly key: string;
  /** In base64. It must never get into a finding. */
  readonly value: string;
  /** A workload or a Job. */
  readonly user: Workload;
  /** The workload with the data that may depend on it. */
  readonly store: Workload;
  /** The name under which a container gets it. */
  readonly name: string;
  /**
   * Whether stored data depends on the credential. `if-generated` means only if the chart generates
   * it, because nobody outside the application can then know it.
   */
  readonly matters: 'surely' | 'if-generated' | 'perhaps';
}

const OF_ADMINISTRATOR = /admin|root|superuser/i;

/**
 * Matches passwords that the application only compares with what its peers send, and does not
 * store.
 */
const OF_PEERS = /basic.?auth/i;
const SIGNING_KEY = /secret.?key|app.?key|salt|admin/i;

/** Many applications sign sessions with such a key, and some also encrypt what they store. */
const MAY_ENCRYPT = /(secret|app).?key(.?base)?$/i;
const OF_DATABASE = /(^|_)(db|database|postgres\w*|mysql|mongo\w*)(_|$)/i;

const usesDatabase = ({ env = [] }: Container) => env.some(({ name }) => OF_DATABASE.test(name));

/**
 * Returns an application's credentials, keyed by the identity of the workload that uses each and
 * the name under which it gets it.
 */
export function credentialsOf(application: Application): Map<string, Credential> {
  const workloads = [...application.workloads.values()];
  const stores = workloads.filter(({ disks }) => disks.length > 0);
  const clients = [
    ...objectsOfKind(application, 'Job').map(podWorkloadOf),
    ...workloads.filter(({ disks }) => disks.length === 0),
  ];
  // For each namespace, its first database, or else its first store.
  const ranked = [...stores.filter(({ pod }) => pod.containers?.some(databaseOf)), ...stores];
  const mainStores = new Map(ranked.toReversed().map((workload) => [workload.namespace, workload]));
  const credentials = new Map<string, Credential>();
  const ofStores = new Set<string>();
  for (const user of [...stores, ...clients]) {
    const isStore = user.disks.length > 0;
    const store = isStore ? user : (mainStores.get(user.namespace) ?? user);
    // A client is assumed to keep its data in the store only if the client is a Job or the store is
    // a database. Any other store may be unrelated to it.
    const isRelated = user.object.kind === 'Job' || store.pod.containers?.some(databaseOf);
    for (const container of allContainers(user)) {
      for (const found of sourcesOf(container, user, application)) {
        const place = `${identityOf(found.holder)} ${found.key}`;
        const id = `${identityOf(user.object)} ${found.name}`;
        const matters = weightOf(found, container, { user, store });
        // If a store and its clients share a password, only the store's entry is kept.
        if (!matters || credentials.has(id) || (!isStore && ofStores.has(place))) continue;
        if (isStore) ofStores.add(place);
        credentials.set(id, { ...found, user, store: isRelated ? store : user, matters });
      }
    }
  }
  return credentials;
}

type Source = Pick<Credential, 'holder' | 'key' | 'value' | 'name'>;

function weightOf(
  { name, key }: Source,
  container: Container,
  { user, store }: Pick<Credential, 'user' | 'store'>,
): Credential['matters'] | undefined {
  const is = (pattern: RegExp) => pattern.test(name) || pattern.test(key);
  const isA = (kind: SecretKind) => secretKindOf(name) === kind || secretKindOf(key) === kind;
  if (is(UNRELATED_TO_DATA)) return undefined;
  // An encryption key matters even without a PVC, because the encrypted data may be in a database
  // outside the application.
  if (isA('encryption-key')) return 'surely';
  if (store.disks.length === 0)
    return is(MAY_ENCRYPT) && usesDatabase(container) ? 'perhaps' : undefined;
  if (!(isA('password') || isA('token'))) return undefined;
  const database = databaseOf(container);
  if (database?.forgetsPassword || is(OF_PEERS)) return 'perhaps';
  if (user !== store) {
    if (!isA('password') && !is(SIGNING_KEY)) return undefined;
    // A Job that has a password usually creates its account.
    return user.object.kind === 'Job' ? 'if-generated' : 'perhaps';
  }
  if (!isA('password')) return is(SIGNING_KEY) ? 'if-generated' : 'perhaps';
  return database || is(OF_ADMINISTRATOR) ? 'surely' : 'if-generated';
}

function sourcesOf(container: Container, user: Workload, application: Application): Source[] {
  const inSecret = (secretName: string | undefined): Source[] => {
    const holder = objectInNamespaceOf<Secret>(application, user, ['Secret', secretName]);
    if (!holder) return [];
    return [...valuesOf(holder)].map(([key, value]) => ({ holder, key, value, name: key }));
  };
  const ofVariables = (container.env ?? []).flatMap(({ name, value, valueFrom }): Source[] => {
    const reference = valueFrom?.secretKeyRef;
    const entry = inSecret(reference?.name).find(({ key }) => key === reference?.key);
    if (entry) return [{ ...entry, name }];
    // A path or a reference to another variable is not the password itself.
    if (!value || /^(\/|\$\(|(true|false|yes|no)$)/.test(value)) return [];
    return [{ holder: user.object, key: name, value: base64(value), name }];
  });
  const mounted = (user.pod.volumes ?? [])
    .filter((volume) => container.volumeMounts?.some(({ name }) => name === volume.name))
    .flatMap(({ secret, projected }) => [
      secret?.secretName,
      ...(projected?.sources ?? []).map((source) => source.secret?.name),
    ]);
  const whole = [...(container.envFrom ?? []).map(({ secretRef }) => secretRef?.name), ...mounted];
  return [...ofVariables, ...whole.flatMap(inSecret)];
}

/** Returns a Secret's values in base64, by key. It also accepts a Secret that was not validated. */
export function valuesOf({ data, stringData }: Secret): Map<string, string> {
  const textsOf = (values: Json | undefined) =>
    Object.entries(isJsonObject(values) ? values : {}).map(
      ([key, text]) => [key, typeof text === 'string' ? text : ''] as const,
    );
  const plain = textsOf(stringData).map(([key, text]) => [key, base64(text)] as const);
  return new Map([...textsOf(data), ...plain]);
}

/** Finds the counterpart of a credential in another render, even if one of its names changed. */
export function counterpartFinder(application: Application) {
  const credentials = credentialsOf(application);
  return ({ user, name, holder, key }: Credential): Source | undefined => {
    const byName = credentials.get(`${identityOf(user.object)} ${name}`);
    const secret = holder.kind === 'Secret' && application.objects.get(identityOf(holder));
    if (byName || !secret) return byName;
    const value = valuesOf(secret as Secret).get(key);
    return value === undefined ? undefined : { holder: secret, key, value, name };
  };
}
