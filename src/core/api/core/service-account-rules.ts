// The API server's rules for service accounts.
import { defineKind } from '../define-kind.ts';
import type { ServiceAccount } from '../generated/types.ts';
import type { Causes } from './field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from './object-meta-validation.ts';

const ENFORCED = 'kubernetes.io/enforce-mountable-secrets';

export const serviceAccountRules = defineKind<ServiceAccount>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  prepareForCreate: keepSecretNames,
  prepareForUpdate: keepSecretNames,
  validate: validateServiceAccount,
  validateUpdate(account, old) {
    return [
      ...validateMetadataUpdate(account.metadata, old.metadata),
      ...validateServiceAccount(account),
    ];
  },
  warnings({ metadata }, old) {
    const has = (annotations = metadata.annotations) => annotations?.[ENFORCED] !== undefined;
    if (!has() || has(old?.metadata.annotations ?? {})) return [];
    const advice = 'prefer separate namespaces to isolate access to mounted secrets';
    return [`metadata.annotations[${ENFORCED}]: deprecated in v1.32+; ${advice}`];
  },
});

/** Keeps only the name in each Secret reference. */
function keepSecretNames(account: ServiceAccount): void {
  account.secrets = account.secrets?.map(({ name }) => (name === undefined ? {} : { name }));
  if (account.secrets === undefined) delete account.secrets;
}

function validateServiceAccount({ metadata }: ServiceAccount): Causes {
  return validateMetadata(metadata, { namespaced: true, nameRule: subdomainName });
}
