// Tells `ordinal plan` what the operator would do with a changed MongoDB.
import { FIRST_VARIANT, variantToKeep } from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import { desiredOrdinals, podName } from './names.ts';
import { buildMongodbSet } from './objects.ts';
import { finalStage } from './pod-stage.ts';
import { latestEquivalentVariant, LATEST_VARIANT, podTemplatesOf } from './pod-template.ts';
import { fcvsOfSpec, versionRefusal } from './versions.ts';

/** Returns the OrdinalSet as it will be in the end, and notes on the steps that lead there. */
export function forecastObjects(wanted: MongoDB, live: MongoDB | undefined) {
  const refusal = live && refusedVersion(wanted, live);
  if (refusal) return { sets: [], notes: [], refusal };
  const before = desiredOrdinals(live ?? wanted);
  const ordinals = desiredOrdinals(wanted);
  const leaving = before.filter((ordinal) => !ordinals.includes(ordinal));
  const joining = ordinals.filter((ordinal) => !before.includes(ordinal));
  const snapshot = live?.status?.wasInitiated ? undefined : wanted.spec.restoreFrom;
  const notes = [
    ...leaving.map(
      (ordinal) =>
        `${podName(wanted, ordinal)} leaves the replica set; then its pod and its PVC are deleted`,
    ),
    ...joining.map(
      (ordinal) =>
        `${podName(wanted, ordinal)} joins the replica set, and cannot vote before it has the data`,
    ),
    ...restoreNotes(wanted, live),
    ...tlsNotes(wanted, live),
    ...versionNotes(wanted, live),
  ];
  const variant = variantAfter(wanted, live);
  const stage = stageAfter(wanted, live);
  const fcvs = fcvsOfSpec(wanted, wanted.spec.version);
  const set = buildMongodbSet(wanted, { ordinals, variant, snapshot, stage, fcvs });
  if (!wanted.spec.stopped && !live?.spec.stopped) return { sets: [set], notes };
  // The operator patches this field, so an apply without it would leave the set stopped.
  const sets = [{ ...set, spec: { ...set.spec, stopped: wanted.spec.stopped === true } }];
  return { sets, notes: notes.map((note) => `after the start, ${note}`) };
}

const stageAfter = (wanted: MongoDB, live: MongoDB | undefined) =>
  finalStage({ ...(live ?? wanted), spec: wanted.spec });

function tlsNotes(wanted: MongoDB, live: MongoDB | undefined): string[] {
  const before = finalStage(live ?? wanted).tlsMode;
  const after = finalStage(wanted).tlsMode;
  if (before === after) return [];
  const refused = { disabled: 'with', requireTLS: 'without' }[after as string];
  const clients = refused ? `; clients ${refused} TLS are then refused` : '';
  return [
    `the members restart once for each TLS mode on the way from ${before} to ${after}${clients}`,
  ];
}

function variantAfter(wanted: MongoDB, live: MongoDB | undefined): string {
  if (!live) return LATEST_VARIANT;
  const variant = live.status?.podTemplateVariant ?? FIRST_VARIANT;
  const liveSet = buildMongodbSet(live, { ordinals: [], variant });
  const kept = variantToKeep(liveSet, () =>
    podTemplatesOf(wanted, variant, stageAfter(wanted, live)),
  );
  return kept ?? latestEquivalentVariant(variant);
}

function restoreNotes({ spec }: MongoDB, live: MongoDB | undefined): string[] {
  if (!spec.restoreFrom || spec.restoreFrom === live?.spec.restoreFrom) return [];
  return live?.status?.wasInitiated
    ? ['restoreFrom has no effect, because the replica set already has data']
    : [
        `the restore from ${spec.restoreFrom} starts only when no PVC of an earlier MongoDB is left`,
      ];
}

function refusedVersion(wanted: MongoDB, live: MongoDB): string | undefined {
  const { version, image, featureCompatibilityVersion: nextFcv } = wanted.spec;
  if (version === live.spec.version && image === live.spec.image) return undefined;
  const refusalWith = (fcv: string | undefined) =>
    fcv && versionRefusal(wanted, live.spec.version, [fcv]);
  // The operator changes the FCV first if the running version allows that.
  const isPrepared =
    nextFcv && !refusalWith(nextFcv) && !versionRefusal(live, undefined, [nextFcv]);
  return isPrepared ? undefined : refusalWith(live.status?.featureCompatibilityVersion);
}

function versionNotes({ spec }: MongoDB, live: MongoDB | undefined): string[] {
  const keepsImage = spec.image !== undefined && spec.image === live?.spec.image;
  return keepsImage && spec.version !== live?.spec.version
    ? ['the pods keep spec.image, which spec.version does not change']
    : [];
}
