// What a restore has to know about the databases of Ordinal's own operators. Pure.
import { apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { DATABASES_GROUP } from '../../../../core/api/ordinal/operator-names.ts';
import { operatedKind } from '../../../databases/databases.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';

interface OwnDatabase extends KubernetesObject {
  readonly spec?: { readonly tls?: { readonly secretName?: string } };
}

const isOwnDatabase = (object: KubernetesObject): object is OwnDatabase =>
  apiGroupOf(object) === DATABASES_GROUP;

const userCertificateOf = (object: KubernetesObject) =>
  isOwnDatabase(object) ? object.spec?.tls?.secretName : undefined;

/** The user's certificate has the names of the original, so a copy uses the operator's CA. */
export function withOperatorCa<T extends KubernetesObject>(object: T): T {
  if (!isOwnDatabase(object) || !object.spec?.tls) return object;
  const { secretName: _original, ...tls } = object.spec.tls;
  return { ...object, spec: { ...object.spec, tls } };
}

export function operatorCaText(object: KubernetesObject): string[] {
  const secretName = userCertificateOf(object);
  if (secretName === undefined) return [];
  return [
    `its clients need the CA in ConfigMap ${nameOf(object)}-ca, because the certificate in Secret ${secretName} is for the original`,
  ];
}

/** Adds what the user has to know when a restore creates a database. */
export function withDatabaseCaveat(wanted: ObjectToRestore, isCopy: boolean): ObjectToRestore {
  const { object } = wanted;
  if (!isOwnDatabase(object)) return wanted;
  const { credentials = 'password', afterRestore } = operatedKind(object.kind) ?? {};
  const ofCopy = `it has the original's ${credentials}, so whoever may read its Secrets can log in to the original`;
  const caveat = isCopy ? ofCopy : afterRestore;
  return caveat ? { ...wanted, caveat: [wanted.caveat ?? [], caveat].flat().join('; ') } : wanted;
}
