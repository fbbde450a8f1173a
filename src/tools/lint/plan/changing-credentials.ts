// Compares the credentials in the renders of an application.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import { applicationOf, type Application } from './application.ts';
import type { Change } from './change.ts';
import { counterpartFinder, credentialsOf, type Credential } from './credentials.ts';
import { identityOf, listText } from './object-names.ts';
import { successionsOf } from './successors.ts';

export interface ChangingCredential extends Credential {
  /** The object and key that hold this credential in the installed application. */
  readonly installed: { readonly holder: KubernetesObject; readonly key: string };
  /** Two renders of the same chart give different values. */
  readonly isGenerated: boolean;
  /**
   * `helm upgrade` keeps the credential's value, although a render without a cluster generates a
   * new one.
   */
  readonly isKeptByHelm: boolean;
}

/** The scenarios of `ordinal check` that show whether the data survives a new value. */
export const SECRET_SCENARIOS = ['reinstall', 'gitops'];

/**
 * The credentials that change in a render without a cluster, grouped by the object that holds them.
 */
export function changingCredentials(change: Change): ChangingCredential[][] {
  const { before, after, renders } = change;
  const { previous, current, repeated, upgraded } = renders;
  if (!previous && !repeated) return [];
  const rendered = previous && upgraded ? applicationOf(current) : after;
  const credentials = credentialsOf(rendered);
  if (credentials.size === 0) return [];
  // Without a previous version, the application is upgraded to itself.
  const inInstalled = counterpartFinder(previous ? before : after);
  const inRepeated = counterpartFinder(applicationOf(repeated ?? []));
  const inUpgraded = counterpartFinder(previous ? after : applicationOf(upgraded ?? []));
  const predecessors = new Map(
    successionsOf(change).flatMap(({ old, next }) =>
      next ? [[identityOf(next.object), old]] : [],
    ),
  );
  const inUse = finderOfUsed(previous ? before : after);
  const lists = new Map<string, ChangingCredential[]>();
  for (const credential of credentials.values()) {
    const user = predecessors.get(identityOf(credential.user.object)) ?? credential.user;
    const installed = inUse(credential) ?? inInstalled({ ...credential, user });
    const second = inRepeated(credential);
    const ofUpgrade = inUpgraded(credential);
    const isOther = (other?: { value: string }) => !!other && other.value !== credential.value;
    if (!installed?.value || !(isOther(installed) || isOther(second))) continue;
    const isLeftAlone = isInstallHook(credential.holder) || (!!upgraded && !ofUpgrade);
    append(lists, identityOf(credential.holder), {
      ...credential,
      installed,
      isGenerated: isOther(second) || isOther(ofUpgrade),
      isKeptByHelm: isLeftAlone || ofUpgrade?.value === installed.value,
    });
  }
  return [...lists.values()];
}

/**
 * Returns a function that finds the database's existing credential for a client that is switched to
 * the Secret which its database has always used. Only a change of that Secret's value then counts.
 * A database that is switched to another Secret does get another password, so it has no match.
 */
function finderOfUsed(installed: Application) {
  const placeOf = ({ holder, key }: Credential) => `${identityOf(holder)} ${key}`;
  const isOfDatabase = ({ user }: Credential) => user.pod.containers?.some(databaseOf) === true;
  const used = [...credentialsOf(installed).values()].filter(isOfDatabase);
  const byPlace = new Map(used.map((credential) => [placeOf(credential), credential]));
  return (credential: Credential) =>
    isOfDatabase(credential) ? undefined : byPlace.get(placeOf(credential));
}

function isInstallHook(object: KubernetesObject): boolean {
  const events = hookEventsOf(object);
  return events.length > 0 && !events.some((event) => event.endsWith('-upgrade'));
}

/** `the value of password`. */
export function valuesText(credentials: readonly Credential[]): string {
  const keys = [...new Set(credentials.map(({ key }) => key))];
  return `the ${keys.length === 1 ? 'value' : 'values'} of ${listText(keys)}`;
}
