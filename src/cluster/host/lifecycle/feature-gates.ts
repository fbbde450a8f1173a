// Checks that the emulated version has the feature gates that the user names.
import type { EmulatedVersion } from '../../../core/api/emulated-version.ts';
import { gatesOf } from '../../../core/api/feature-gates.ts';
import { OrdinalError } from '../../../core/base/errors.ts';

/** Throws OrdinalError `ORD_FEATURE_GATE` for a gate that the version does not have. */
export function assertFeatureGatesExist(
  gates: Readonly<Record<string, boolean>>,
  version: EmulatedVersion,
): void {
  const known = gatesOf(version);
  const unknown = Object.keys(gates).find((gate) => !known.includes(gate));
  if (unknown === undefined) return;
  throw new OrdinalError('ORD_FEATURE_GATE', `${version} has no feature gate "${unknown}"`, {
    action: `the known feature gates are ${known.join(', ')}`,
  });
}
