// A certificate of the user's own for the database `db`, in the Secret `mine`.
import { secrets } from 'ordinalset';
import { secretsOf, userCertificate } from '../databases/certificates.ts';
import type { Subject } from './rows.ts';

export function createCertificate({ client, namespace }: Subject): Promise<unknown> {
  const service = `db.${namespace}.svc.cluster.local`;
  return secretsOf(client, namespace).create('mine', userCertificate([service, `*.${service}`]));
}

/** True if the Secret that the members mount has that certificate. */
export const serves = (secret: string) => async (db: Subject) => {
  const [mine, served] = await Promise.all(['mine', secret].map((name) => db.get(secrets, name)));
  const textOf = (one: typeof mine) => atob(one?.data?.['tls.crt'] ?? '').trim();
  return mine !== undefined && textOf(served) === textOf(mine);
};
