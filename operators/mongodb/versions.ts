// The feature compatibility version (FCV) of the data decides which versions of mongod can open
// them. Pods are not updated to any other version.
import { needsAction, type Waiting } from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import { ACCEPTED_VERSION, desiredOrdinals, FCV } from './names.ts';
import type { ObservedReplicaSet, Primary, ReconcileStep } from './observed-replica-set.ts';

/** A major version has the minor releases 1 to 3. */
const MINORS = [0, 1, 2, 3];
const FIRST_MAJOR_TO_CONFIRM = 7;

/**
 * The FCVs that a mongod version can open: its own, that of the previous release, and that of the
 * last major release before it.
 */
function supportedFcvs(version: string): string[] {
  const [, majorText, minorText] = /^(\d+)(?:\.(\d+))?/.exec(version) ?? [];
  const major = Number(majorText);
  const minor = Number(minorText);
  // A tag without a minor version, such as `8`, may be any minor release.
  if (minorText === undefined)
    return [...new Set(MINORS.flatMap((one) => supportedFcvs(`${major}.${one}`)))];
  if (minor > 0) return [...new Set([`${major}.0`, `${major}.${minor - 1}`, `${major}.${minor}`])];
  return major === 5 ? ['4.4', '5.0'] : [`${major - 1}.0`, `${major - 1}.3`, `${major}.0`];
}

/**
 * Whether this version of mongod can open data with this FCV. During a change the FCV is written as
 * `7.0/8.0`, and the version must support both values.
 */
const canOpen = (version: string, fcv: string) =>
  fcv.split('/').every((part) => supportedFcvs(version).includes(part));

const versionInTag = (image: string) =>
  /mongo[^/:]*:v?([4-9]\.\d|[1-9]\d\.\d)(?!\d)[^/]*$/.exec(image)?.[1];

/**
 * The mongod version that the spec asks for. If `spec.image` has no version in its tag,
 * `spec.version` counts only if the user has changed it, because it may be just the default.
 */
function wantedVersion({ spec }: MongoDB, acceptedVersion: string | undefined): string | undefined {
  if (spec.image === undefined) return spec.version;
  const isChanged = (acceptedVersion ?? spec.version) !== spec.version;
  return versionInTag(spec.image) ?? (isChanged ? spec.version : undefined);
}

/** The FCVs that the version in the spec can open, or none if that version is unknown. */
export function fcvsOfSpec(mongodb: MongoDB, acceptedVersion: string | undefined): string[] {
  const version = wantedVersion(mongodb, acceptedVersion);
  return version === undefined ? [] : supportedFcvs(version);
}

/** Says why the version in the spec cannot open data with these FCVs. */
export function versionRefusal(
  mongodb: MongoDB,
  acceptedVersion: string | undefined,
  fcvs: readonly string[],
): string | undefined {
  const version = wantedVersion(mongodb, acceptedVersion);
  const fcv = version && fcvs.find((candidate) => !canOpen(version, candidate));
  if (!version || !fcv) return undefined;
  return (
    `MongoDB ${version} cannot open data with the feature compatibility version ${fcv}; it needs ` +
    `${supportedFcvs(version).join(' or ')}. No member is updated. Set a version that can open them, ` +
    'and change version and featureCompatibilityVersion by one release at a time'
  );
}

/**
 * Returns a refusal if `spec.version` cannot open the members' data. Every member is checked,
 * because a delayed or stopped member may still have an earlier FCV.
 */
export function incompatibleVersion(facts: ObservedReplicaSet): Waiting | undefined {
  const { mongodb, set, reports, claims, volumeIds, replicaSetId } = facts;
  const accepted = set?.metadata.annotations?.[ACCEPTED_VERSION];
  const image = set?.spec?.template?.spec?.containers[0]?.image ?? '';
  const hasSameImage = image.endsWith(mongodb.spec.image ?? `mongo:${mongodb.spec.version}`);
  // If members already run this image and version, it can open the data, whatever its tag suggests.
  if (
    reports.size > 0 &&
    hasSameImage &&
    (accepted ?? mongodb.spec.version) === mongodb.spec.version
  )
    return undefined;
  const fcvs = desiredOrdinals(mongodb)
    .filter((ordinal) => volumeIds.get(ordinal) === replicaSetId)
    .flatMap(
      (ordinal) =>
        reports.get(ordinal)?.fcv ?? claims.get(ordinal)?.metadata.annotations?.[FCV] ?? [],
    );
  const refusal = versionRefusal(mongodb, accepted, fcvs);
  if (refusal === undefined) return undefined;
  // If the spec asks for an FCV that the new version supports, the update only has to wait until
  // that FCV is set.
  const wanted = mongodb.spec.featureCompatibilityVersion;
  const willFit =
    wanted !== undefined && reports.size > 0 && !versionRefusal(mongodb, accepted, [wanted]);
  const message = `Waiting until all members have the feature compatibility version ${wanted}`;
  return willFit ? { reason: 'Updating', message } : needsAction('IncompatibleVersion', refusal);
}

/**
 * The FCV to record on a PVC. Null if the running image is not the version that its tag names,
 * because the recorded FCV would then block the member's next start.
 */
export function fcvToRecord(facts: ObservedReplicaSet, fcv: string): string | null {
  const isTagWrong = !incompatibleVersion(facts) && versionRefusal(facts.mongodb, undefined, [fcv]);
  return isTagWrong ? null : fcv;
}

/**
 * Plans the change to `spec.featureCompatibilityVersion`. Call it when all members are healthy and
 * up to date.
 */
export function planFcv(
  { mongodb, reports }: ObservedReplicaSet,
  primary: Primary,
): ReconcileStep | undefined {
  const wanted = mongodb.spec.featureCompatibilityVersion;
  if (wanted === undefined || wanted === primary.fcv) return undefined;
  const versions = [...reports.values()].flatMap(({ version }) => version ?? []);
  const unfit = versions.find((version) => !canOpen(version, wanted));
  if (unfit !== undefined) {
    return needsAction(
      'IncompatibleVersion',
      `The members run MongoDB ${unfit}, whose feature compatibility version cannot be ${wanted}. ` +
        `Set featureCompatibilityVersion to ${supportedFcvs(unfit).join(' or ')}, and change version by one release at a time`,
    );
  }
  const mustConfirm = Number.parseInt(primary.version ?? '', 10) >= FIRST_MAJOR_TO_CONFIRM;
  const command = { setFeatureCompatibilityVersion: wanted, ...(mustConfirm && { confirm: true }) };
  const message = `Setting the feature compatibility version to ${wanted}`;
  return { reason: 'Updating', message, action: { ordinal: primary.ordinal, command } };
}
