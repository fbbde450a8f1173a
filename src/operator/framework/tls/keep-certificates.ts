// Keeps the certificate of a database's members valid. The members mount a Secret that only the
// operator writes. That lets the operator check each certificate before the members get it, and
// introduce a new CA in safe steps.
import { may } from '../../../core/api/custom/rights.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import { configMaps, pods, secrets } from '../../../core/api/resources.ts';
import { BlockedError } from '../blocked-error.ts';
import { nameConflict } from '../refuse-foreign.ts';
import { storedData, type StoredDataOptions } from '../stored-data.ts';
import { needsAction, type Waiting } from '../update-conditions.ts';
import {
  expiryOf,
  pemBlocks,
  readKeyMaterial,
  rootOf,
  type KeyMaterialRequirements,
  type KeyMaterial,
} from './key-material.ts';
import { nextMaterial } from './next-material.ts';
import {
  DAY_MS,
  isCaDueForRenewal,
  isOwnAuthority,
  selfIssuedKeyMaterial,
} from './own-authority.ts';
import {
  reloadMembers,
  keyMaterialHash,
  runsContainer,
  type TlsContext,
  type TlsMembers,
} from './reload-members.ts';
import { DEFAULT_OVERLAP_SECONDS, type TlsSpec } from './tls-field.ts';

/**
 * The minimum overlap when the operator renews its own expiring CA. No user has asked for that
 * change, so clients get much longer to trust the new CA.
 */
const RENEWAL_OVERLAP_MS = 30 * DAY_MS;

/** The permissions that `keepCertificates` and `publishAuthorities` need. Add them to `uses`. */
export const certificateRights = [
  may(secrets, 'get', 'create', 'update'),
  may(configMaps, 'get', 'create', 'update'),
  may(pods, 'patch'),
  may([pods, 'exec'], 'get', 'create'),
];

export interface CertificateOptions extends Pick<KeyMaterialRequirements, 'requiredNames'> {
  /**
   * The user's TLS settings. If undefined, an existing certificate from `peerCertificates` is kept
   * until its last year of validity.
   */
  readonly tls: TlsSpec | undefined;
  /** The names to put in the certificate if the operator's own CA issues it. */
  readonly names: readonly string[];
  readonly members: TlsMembers;
  readonly storage: StoredDataOptions;
  /** The certificate that running members serve before they mount this Secret. */
  readonly servedBefore?: KeyMaterial | undefined;
}

export interface Certificates {
  /** The contents of the members' Secret. Undefined: no member may be started with TLS. */
  readonly served: (KeyMaterial & { readonly expiresMs: number }) | undefined;
  /** For `updateConditions`. */
  readonly state: Waiting | string;
}

/**
 * Takes the next step in issuing or rotating the certificates. Call it in each reconciliation, and
 * pass `served.ca` to `publishAuthorities`.
 */
export async function keepCertificates(
  options: CertificateOptions,
  context: TlsContext,
): Promise<Certificates> {
  const { tls, members, storage } = options;
  const nowMs = context.clock.now();
  const { data, write, stored } = await openMemberSecret(options);
  if (stored && !tls && !data['tls.crt'] && !isCaDueForRenewal(stored.ca, nowMs)) {
    await write(data);
    return outcome(stored);
  }
  const wanted = tls?.secretName
    ? await userMaterial(tls.secretName, options, nowMs)
    : await selfIssuedKeyMaterial(stored, { names: options.names, nowMs }, storage);
  const [valid, problem] = 'reason' in wanted ? [undefined, wanted] : [wanted, undefined];
  const current = stored ?? (valid && (options.servedBefore ?? valid));
  if (!current) return { served: undefined, state: wanted as Waiting };

  const pending =
    data['loaded'] === keyMaterialHash(current)
      ? []
      : await reloadMembers(current, members, context);
  const isLoaded = pending.length === 0;
  const trustedSinceMs =
    Number(data['trusted-since']) || (isLoaded ? context.clock.now() : undefined);
  const overlapMs = overlapOf(tls, current, nowMs);
  const { material, switchesAtMs } = nextMaterial({
    current,
    wanted: valid ?? current,
    isLoaded,
    trustedSinceMs,
    overlapMs,
    nowMs,
  });
  const isSettled = isLoaded && keyMaterialHash(material) === keyMaterialHash(current);
  await write({
    for: keyOf(storage.owner),
    'ca.crt': material.ca,
    'tls.crt': material.certificate,
    'keystore.pem': material.key + material.certificate,
    ...(isSettled && { loaded: keyMaterialHash(material) }),
    ...(trustedSinceMs &&
      material.ca === current.ca && { 'trusted-since': String(trustedSinceMs) }),
  });
  return outcome(
    material,
    problem ?? (isSettled ? awaitingClients(switchesAtMs) : reloading(pending)),
  );
}

async function openMemberSecret({ members, storage, servedBefore }: CertificateOptions) {
  const { secretName, container, directory } = members;
  const { data, isForeign, write } = await storedData(secrets, secretName, storage);
  // The Secret records the database that it is for. A copy restored under another name or namespace
  // gets new keys, so that its members cannot join the original database.
  const isOwn = data['for'] === keyOf(storage.owner);
  if (isForeign && !isOwn) throw nameConflict('Secret', secretName, storage.owner);
  if (!data['for'] && !servedBefore && members.pods.some((pod) => runsContainer(pod, container))) {
    const message =
      `Secret ${secretName} is missing, and the running members may reject new keys. Recreate it ` +
      `from the files in ${directory} of a running pod, or delete all pods together`;
    throw new BlockedError(needsAction('SecretMissing', message));
  }
  const { 'ca.crt': ca = '', 'keystore.pem': keystore = '' } = data;
  const stored = {
    ca,
    certificate: pemBlocks(keystore).join(''),
    key: pemBlocks(keystore, 'PRIVATE KEY').join(''),
  };
  return { write, data: isOwn ? data : {}, stored: isOwn ? stored : undefined };
}

async function userMaterial(
  name: string,
  { storage, requiredNames }: CertificateOptions,
  nowMs: number,
): Promise<KeyMaterial | Waiting> {
  const { data } = await storedData(secrets, name, storage);
  if (Object.keys(data).length === 0) {
    // Do not report the database as stalled, because cert-manager may be about to write the Secret.
    const message = `Secret ${name} is missing or empty. Create it, or correct spec.tls.secretName`;
    return { reason: 'CertificateNotFound', message, needsHelp: true };
  }
  const material = readKeyMaterial(data, { requiredNames, nowMs });
  if (typeof material !== 'string') return material;
  return needsAction(
    'InvalidCertificate',
    `Secret ${name} is not passed on to the members: ${material}. Correct the Secret`,
  );
}

function overlapOf(tls: TlsSpec | undefined, current: KeyMaterial, nowMs: number): number {
  const overlapMs = (tls?.caOverlapSeconds ?? DEFAULT_OVERLAP_SECONDS) * 1000;
  const root = rootOf(current);
  const isRenewal = !tls?.secretName && isOwnAuthority(root) && isCaDueForRenewal(root, nowMs);
  return isRenewal ? Math.max(overlapMs, RENEWAL_OVERLAP_MS) : overlapMs;
}

function reloading(pending: readonly string[]): Waiting {
  const message = ['Waiting for the members to load the certificates', ...pending].join('; ');
  return { reason: 'Reloading', message, isQuiet: true };
}

function awaitingClients(switchesAtMs: number | undefined): Waiting | undefined {
  if (switchesAtMs === undefined) return undefined;
  const message = `A new CA is published. Clients have to trust it by ${new Date(switchesAtMs).toISOString()}`;
  return { reason: 'ChangingCA', message };
}

function outcome(material: KeyMaterial, waiting?: Waiting): Certificates {
  const expiresMs = expiryOf(material);
  const state = waiting ?? `The certificate is valid until ${new Date(expiresMs).toISOString()}`;
  return { served: { ...material, expiresMs }, state };
}

/** Writes the CAs as `ca.crt` of the ConfigMap `NAME-ca`, or says why it cannot. */
export async function publishAuthorities(
  ca: string,
  storage: StoredDataOptions,
): Promise<Waiting | undefined> {
  const name = `${nameOf(storage.owner)}-ca`;
  const configMap = await storedData(configMaps, name, storage);
  if (configMap.isForeign) return nameConflict('ConfigMap', name, storage.owner).waiting;
  await configMap.write({ 'ca.crt': [...new Set(pemBlocks(ca))].join('') });
  return undefined;
}
